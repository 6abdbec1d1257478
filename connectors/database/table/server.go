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
func postgresServer(o *connector.Options, db string) database.Server {
	debezium := o.WithPrefix("debezium.")
	at := serverOf(o, "postgres", db)
	tls := url.Values{}
	for _, key := range []string{"sslmode", "sslrootcert", "sslcert", "sslkey"} {
		if v := debezium["database."+key]; v != "" {
			tls.Set(key, v)
		}
	}
	at.RawQuery = tls.Encode()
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
