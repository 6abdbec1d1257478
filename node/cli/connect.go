package cli

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/weirstream/weir/internal/clientmode"
	"github.com/weirstream/weir/internal/network"
	"github.com/weirstream/weir/node/clustersecret"
	"github.com/weirstream/weir/node/registry"
	"github.com/weirstream/weir/node/settings"
	"github.com/weirstream/weir/node/tlsfiles"
	"github.com/weirstream/weir/timeservice"
	"github.com/weirstream/weir/web/client"
)

// Where a node is looked for when nobody says so.
const (
	nodeEnv        = "WEIR_NODE"
	defaultNode    = "127.0.0.1:8081"
	defaultDataDir = "weir-data"
	defaultTLSName = "weir" // of weir.tls.name
)

const (
	// maxSecretFile, in bytes, of a token or a key: one line.
	maxSecretFile = 64 << 10
)

// The annotation of flags by which node run tells those for a cluster from those for --local.
const clusterOnly = "weir-cluster-only"

// notFound is what the command line names and the cluster does not have.
type notFound struct{ error }

// unreachable is a cluster that does not answer.
type unreachable struct{ error }

// connectFlags say which cluster a command is for, and how its answer is printed.
type connectFlags struct {
	command       *cobra.Command // one that has the flags
	nodes         []string
	dataDir       string
	ca, cert, key string
	tlsName       string
	tokenFile     string
	kerberos      string
	secretFile    string
	secret        *clustersecret.Secret // once it has been read
	json          bool
	from          string // where the addresses come from, if no flag says them: for the complaint about them
}

// connectNames are the flags of connectFlags.
var connectNames = map[string]bool{
	"node": true, "data-dir": true, "secret-file": true, "ca": true, "cert": true, "key": true, "tls-name": true, "token-file": true, "json": true,
	"kerberos": true,
}

func (f *connectFlags) add(c *cobra.Command) {
	c.Flags().BoolVar(&f.json, "json", false, "print JSON")
	f.addConnection(c)
}

// addConnection adds the flags that say how to reach the cluster.
func (f *connectFlags) addConnection(c *cobra.Command) {
	f.command = c
	fl := c.Flags()
	fl.StringSliceVar(&f.nodes, "node", nil, "HTTP addresses of nodes of the cluster, HOST:PORT[,…] (default $"+nodeEnv+", else the node of ./"+defaultDataDir+", else "+defaultNode+")")
	fl.StringVar(&f.dataDir, "data-dir", "", "data directory of a running local node; its address is read from there")
	fl.StringVar(&f.secretFile, "secret-file", "", "cluster secret file (default $"+secretEnv+")")
	fl.StringVar(&f.ca, "ca", "", "PEM file of the CAs that sign the nodes' certificates; enables HTTPS")
	fl.StringVar(&f.cert, "cert", "", "PEM file of a client certificate, for nodes that require one")
	key := "key"
	if c.Flags().Lookup(key) != nil { // trace follows a key of records
		key = "client-key"
	}
	fl.StringVar(&f.key, key, "", "PEM file of the client certificate's private key")
	fl.StringVar(&f.tlsName, "tls-name", defaultTLSName, "DNS name that the nodes' certificates must have (weir.tls.name)")
	fl.StringVar(&f.tokenFile, "token-file", "", "file that holds the bearer token")
	fl.StringVar(&f.kerberos, "kerberos", "", "authenticate with the ticket from kinit, to this service principal")
	fl.Lookup("kerberos").NoOptDefVal = hostPrincipal
	for name := range connectNames {
		_ = fl.SetAnnotation(name, clusterOnly, nil) // only --json may be missing
	}
	for _, name := range []string{"ca", "cert", "key", "token-file", "secret-file"} {
		_ = c.MarkFlagFilename(name) // the flag was made above
	}
	_ = c.MarkFlagDirname("data-dir") // the flag was made above
}

