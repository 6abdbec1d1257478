package hdfs_test

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/filesystem/hdfs"
	"github.com/weirstream/weir/internal/hadooprpc"
	"github.com/weirstream/weir/internal/testing/servertest"
	"github.com/weirstream/weir/internal/testing/wait"
)

// roundTrip writes a file, and reads it with this client and with Hadoop's.
func roundTrip(t *testing.T, h *servertest.Hadoop, c *hdfs.Cluster, name string) {
	t.Helper()
	text := strings.Repeat(name, 20_000)
	must(t, put(c, root+name, text))
	f, err := c.Open(root + name)
	must(t, err)
	defer func() { _ = f.Close() }()
	got, err := io.ReadAll(io.NewSectionReader(f, 0, int64(len(text))))
	if must(t, err); string(got) != text || h.Do(t, "cat "+name) != text {
		t.Errorf("%s differs from what was written", name)
	}
}

func TestKerberos(t *testing.T) {
	const lifetime = 4 * time.Second // of the job's tickets
	kdc := servertest.Kerberos(t)
	h := servertest.HDFS(t, kdc.ForHadoop(t), "dfs.data.transfer.protection=integrity")
	h.Do(t, "home job")
	h.Do(t, "home ann")
	keytab, anns := kdc.Keytab(t, "+requires_preauth -maxlife "+lifetime.String(), "other", "job"), kdc.Keytab(t, "", "ann")
	t.Setenv("HADOOP_CONF_DIR", h.ConfDir)

	t.Run("long job", func(t *testing.T) {
		// A node exports its security.kerberos.login.* settings like this. In a container of YARN there is a token file too.
		t.Setenv("WEIR_SECURITY_KERBEROS_LOGIN_KEYTAB", keytab)
		t.Setenv("WEIR_SECURITY_KERBEROS_LOGIN_PRINCIPAL", "job@WEIR.TEST")
		t.Setenv("HADOOP_TOKEN_FILE_LOCATION", filepath.Join(t.TempDir(), "container_tokens"))
		c := connect(t, hdfs.Options{})
		roundTrip(t, h, c, "/user/job/first")
		if got := h.Do(t, "owner /user/job/first"); got != "job rw-r--r--" {
			t.Errorf("got %s", got)
		}
		wantError(t, put(c, root+"/user/ann/a", "a"), "permission denied")
		open, err := c.Create(root + "/user/job/open")
		must(t, err)
		_, err = io.WriteString(open, "written with an old ticket")
		must(t, err)

		// The tickets expire while the KDC is down. The failover needs a new connection, and so a new ticket.
		kdc.Kill()
		wait.Elapse(lifetime + 2*time.Second) // the tickets expire
		kdc.Start()
		h.Do(t, "failover")
		roundTrip(t, h, c, "/user/job/renewed")
		must(t, open.Commit())

		kdc.Run(t, "kadmin.local", "-q", "ktadd -k "+keytab+" job")
		wait.Elapse(lifetime + time.Second) // the tickets expire
		h.Do(t, "failover")
		roundTrip(t, h, c, "/user/job/new-key")
	})
	t.Run("ticket cache", func(t *testing.T) {
		_, err := hdfs.New(root, hdfs.Options{})
		wantError(t, err, "run kinit")
		kdc.Run(t, "kinit", "-kt", anns, "ann")
		roundTrip(t, h, connect(t, hdfs.Options{}), "/user/ann/cache")
		kdc.Run(t, "kdestroy")
	})
	t.Run("token", func(t *testing.T) { testToken(t, h, anns) })
	t.Run("refusals", func(t *testing.T) {
		stale, deleted := kdc.Keytab(t, "+requires_preauth", "stale"), kdc.Keytab(t, "", "deleted")
		kdc.Run(t, "kadmin.local", "-q", "cpw -randkey stale")
		kdc.Run(t, "kadmin.local", "-q", "delprinc -force deleted")
		for want, o := range map[string]hdfs.Options{
			"does not have the principal's current key": {Keytab: stale},
			"check security.kerberos.login.principal":   {Keytab: deleted},
			"the keytab does not have":                  {Keytab: anns, Principal: "hadoop/localhost"},
			"check dfs.namenode.kerberos.principal":     {Keytab: anns, Properties: map[string]string{"dfs.namenode.kerberos.principal": "nn/x"}},
			"the cluster uses Kerberos":                 {Properties: map[string]string{"hadoop.security.authentication": "simple"}},
		} {
			o.GiveUp = 10 * time.Second
			_, err := connect(t, o).Stat(root + "/user")
			wantError(t, err, want)
		}
	})
}

func testToken(t *testing.T, h *servertest.Hadoop, keytab string) {
	token, err := connect(t, hdfs.Options{Keytab: keytab}).DelegationToken("hadoop")
	if must(t, err); token.Service != "ha-hdfs:weir" {
		t.Errorf("the token is for %s", token.Service)
	}
	file := filepath.Join(t.TempDir(), "tokens")
	must(t, os.WriteFile(file, hadooprpc.EncodeTokens(hadooprpc.Token(token)), 0o600))
	t.Setenv("HADOOP_TOKEN_FILE_LOCATION", file)
	roundTrip(t, h, connect(t, hdfs.Options{GiveUp: 20 * time.Second}), "/user/ann/token")
	token.Identifier[len(token.Identifier)-1]++ // as after its expiry, the NameNode does not know it
	must(t, os.WriteFile(file, hadooprpc.EncodeTokens(hadooprpc.Token(token)), 0o600))
	_, err = connect(t, hdfs.Options{GiveUp: 20 * time.Second}).Stat(root + "/user")
	wantError(t, err, "the delegation token is no longer valid")
}

// The cluster encrypts calls and data. With a lifetime of 0 every call takes a new connection and a new data encryption key.
func TestKerberosPrivacy(t *testing.T) {
	kdc := servertest.Kerberos(t)
	h := servertest.HDFS(t, kdc.ForHadoop(t), "hadoop.rpc.protection=privacy", "dfs.encrypt.data.transfer=true",
		"dfs.encrypt.data.transfer.cipher.suites=AES/CTR/NoPadding")
	h.Do(t, "home ann")
	t.Setenv("HADOOP_CONF_DIR", h.ConfDir)
	keytab := kdc.Keytab(t, "", "ann")
	roundTrip(t, h, connect(t, hdfs.Options{Keytab: keytab}), "/user/ann/private")
	short := map[string]string{"dfs.block.access.token.lifetime": "0"}
	roundTrip(t, h, connect(t, hdfs.Options{Keytab: keytab, Properties: short}), "/user/ann/new-keys")
	testToken(t, h, keytab)
}
