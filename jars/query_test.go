package jars

import (
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/secret"
)

func TestSecretsInTheScriptsOfAPlanAreMasked(t *testing.T) {
	scripts := []string{
		"CREATE TABLE a WITH ('url' = 'jdbc:mysql://db/shop?user=app&password=hunter2',\n'password' = 'hunter2\"');\n",
		`CREATE TABLE b WITH ('properties.sasl.jaas.config' = 'PlainLoginModule required password="hunter2";');`,
	}
	text, err := (&plan{Queries: []Query{{Script: scripts[0]}, {Script: scripts[1]}}}).encode()
	if shown := secret.Hide("plan", string(text)); err != nil || strings.Contains(shown, "hunter2") {
		t.Fatal(shown, err)
	}
	_, err = NewExporter(t.Context(), secret.Hide("plan", string(text)), nil, nil, nil)
	if err == nil || !strings.Contains(err.Error(), "uses the Table API") {
		t.Fatalf("got %v, want the reason why a masked plan is not converted", err)
	}
	var p plan
	if err := p.decode(string(text)); err != nil || p.Queries[0].Script != scripts[0] || p.Queries[1].Script != scripts[1] {
		t.Fatal(p.Queries, err)
	}
	for n := range text {
		if new(plan).decode(string(text[:n])) == nil {
			t.Fatalf("%q is accepted", text[:n])
		}
	}
}