// client makes the client that the flags describe. It does not connect yet.
func (f *connectFlags) client(errOut io.Writer) (*client.Client, error) {
	if ownsProcess {
		clientmode.Enter()
	}
	addresses, err := f.addresses()
	if err != nil {
		return nil, err
	}
	cfg := client.Config{Addresses: addresses, Learn: true, Warn: func(text string) { fmt.Fprintln(errOut, "warning:", text) }}
	if f.command != nil && f.command.Root().Context() != nil {
		cfg.Network, _ = f.command.Root().Context().Value(networkKey{}).(network.Network) // nil is the default
	}
	if f.tokenFile != "" {
		if cfg.Token, err = readSecret(f.tokenFile); err != nil {
			return nil, usageError{fmt.Errorf("--token-file: %w", err)}
		}
	}
	if cfg.TLS, err = f.tls(); err != nil {
		return nil, usageError{err}
	}
	if err := f.useSecret(&cfg); err != nil {
		return nil, err
	}
	if err := f.useKerberos(&cfg); err != nil {
		return nil, err
	}
	c, err := client.New(cfg)
	if err != nil {
		return nil, usageError{fmt.Errorf("--node: %w", err)}
	}
	return c, nil
}

// addresses are those of --node, --data-dir, the environment, a node started in this directory, or the default.
func (f *connectFlags) addresses() ([]string, error) {
	if len(f.nodes) > 0 {
		if f.dataDir != "" {
			return nil, usageError{errors.New("use either --node or --data-dir, not both")}
		}
		return f.nodes, nil
	}
	if f.dataDir != "" {
		a, err := addressIn(f.dataDir)
		if errors.Is(err, os.ErrNotExist) {
			return nil, unreachable{fmt.Errorf("no node is running with --data-dir %s: it has no %s; start one with node start "+
				"--data-dir %[1]s, or use --node HOST:PORT", f.dataDir, settings.AddressesFile)}
		}
		f.from = filepath.Join(f.dataDir, settings.AddressesFile)
		return a, err
	}
	if text := os.Getenv(nodeEnv); text != "" {
		f.from = "the environment variable " + nodeEnv
		return strings.Split(text, ","), nil
	}
	a, err := addressIn(defaultDataDir)
	if errors.Is(err, os.ErrNotExist) {
		return []string{defaultNode}, nil
	}
	f.from = filepath.Join(defaultDataDir, settings.AddressesFile)
	return a, err
}

// addressIn is where the node of a data directory is reached.
func addressIn(dir string) ([]string, error) {
	path := filepath.Join(dir, settings.AddressesFile)
	b, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	var a settings.Addresses
	if err := json.Unmarshal(b, &a); err != nil || a.HTTP == "" {
		return nil, fmt.Errorf("%s does not contain the node's HTTP address: use --node HOST:PORT", path)
	}
	return []string{a.HTTP}, nil
}

// tls is nil for plain HTTP.
func (f *connectFlags) tls() (*tls.Config, error) {
	switch {
	case f.ca == "" && f.cert == "" && f.key == "":
		return nil, nil
	case f.ca == "":
		return nil, errors.New("--cert and --key need --ca, the CAs that sign the nodes' certificates")
	case (f.cert == "") != (f.key == ""):
		return nil, errors.New("--cert and --key must be used together")
	}
	files, err := tlsfiles.New(tlsfiles.Options{Cert: f.cert, Key: f.key, CA: f.ca, Name: f.tlsName, ClientOnly: true, Clock: timeservice.Wall{}})
	if err != nil {
		return nil, err
	}
	return files.Client(), nil
}

// readSecret reads the one line of a file; "-" is the standard input.
func readSecret(path string) (string, error) {
	in := os.Stdin
	if path != "-" {
		file, err := os.Open(path)
		if err != nil {
			return "", err
		}
		defer func() { _ = file.Close() }() // it was only read
		in = file
	}
	b, err := io.ReadAll(io.LimitReader(in, maxSecretFile))
	if err != nil {
		return "", err
	}
	text := strings.TrimSpace(string(b))
	if text == "" {
		return "", fmt.Errorf("%s is empty", path)
	}
	return text, nil
}

