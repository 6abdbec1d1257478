package secret

import (
	"errors"
	"log/slog"
	"regexp"
	"strings"
	"testing"
)

// TestHide: what stands between « and » is hidden, and nothing else.
func TestHide(t *testing.T) {
	marked, marks := regexp.MustCompile(`«[^»]*»`), strings.NewReplacer("«", "", "»", "")
	for _, c := range [][2]string{
		{"db-Password", "«x»"}, {"API_KEY", "«x»"}, {"password", ""}, {"password-file", "/run/x"}, {"tokenizer", "words"}, {"max-tokens", "5"},
		{"input", "s3://bucket:9000/a@b"},
		{"db", "postgres://ann:«p@ss»@host/db?password=«x»&ssl=on"},
		{"db", "postgres://ann:«a/b»@host/db"},
		{"db", "ann:«x:y»@tcp(host)/db"},
		{"db", "host=h password = '«a b»' user=ann"},
		{"config", `{"user": "ann", "clientSecret": "«a\"b»"}`},
		{"script", "WITH ('username' = 'ann', 'password'='«it''s»', 'a' = 'b')"},
		{"script", "'password' -- ours\n = /* new */ '«x»', 'fields.token.length' = '5', 'secret' = '', 'a' = 'b'"},
		{"script", `'properties.sasl.jaas.config' = '«Plain required password="a://b:c@d";»', 'url' = 'jdbc:mysql://h?password=«x»'`},
		{"script", `'password' '«x»', "password" = "«y»", 'password' = «z», 'password' = '«open»`},
		{"script", "SELECT token FROM t WHERE kind IN ('password', 'token') AND a.token = b.token"},
	} {
		if got, want := Hide(c[0], marks.Replace(c[1])), marked.ReplaceAllString(c[1], Mask); got != want {
			t.Errorf("%s: got %s, want %s", c[0], got, want)
		}
	}
}

func TestLogHasNoLearnedSecret(t *testing.T) {
	Learn("password", `one"quote`)
	Learn("script", `'url' = 'x://postgres:postgres@h', 'b' = 'x://u:two%20words@h', 'jaas.config' = 'M password="inside-jaas";'`)
	var out strings.Builder
	log := slog.New(Handler(slog.NewTextHandler(&out, nil))).With("a", "inside-jaas").WithGroup("g")
	log.Info("postgres refuses two words", "error", errors.New(`one\"quote`), slog.Group("h", "bytes", []byte(`one"quote`)), "n", 5)
	if want := `msg="postgres refuses ******" a=****** g.error=****** g.h.bytes=****** g.n=5`; !strings.Contains(out.String(), want) {
		t.Errorf("got %s, want %s", &out, want)
	}
}

func TestKnownSecretsAreBounded(t *testing.T) {
	for _, letter := range "abcdefghij" {
		Learn("password", strings.Repeat(string(letter), maxKnownBytes/4))
	}
	if n := len(known.Load().values); n > 5 {
		t.Errorf("%d are kept", n)
	}
}
