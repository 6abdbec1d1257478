package jdbc

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/internal/sqltext"
)

// postgresOptions maps the parameters of PostgreSQL's JDBC driver to those of the Go driver.
var postgresOptions = map[string]string{
	"sslmode": "sslmode", "sslrootcert": "sslrootcert", "sslcert": "sslcert", "sslkey": "sslkey", "sslpassword": "sslpassword",
	"options": "options", "ApplicationName": "application_name", "connectTimeout": "connect_timeout", "currentSchema": "search_path",
	"application_name": "application_name", "connect_timeout": "connect_timeout", "search_path": "search_path",
}

// serverTypes maps the values of targetServerType to those of target_session_attrs.
var serverTypes = map[string]string{
	"any": "any", "primary": "read-write", "master": "read-write", "secondary": "read-only", "slave": "read-only",
	"prefersecondary": "prefer-standby", "preferslave": "prefer-standby", "preferprimary": "any",
}

// unprepared reports whether the URL forbids named prepared statements, which a pool such as PgBouncer may not support.
func unprepared(jvm url.Values) bool { return jvm.Get("prepareThreshold") == "0" }

func postgresQuery(jvm url.Values) url.Values {
	q := url.Values{}
	if jvm.Has("ssl") && jvm.Get("ssl") != "false" {
		q.Set("sslmode", "verify-full")
	}
	if kind := jvm.Get("targetServerType"); kind != "" {
		q.Set("target_session_attrs", cmp.Or(serverTypes[strings.ToLower(kind)], kind)) // the driver refuses an unknown one
	}
	if unprepared(jvm) {
		q.Set("default_query_exec_mode", "exec")
	}
	for _, key := range slices.Sorted(maps.Keys(jvm)) {
		if name := postgresOptions[key]; name != "" {
			q.Set(name, jvm.Get(key))
		}
	}
	return q
}

// MySQLOptions translates the TLS parameters of a JDBC URL. It asks for at least the protection that the JDBC driver would. If sslMode
// has several values, the strictest applies.
func MySQLOptions(jvm url.Values) url.Values {
	is := func(key string) bool { return strings.EqualFold(jvm.Get(key), "true") }
	q, mode := url.Values{}, strictestMode(jvm["sslMode"])
	switch {
	case strings.HasPrefix(mode, "verify"), is("verifyServerCertificate"):
		q.Set("tls", "true")
		// A server's own certificate seldom has its host name. Without a private authority, only the name identifies the server.
		if addStore(q, "ssl.truststore", jvm, trustStore) && (mode == "" || strings.HasSuffix(mode, "ca")) {
			q.Set("ssl.endpoint.identification.algorithm", "")
		}
	case mode == "required", mode == "trust", is("requireSSL"):
		q.Set("tls", "skip-verify")
	case mode == "preferred", is("useSSL"):
		q.Set("tls", "preferred")
	default:
		return nil
	}
	addStore(q, "ssl.keystore", jvm, keyStore)
	return q
}

// mysqlModes are the values of sslMode in the drivers of MySQL and MariaDB that ask for TLS, from the weakest to the strictest.
var mysqlModes = []string{"preferred", "required", "trust", "verify_ca", "verify-ca", "verify_identity", "verify-full"}

// strictestMode returns one of the given values of sslMode, in lower case, or "" if there is none.
func strictestMode(modes []string) (strictest string) {
	for _, mode := range modes {
		mode = strings.ToLower(mode)
		if strictest == "" || slices.Index(mysqlModes, mode) > slices.Index(mysqlModes, strictest) {
			strictest = mode
		}
	}
	return strictest
}

// The prefixes of Connector/J's parameters for certificates.
const trustStore, keyStore = "trustCertificateKeyStore", "clientCertificateKeyStore"

// addStore translates the parameters of a store to the keys of package tlsconfig. It reports whether the store is a file.
func addStore(q url.Values, to string, jvm url.Values, from string) bool {
	location := jvm.Get(from + "Url")
	if location == "" {
		return false
	}
	u, err := url.Parse(location)
	if err == nil && u.Scheme != "" { // anything else is taken for a path
		if u.Scheme != "file" {
			return false
		}
		location = cmp.Or(u.Opaque, u.Path)
	}
	q.Set(to+".location", location)
	q.Set(to+".password", jvm.Get(from+"Password"))
	return true
}

// UnusedMySQLStores returns the parameters of the certificate stores that MySQLOptions leaves out, each with the reason.
func UnusedMySQLStores(jvm url.Values) map[string]string {
	used, unused := MySQLOptions(jvm), map[string]string{}
	for _, store := range []struct{ from, to, need string }{
		{trustStore, "ssl.truststore", "verifies the server"}, {keyStore, "ssl.keystore", "uses TLS"},
	} {
		for _, name := range []string{store.from + "Url", store.from + "Password", store.from + "Type"} {
			if jvm.Get(name) != "" && !used.Has(store.to+".location") {
				unused[name] = "the store needs a URL of the form file:PATH, and an sslMode that " + store.need
			}
		}
	}
	return unused
}

// IsMySQLOption reports whether MySQLOptions reads a parameter.
func IsMySQLOption(name string) bool { return slices.Contains(mysqlTLS, name) }