// session is one command against a cluster.
type session struct {
	*client.Client
	ctx         context.Context // ends with Ctrl-C
	flags       *connectFlags
	out, errOut io.Writer
	width       int      // of the terminal out; 0 for any
	where       []string // the flags that say which cluster it is, for commands to go on with
}

// clusterCommands build the commands that ask a running cluster. The help sorts them by name.
var clusterCommands []func() *cobra.Command

// addClusterCommands is called by the init function of a file with such commands.
func addClusterCommands(more ...func() *cobra.Command) {
	clusterCommands = append(clusterCommands, more...)
}

// clusterCommand is a command that asks a cluster. do's error is explained in terms of the flags.
func clusterCommand(c *cobra.Command, group string, do func(s *session, args []string) error) *cobra.Command {
	f := &connectFlags{}
	f.add(c)
	c.GroupID = group
	takes := c.Args
	c.Args = func(c *cobra.Command, args []string) error {
		err := takes(c, args)
		if err == nil || errors.As(err, new(usageError)) {
			return err
		}
		return usageError{fmt.Errorf("%w; see %s --help", err, c.CommandPath())}
	}
	c.RunE = func(c *cobra.Command, args []string) error {
		return f.with(c, func(s *session) error { return do(s, args) })
	}
	return c
}

// takes checks how many arguments there are.
func takes(least, most int) cobra.PositionalArgs {
	return func(c *cobra.Command, args []string) error {
		if len(args) < least || len(args) > most {
			return fmt.Errorf("usage is %s %s, but got %d arguments", c.Parent().CommandPath(), c.Use, len(args))
		}
		return nil
	}
}

// with runs do in a session that Ctrl-C ends.
func (f *connectFlags) with(c *cobra.Command, do func(s *session) error) error {
	cl, err := f.client(c.ErrOrStderr())
	if err != nil {
		return err
	}
	defer cl.Close()
	parent := c.Context()
	if parent == nil {
		parent = context.Background()
	}
	ctx, cancel := signal.NotifyContext(parent, os.Interrupt, syscall.SIGTERM)
	defer cancel()
	width, _ := terminalSize(c.OutOrStdout())
	err = do(&session{Client: cl, ctx: ctx, flags: f, out: c.OutOrStdout(), errOut: c.ErrOrStderr(), width: width, where: whereWords(c)})
	return f.explained(err)
}

// whereWords are the flags by which a command finds its cluster.
func whereWords(c *cobra.Command) []string {
	return flagWords(c, func(f *pflag.Flag) bool { return connectNames[f.Name] && f.Name != "json" })
}

// print writes v as JSON if that was asked for, else what text makes.
func (s *session) print(v any, text func() string) error {
	return s.printAsIs(v, func() string { return hinted(text()) })
}

// printAsIs is print for the data of users, in which nothing is a hint.
func (s *session) printAsIs(v any, text func() string) error {
	if !s.flags.json {
		_, err := io.WriteString(s.out, text())
		return err
	}
	e := json.NewEncoder(s.out)
	e.SetIndent("", "  ")
	e.SetEscapeHTML(false)
	return e.Encode(v)
}

// warn says what members did not answer.
func (s *session) warn(errs map[string]string) {
	for _, name := range slices.Sorted(maps.Keys(errs)) {
		fmt.Fprintf(s.errOut, "warning: %s did not answer: %s\n", name, errs[name])
	}
}

