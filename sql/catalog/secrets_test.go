package catalog

import "testing"

// An external catalog copies its options into the definitions of its tables, and those go into the scripts of jobs.
func TestDefinitionsKeepReferences(t *testing.T) {
	m := mounted{secrets: []expansion{
		{"username", "${env:USER}", "shop"},
		{"password", "${env:PASSWORD}", "shop"},
		{"token", "${env:TOKEN}", "it's"},
		{"base-url", "jdbc:mysql://db?sslpassword=${file:/run/key}", "jdbc:mysql://db?sslpassword=a%20b"},
	}}
	got := m.withReferences("(a INT COMMENT 'shop') WITH ('table-name' = 'shop', 'username' = 'shop', 'password' = 'shop', " +
		"'rest.token' = 'it''s', 'url' = 'jdbc:mysql://db/shop?sslpassword=a%20b')")
	want := "(a INT COMMENT 'shop') WITH ('table-name' = 'shop', 'username' = '${env:USER}', 'password' = '${env:PASSWORD}', " +
		"'rest.token' = '${env:TOKEN}', 'url' = 'jdbc:mysql://db/shop?sslpassword=${file:/run/key}')"
	if got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}
