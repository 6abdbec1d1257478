//go:build linux

package e2e

import (
	"context"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/go-logr/logr"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"k8s.io/klog/v2"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/weirstream/weir/internal/portblock"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/kubernetes/api"
)

// patience bounds each wait. It is far above what a step takes, because the machine may be busy.
const patience = 2 * time.Minute

// plane is the control plane that all tests share. It is started by the first that needs it.
var plane struct {
	once sync.Once
	err  error

	// bin has the executables weir, weir-operator and program, and tools those of Kubernetes.
	dir, bin, tools string
	ports           portblock.Block
	config          *rest.Config
	core            *kubernetes.Clientset
	client          client.Client
	servers         []*exec.Cmd
	apiServer       *exec.Cmd
	apiServerArgs   []string
	kubelet         *standInKubelet
	proxy           *proxy
}

func TestMain(m *testing.M) {
	klog.SetLogger(logr.Discard()) // its clients complain of each request that a deleted pod cancels
	log.SetLogger(logr.Discard())
	code := m.Run()
	if plane.kubelet != nil {
		plane.kubelet.stop()
	}
	for _, server := range plane.servers {
		kill(server)
	}
	if code == 0 {
		os.RemoveAll(plane.dir)
	} else {
		fmt.Println("the logs of all servers and pods are in", plane.dir)
	}
	os.Exit(code)
}

func needPlane(t testing.TB) {
	t.Helper()
	if os.Getenv("WEIR_TEST_KUBERNETES") == "" {
		t.Skip("needs a Kubernetes control plane: run make test-kubernetes")
	}
	plane.once.Do(func() { plane.err = startPlane(os.Getenv("WEIR_TEST_KUBERNETES")) })
	if plane.err != nil {
		t.Fatal(plane.err)
	}
}

func kill(c *exec.Cmd) {
	if c.ProcessState == nil {
		c.Process.Kill()
		c.Wait()
	}
}

func serve(name string, args ...string) (*exec.Cmd, error) {
	log, err := os.OpenFile(filepath.Join(plane.dir, name+".log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, err
	}
	defer log.Close()
	c := exec.Command(filepath.Join(plane.tools, name), args...)
	c.Stdout, c.Stderr, c.SysProcAttr = log, log, &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := c.Start(); err != nil {
		return nil, err
	}
	plane.servers = append(plane.servers, c)
	return c, nil
}

// until repeats try until it succeeds, and returns its last error if it does not in time.
func until(try func() error) error { return wait.Within(patience, try) }

// shell runs a script in the root of the repository, with kubectl, helm and weir.
func shell(script, stdin string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 2*patience)
	defer cancel()
	c := exec.CommandContext(ctx, "bash", "-ec", script)
	c.Dir, c.Stdin, c.WaitDelay = "../..", strings.NewReader(stdin), time.Second
	c.Env = []string{
		"PATH=" + plane.bin + ":" + plane.tools + ":" + os.Getenv("PATH"), "HOME=" + plane.dir, "KUBECONFIG=" + filepath.Join(plane.dir, "admin"),
	}
	out, err := c.CombinedOutput()
	if err != nil {
		err = fmt.Errorf("%s: %w\n%s", script, err, out)
	}
	return string(out), err
}

func kubeconfig(server, authority, token string) []byte {
	return fmt.Appendf(nil, `{"apiVersion": "v1", "kind": "Config", "current-context": "c",
		"contexts": [{"name": "c", "context": {"cluster": "c", "user": "c"}}], "users": [{"name": "c", "user": {"token": %q}}],
		"clusters": [{"name": "c", "cluster": {"server": %q, "certificate-authority": %q}}]}`, token, server, authority)
}