// explained adds to an error what to do, and its exit code.
func (f *connectFlags) explained(err error) error {
	if err == nil || errors.As(err, new(usageError)) || errors.As(err, new(notFound)) || errors.As(err, new(unreachable)) {
		return err
	}
	switch status := client.StatusOf(err); {
	case status == http.StatusNotFound:
		return notFound{err}
	case status == http.StatusBadRequest && strings.Contains(err.Error(), "answers only over TLS"):
		return unreachable{fmt.Errorf("%w: pass --secret-file FILE if the nodes have a cluster secret, or else --ca FILE", err)}
	case status == http.StatusBadRequest && f.ca == "" && strings.Contains(err.Error(), "is not a Weir node"):
		return unreachable{fmt.Errorf("%w; if the nodes use TLS, pass --ca FILE, or --secret-file FILE if they have "+
			"a cluster secret", err)}
	case status == http.StatusBadRequest:
		return usageError{err}
	case status == http.StatusUnauthorized:
		return fmt.Errorf("%w; give the token with --token-file FILE, or the cluster's secret with --secret-file FILE", err)
	case status == http.StatusServiceUnavailable, status == http.StatusBadGateway, status == http.StatusGatewayTimeout:
		return unreachable{err}
	}
	asked := (*url.Error)(nil)
	if client.StatusOf(err) != 0 || !errors.As(err, &asked) || errors.Is(err, context.Canceled) {
		return err
	}
	return unreachable{f.noAnswer(err, asked)}
}

// noAnswer says what it may mean that no node could be asked.
func (f *connectFlags) noAnswer(err error, asked *url.Error) error {
	at, from := strings.Join(f.nodes, ", "), ""
	if u, parseErr := url.Parse(asked.URL); at == "" && parseErr == nil { // it only improves the message
		at = u.Host
	}
	if f.from != "" {
		from = " (" + f.from + ")"
	}
	why := asked.Err
	if all := (*client.Unreachable)(nil); errors.As(err, &all) {
		var each []error
		for _, try := range all.Tries {
			if u := (*url.Error)(nil); errors.As(try, &u) {
				try = u.Err
			}
			each = append(each, try)
		}
		why = &client.Unreachable{Tries: each}
	}
	if err := f.otherSecret(why, at+from); err != nil {
		return err
	}
	unknown, certificate := x509.UnknownAuthorityError{}, (*tls.CertificateVerificationError)(nil)
	switch text := why.Error(); {
	case errors.As(why, &unknown), errors.As(why, &certificate):
		return fmt.Errorf("the node at %s%s cannot be trusted: pass the cluster's CA certificates with --ca FILE: %w", at, from, why)
	case strings.Contains(text, "HTTP response to HTTPS client"), strings.Contains(text, "first record does not look like a TLS handshake"):
		if f.secret != nil && f.ca == "" {
			return fmt.Errorf("the node at %s%s does not speak TLS: if it has no secret, omit --secret-file and unset %s; if it only "+
				"has security.ssl.rest.enabled=false, use --node http://HOST:PORT", at, from, secretEnv)
		}
		return fmt.Errorf("the node at %s%s does not speak TLS: omit --ca", at, from)
	case strings.Contains(text, "certificate required"):
		return fmt.Errorf("the node at %s%s requires a client certificate: pass --cert and --key: %w", at, from, why)
	case strings.Contains(text, "certificate"):
		return fmt.Errorf("the node at %s%s: %w", at, from, why)
	case strings.Contains(text, "malformed HTTP"), errors.Is(why, io.EOF):
		return fmt.Errorf("the server at %s%s does not speak plain HTTP: for a node with TLS, pass --ca FILE; otherwise specify the "+
			"node's HTTP address with --node HOST:PORT: %w", at, from, why)
	}
	return fmt.Errorf("no node answers at %s%s: start one with node start, or use --node HOST:PORT: %w", at, from, why)
}

// exitCode is the status that a command with this error ends with.
func exitCode(err error) int {
	var program programExit
	switch {
	case err == nil:
		return 0
	case errors.As(err, &program):
		return program.status
	case errors.As(err, new(usageError)), errors.As(err, new(*registry.ArgumentError)):
		return ExitUsage
	case errors.As(err, new(notFound)):
		return exitNotFound
	case errors.As(err, new(unreachable)):
		return ExitUnreachable
	}
	return ExitFailed
}

// programExit is the failure of a Python program, whose exit status becomes ours.
type programExit struct{ status int }

func (e programExit) Error() string {
	return fmt.Sprintf("the Python program exited with status %d", e.status)
}
