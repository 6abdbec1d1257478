package catalog

import (
	"os"
	"testing"
)

// The fixture is a queued table as release 0.6 stores it.
func TestQueuedFixture(t *testing.T) {
	text, err := os.ReadFile("testdata/queued.sql")
	if err != nil {
		t.Fatal(err)
	}
	key := keyOf(ofTable, DefaultCatalog, DefaultDatabase, "m17")
	e := Queued(key, string(text))
	if e == nil || Continuous(key, string(text)) != nil {
		t.Fatal("it is not read as a queued table")
	}
	if m := e.Materialized; m.Job() != "" || len(m.Inputs) != 1 || m.Inputs[0].From != "default_catalog.default_database.bag" {
		t.Errorf("it is read as %+v", m)
	}
}