// startPlane starts everything on the loopback. built is the repository's bin directory.
func startPlane(built string) (err error) {
	p := &plane
	if p.dir, err = os.MkdirTemp("", "weir-kubernetes-"); err != nil {
		return err
	}
	p.bin, p.tools = filepath.Join(p.dir, "bin"), filepath.Join(built, "kubernetes", "bin")
	if p.ports, err = portblock.Reserve(); err != nil {
		return err
	}
	// Pods run as another user, who may not be able to reach the repository.
	_, err = shell(fmt.Sprintf("chmod 755 %[1]q && mkdir -m 755 %[2]q && cd %[3]q && install node %[2]q/weir && "+
		"install weir-operator %[2]q && install kubernetes-program %[2]q/program", p.dir, p.bin, built), "")
	key, keyErr := rsa.GenerateKey(rand.Reader, 2048)
	if err := errors.Join(err, keyErr); err != nil {
		return err
	}
	in := func(name string) string { return filepath.Join(p.dir, name) }
	etcd, peer, token := "http://"+portblock.Address(p.ports.First), "http://"+portblock.Address(p.ports.First+1), rand.Text()
	p.config = &rest.Config{Host: "https://" + portblock.Address(p.ports.First+2), BearerToken: token, QPS: -1}
	p.config.CAFile = in("certificates/apiserver.crt")
	p.apiServerArgs = []string{
		"--etcd-servers", etcd, "--bind-address=127.0.0.1", "--advertise-address=127.0.0.1", fmt.Sprint("--secure-port=", p.ports.First+2),
		"--cert-dir", in("certificates"), "--service-account-issuer=https://kubernetes.default.svc", "--service-account-key-file", in("key"),
		"--service-account-signing-key-file", in("key"), "--service-cluster-ip-range=10.96.0.0/16", "--token-auth-file", in("tokens"),
		"--authorization-mode=RBAC", "--endpoint-reconciler-type=none", "--enable-admission-plugins=OwnerReferencesPermissionEnforcement",
	}
	_, err = serve("etcd", "--data-dir", in("etcd"), "--listen-client-urls", etcd, "--advertise-client-urls", etcd, "--unsafe-no-fsync",
		"--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer, "--initial-cluster", "default="+peer)
	err = errors.Join(err,
		os.WriteFile(in("key"), pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)}), 0o600),
		os.WriteFile(in("tokens"), []byte(token+",admin,admin,system:masters\n"), 0o600),
		os.WriteFile(in("admin"), kubeconfig(p.config.Host, p.config.CAFile, token), 0o600))
	if err := errors.Join(err, startAPIServer()); err != nil {
		return err
	}
	types := runtime.NewScheme()
	if err := errors.Join(scheme.AddToScheme(types), api.AddToScheme(types)); err != nil {
		return err
	}
	if p.client, err = client.New(p.config, client.Options{Scheme: types}); err != nil {
		return err
	}
	if p.proxy, err = startProxy(); err != nil {
		return err
	}
	return install()
}

func startAPIServer() (err error) {
	if plane.apiServer, err = serve("kube-apiserver", plane.apiServerArgs...); err != nil {
		return err
	}
	return until(func() error {
		core, err := kubernetes.NewForConfig(plane.config) // it needs the certificate that the server makes
		if err != nil {
			return err
		}
		if _, err = core.RESTClient().Get().AbsPath("/readyz").DoRaw(context.Background()); err == nil && plane.core == nil {
			plane.core = core
		}
		return err
	})
}

// helmValues make the tests quick: an operator that was killed would otherwise wait for its own lease.
const helmValues = "helm upgrade weir-operator kubernetes/chart --namespace weir-system --set leaderElection=false --set interval=1s " +
	"--set metricsPort=9090"

// install installs the operator with the manual's command. The controller manager starts after that, so it knows the new kinds at once.
func install() error {
	blocks, err := manualBlocks()
	if err != nil {
		return err
	}
	const restrict = "\nkubectl label namespace weir-system pod-security.kubernetes.io/enforce=restricted"
	if _, err := shell(blocks[0]+helmValues+restrict, ""); err != nil {
		return err
	}
	common := []string{"--kubeconfig", filepath.Join(plane.dir, "admin"), "--secure-port=0", "--leader-elect=false", "--kube-api-qps=500"}
	_, schedulerErr := serve("kube-scheduler", common...)
	_, err = serve("kube-controller-manager", append(common, "--controllers=deployment,replicaset,garbagecollector,serviceaccount,namespace,"+
		"persistentvolume-binder,resourcequota,disruption", "--pvclaimbinder-sync-period=1s")...)
	plane.kubelet = startStandInKubelet()
	if err := errors.Join(schedulerErr, err, addMachine("large", 1000, false)); err != nil {
		return err
	}
	_, err = shell("kubectl rollout status --namespace weir-system deployment/weir-operator --timeout=2m", "")
	return err
}
