package secretref_test

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/internal/secretref"
	"github.com/weirstream/weir/internal/vault"
	"github.com/weirstream/weir/internal/vault/vaulttest"
)

// expect takes a value, or a part of an error after "!".
func expect(t *testing.T, reference, want string) {
	t.Helper()
	got, err := secretref.Resolve(reference)
	if part, fails := strings.CutPrefix(want, "!"); fails && !strings.Contains(fmt.Sprint(err), part) || !fails && got != want {
		t.Errorf("%s: got %q, %v; want %s", reference, got, err, want)
	}
	if err != nil && secret.Scrub(err.Error()) != err.Error() {
		t.Errorf("%s: the error has a secret, or is taken for one: %s", reference, secret.Scrub(err.Error()))
	}
}

func TestEnvironmentAndFiles(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{"db": " from a file \r\n", "empty": "\n", "large": strings.Repeat("x", 64<<10+1)} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("DB_PASSWORD", "from-a-variable")
	t.Setenv("NESTED", "${env:DB_PASSWORD}")
	for reference, want := range map[string]string{
		"env:DB_PASSWORD": "from-a-variable", "env:NESTED": "${env:DB_PASSWORD}", "env:NO_SUCH_PASSWORD": "!not set", "env:": "!not set",
		"file:" + dir + "/db": " from a file ", "file:" + dir + "/empty": "!empty", "file:" + dir + "/large": "!larger",
		"file:" + dir: "!not a regular file", "file:" + dir + "/none": "!no such file", "file:db": "!absolute",
		"file:" + dir + "/x/../db": "!without . or ..",
	} {
		expect(t, "${"+reference+"}", want)
	}
	if got := secret.Scrub("login with from-a-variable failed"); got != "login with ****** failed" {
		t.Error(got)
	}
}

func TestVault(t *testing.T) {
	v := vaulttest.Start(t)
	secretref.UseVault(v.Config)
	v.Post("secret/data/db", `{"data":{"password":"version-two","port":5432}}`)
	v.Post("kv/db", `{"password":"version-one","data":"plain-field"}`)
	for reference, want := range map[string]string{
		"secret/data/db#password": "version-two", "kv/db#password": "version-one", "kv/db#data": "plain-field",
		"secret/data/db#user": `!no field "user"`, "secret/data/db#port": "!not a string", "secret/data/db": "!PATH#FIELD",
		"secret/data/none#a": "!there is no secret/data/none", "secret/data/x/../db#password": "!without . or ..",
		"secret/data/x%2f..%2fdb#password": "!made of letters", "secret/data/db?version=1#password": "!made of letters",
	} {
		expect(t, "${vault:"+reference+"}", want)
	}
	v.Post("secret/data/db", `{"data":{"password":"was-rotated"}}`)
	expect(t, "${vault:secret/data/db#password}", "was-rotated")

	v.Down.Store(true)
	expect(t, "${vault:secret/data/db#password}", "was-rotated")
	if _, err := secretref.Resolve("${vault:kv/other#password}"); !errors.Is(err, vault.ErrUnavailable) {
		t.Errorf("during an outage: %v", err)
	}
	v.Down.Store(false)
	if err := os.WriteFile(v.TokenFile, []byte("revoked"), 0o600); err != nil {
		t.Fatal(err)
	}
	expect(t, "${vault:secret/data/db#password}", "!denied")
	v.Down.Store(true)
	expect(t, "${vault:secret/data/db#password}", "!unavailable") // a denial has made it forget the value
}

func TestTokenStaysWithTheServer(t *testing.T) {
	other := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("a redirect was followed") }))
	defer other.Close()
	redirecting := httptest.NewServer(http.RedirectHandler(other.URL, http.StatusTemporaryRedirect))
	defer redirecting.Close()
	secretref.UseVault(vault.Config{Address: redirecting.URL})
	expect(t, "${vault:kv/db#password}", "!standby")
	secretref.UseVault(vault.Config{Address: strings.Replace(other.URL, "http:", "ftp:", 1)})
	expect(t, "${vault:kv/db#password}", "!https URL")
}

func TestExpand(t *testing.T) {
	const value = `p@ss/"word\`
	for _, c := range []struct{ key, written, want string }{
		{"password", "${env:A}", value},
		{"username", "${env:A}", value},
		{"password", "${HOME} and $A", "${HOME} and $A"},
		{"uri", "amqp://ann:${file:/run/a}@broker/", "amqp://ann:p%40ss%2F%22word%5C@broker/"},
		{"url", "jdbc:mysql://db/shop?password=${vault:kv/a#b}&x=1", "jdbc:mysql://db/shop?password=p%40ss%2F%22word%5C&x=1"},
		{"properties.sasl.jaas.config", `M required password="${env:A}";`, `M required password="p@ss/\"word\\";`},
		{"path", "/data/${env:A}", "!cannot refer"},
		{"url", "jdbc:mysql://${env:A}/shop?password=${env:A}", "!cannot refer"},
		{"fields.password.expression", "${env:A}", "!cannot refer"},
		{"password", "${env:A", "!malformed"},
		{"password", "${env:${env:A}}", "!malformed"},
	} {
		got, err := secretref.Expand(c.key, c.written, func(string) (string, error) { return value, nil })
		if part, fails := strings.CutPrefix(c.want, "!"); fails && !strings.Contains(fmt.Sprint(err), part) || !fails && got != c.want {
			t.Errorf("%s = %s: got %q, %v; want %s", c.key, c.written, got, err, c.want)
		}
	}
	const script = "'password' = '${env:A}', 'uri' = 'x://u:${file:/run/a}@h', 'token' = 'half${env:A}'"
	if got, want := secret.Hide("", script), strings.Replace(script, "half${env:A}", secret.Mask, 1); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
