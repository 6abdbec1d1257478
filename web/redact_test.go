package web

import "testing"

func TestRedacted(t *testing.T) {
	for _, c := range [][3]string{
		{"db-Password", "x", "******"},
		{"input", "s3://bucket:9000/a@b", "s3://bucket:9000/a@b"},
		{"db", "postgres://ann:p@ss@host/db?password=x&ssl=on", "postgres://ann:******@host/db?password=******&ssl=on"},
		{"script", "WITH ('username' = 'ann', 'password'='it''s', 'a' = 'b')", "WITH ('username' = 'ann', 'password'='******', 'a' = 'b')"},
	} {
		if got := redacted(map[string]string{c[0]: c[1]})[c[0]]; got != c[2] {
			t.Errorf("%s: got %s, want %s", c[0], got, c[2])
		}
	}
}
