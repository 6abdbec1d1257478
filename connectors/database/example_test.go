package database_test

import (
	"fmt"

	"github.com/weirstream/weir/connectors/database"
)

// A source of all tables in the schema shop. Add it to a job with stream.From, and handle each database.Event by its Kind.
func ExampleCapture() {
	config := database.CaptureConfig{
		Server: database.Server{URL: "postgres://weir@localhost/erp"},
		Filter: func(t database.TableName) bool { return t.Schema == "shop" },
		Slot:   "Shop",
	}
	fmt.Println(database.Capture(config).Check())
	config.Slot = "shop"
	fmt.Println(database.Capture(config).Check())
	// Output:
	// database: invalid slot name "Shop": use 1 to 63 lower-case letters, digits and underscores
	// <nil>
}
