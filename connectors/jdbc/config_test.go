package jdbc

import "testing"

// URLs of the JVM's drivers become those of package database, without options that mean nothing to it.
func TestServer(t *testing.T) {
	for from, want := range map[string]string{
		"jdbc:postgresql://db/shop?sslmode=disable&currentSchema=x": "postgresql://ann:a%40b@db/shop?search_path=x&sslmode=disable",
		"jdbc:postgresql://db/shop?ssl=true&tcpKeepAlive=true":      "postgresql://ann:a%40b@db/shop?sslmode=verify-full",
		"jdbc:mysql://db/shop?sslMode=VERIFY_IDENTITY":              "mysql://ann:a%40b@db:3306/shop?tls=true",
		"jdbc:mysql://db/shop?useSSL=false":                         "mysql://ann:a%40b@db:3306/shop",
		"jdbc:mariadb://db:3307/shop":                               "mariadb://ann:a%40b@db:3307/shop",
	} {
		c := Config{URL: from, Table: "t", User: "ann", Password: "a@b"}
		if got, err := c.server(); err != nil || got.URL != want {
			t.Errorf("%s: %s, %v; want %s", from, got.URL, err, want)
		}
		if err := c.Check(); err != nil {
			t.Errorf("%s: %v", from, err)
		}
	}
}
