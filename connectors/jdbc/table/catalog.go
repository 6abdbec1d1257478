package table

import (
	"github.com/weirstream/weir/connectors/jdbc"
	"github.com/weirstream/weir/sql/connector"
)

func init() {
	connector.RegisterCatalog(connector.CatalogSpec{
		Type: "jdbc", New: newCatalog,
		Description: "The databases and tables of a PostgreSQL, MySQL or MariaDB server, as tables of the connector `jdbc`.",
		Options: []connector.Option{
			{Key: "base-url", Required: true, Description: "JDBC URL of the server, such as `jdbc:postgresql://localhost:5432`."},
			{Key: "default-database", Required: true, Description: "The database that `USE CATALOG` selects."},
			{Key: "username", Description: "The user."},
			{Key: "password", Secret: true, Description: "The user's password."},
			{Key: "property-version", Choices: []string{"1"}, Default: "1", Description: "The version of these options."},
		},
	})
}

func newCatalog(_ string, o *connector.Options) (connector.Catalog, error) {
	c := &jdbc.Catalog{
		BaseURL: o.String("base-url"), DefaultDatabase: o.String("default-database"), User: o.String("username"), Password: o.String("password"),
	}
	o.String("property-version") // the declaration has checked it
	return c, c.Check()
}
