package table

import (
	"net"
	"net/url"
	"strconv"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/jdbc"
	"github.com/weirstream/weir/sql/connector"
)

// postgresServer reads the address, the login and the TLS options of a table or a catalog.
// The intervals of an attached database always have the style that PostgreSQL's dialect reads. Other tables keep the server's.
func postgresServer(o *connector.Options, db string, attached bool) database.Server {
	debezium := o.WithPrefix("debezium.")
	at := serverOf(o, "postgres", db)
	parameters := url.Values{}
	for _, key := range []string{"sslmode", "sslrootcert", "sslcert", "sslkey"} {
		if v := debezium["database."+key]; v != "" {
			parameters.Set(key, v)
		}
	}
	if attached {
		parameters.Set("IntervalStyle", "postgres")
	}
	at.RawQuery = parameters.Encode()
	return database.Server{URL: at.String()}
}

// mysqlServer is the same for MySQL. db may be a pattern, or empty.
func mysqlServer(o *connector.Options, db string) database.Server {
	at, driver := serverOf(o, "mysql", db), url.Values{}
	if isPattern(db) {
		at.Path = "/"
	}
	for key, value := range o.WithPrefix("jdbc.properties.") {
		driver.Set(key, value)
	}
	driver.Add("sslMode", o.WithPrefix("debezium.")["database.ssl.mode"])
	for name, reason := range jdbc.UnusedMySQLStores(driver) {
		o.Ignore("jdbc.properties."+name, reason)
	}
	at.RawQuery = jdbc.MySQLOptions(driver).Encode()
	return database.Server{URL: at.String()}
}

func serverOf(o *connector.Options, scheme, db string) url.URL {
	return url.URL{
		Scheme: scheme, Host: net.JoinHostPort(o.Require("hostname"), strconv.FormatInt(o.Int("port"), 10)), Path: "/" + db,
		User: url.UserPassword(o.Require("username"), o.String("password")),
	}
}