var mysqlTLS = []string{
	"sslMode", "verifyServerCertificate", "requireSSL", "useSSL",
	trustStore + "Url", trustStore + "Password", trustStore + "Type", keyStore + "Url", keyStore + "Password", keyStore + "Type",
}

// assignment matches the next NAME=VALUE of sessionVariables. Separators within quotes or parentheses are part of the value.
var assignment = regexp.MustCompile(`^\s*(?:@@)?([\w.]+)\s*=((?:'[^']*'|"[^"]*"|\([^)]*\)|[^,;'"(])+)(?:[,;]|$)`)

func mysqlQuery(jvm url.Values) (url.Values, error) {
	q := url.Values{}
	maps.Copy(q, MySQLOptions(jvm))
	if strings.EqualFold(jvm.Get("zeroDateTimeBehavior"), "round") {
		return nil, errors.New("zeroDateTimeBehavior=ROUND in the URL is not supported: zero dates are read as NULL. Use COALESCE in the query")
	}
	if zone := cmp.Or(jvm.Get("connectionTimeZone"), jvm.Get("serverTimezone")); zone != "" && forcesZone(jvm) {
		if zone = strings.Replace(strings.TrimPrefix(zone, "GMT"), " ", "+", 1); zone == "UTC" || zone == "" {
			zone = "+00:00" // a server knows zones by name only if its time zone tables are loaded
		}
		q.Set("@@session.time_zone", sqltext.Literal(zone))
	}
	for rest := jvm.Get("sessionVariables"); rest != ""; {
		m := assignment.FindStringSubmatch(rest)
		if m == nil {
			return nil, errors.New("sessionVariables in the URL must be a list of NAME=VALUE, separated by commas")
		}
		q.Set("@@"+m[1], m[2]) // with @@ the driver cannot take the name for one of its own options
		rest = rest[len(m[0]):]
	}
	return q, nil
}

func forcesZone(jvm url.Values) bool {
	return strings.EqualFold(jvm.Get("forceConnectionTimeZoneToSession"), "true")
}

// parameters returns what follows the question mark. Unlike url.ParseQuery it keeps semicolons and stray percent signs.
func (c *Config) parameters() url.Values {
	_, query, _ := strings.Cut(c.URL, "?")
	q := url.Values{}
	for pair := range strings.SplitSeq(query, "&") {
		key, value, _ := strings.Cut(pair, "=")
		if plain, err := url.QueryUnescape(value); err == nil { // a stray % stands for itself
			value = plain
		}
		if key != "" {
			q.Set(key, value)
		}
	}
	return q
}

// IgnoredParameters returns the sorted names of the URL's parameters that have no effect.
func (c *Config) IgnoredParameters() []string {
	q := c.parameters()
	used := append(slices.Collect(maps.Keys(postgresOptions)), "user", "password", "ssl", "targetServerType")
	if unprepared(q) {
		used = append(used, "prepareThreshold")
	}
	if !c.isPostgres() {
		used = append([]string{"user", "password", "sessionVariables", "tinyInt1isBit", "forceConnectionTimeZoneToSession"}, mysqlTLS...)
		unused := UnusedMySQLStores(q)
		used = slices.DeleteFunc(used, func(name string) bool { return unused[name] != "" })
		if forcesZone(q) {
			used = append(used, "connectionTimeZone", "serverTimezone")
		}
		if strings.Contains(strings.ToLower(q.Get("zeroDateTimeBehavior")), "null") {
			used = append(used, "zeroDateTimeBehavior")
		}
	}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(q)), func(key string) bool { return slices.Contains(used, key) })
}

func (c *Config) isPostgres() bool { return strings.HasPrefix(c.URL, "jdbc:postgresql:") }

// server translates the URL for package database.
func (c *Config) server() (database.Server, error) {
	rest, ok := strings.CutPrefix(c.URL, "jdbc:")
	rest, _, _ = strings.Cut(rest, "?")
	if kind, _, _ := strings.Cut(rest, ":"); ok && !slices.Contains([]string{"postgresql", "mysql", "mariadb"}, kind) {
		return database.Server{}, fmt.Errorf("jdbc:%.20s is not supported; use postgresql, mysql or mariadb", kind)
	}
	u, err := url.Parse(rest)
	if !ok || err != nil || u.Host == "" {
		return database.Server{}, errors.New("the URL must have the form jdbc:postgresql://host:5432/database or jdbc:mysql://host:3306/database")
	}
	q := c.parameters()
	if user := cmp.Or(c.User, q.Get("user")); user != "" {
		u.User = url.UserPassword(user, cmp.Or(c.Password, q.Get("password")))
	}
	if c.isPostgres() {
		u.RawQuery = strings.ReplaceAll(postgresQuery(q).Encode(), "+", "%20")
		return database.Server{URL: u.String()}, nil
	}
	if strings.Contains(u.Host, ",") {
		return database.Server{}, errors.New("a MySQL URL with several hosts is not supported: name the primary, or a proxy in front of them")
	}
	if u.Port() == "" {
		u.Host += ":3306"
	}
	if q, err = mysqlQuery(q); err != nil {
		return database.Server{}, err
	}
	u.RawQuery = strings.NewReplacer("+", "%20", "%40%40", "@@").Replace(q.Encode()) // the driver does not unescape names
	return database.Server{URL: u.String()}, nil
}
