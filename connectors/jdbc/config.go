package jdbc

import (
	"errors"
	"fmt"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/sql/types"
)

// Config identifies a table and how to connect to it.
type Config struct {
	// URL is jdbc:postgresql://host:port/database, or the same with mysql or mariadb. See IgnoredParameters.
	URL string
	// Table is a name, optionally qualified and quoted. A source also takes a subquery: (SELECT …) AS t.
	Table          string
	User, Password string
}

// Check validates the configuration without connecting.
func (c *Config) Check() error {
	s, err := c.server()
	if err == nil {
		err = s.Check()
	}
	if err == nil && c.Table == "" {
		err = errors.New("the table's name is missing")
	}
	return err
}

func (c *Config) open() (*database.DB, error) {
	s, err := c.server()
	if err != nil {
		return nil, err
	}
	db, err := s.Open()
	if err == nil {
		db.FoldNames(c.Table)
	}
	return db, err
}

func namesOf(fields []types.Field) []string {
	names := make([]string, len(fields))
	for i, f := range fields {
		names[i] = f.Name
	}
	return names
}

func typesOf(fields []types.Field) []types.Type {
	ts := make([]types.Type, len(fields))
	for i, f := range fields {
		ts[i] = f.Type
	}
	return ts
}

// checkTypes refuses columns that databases have no common form for. Only PostgreSQL has arrays.
func (c *Config) checkTypes(fields []types.Field) error {
	for _, f := range fields {
		t := f.Type
		for t.Kind == types.Array && c.isPostgres() {
			t = *t.Elem
		}
		switch t.Kind {
		case types.Array, types.Map, types.Multiset, types.Row, types.Raw, types.IntervalMonths, types.IntervalSeconds:
			return fmt.Errorf("column %s: the connector does not support %s for this database; declare the column as STRING", f.Name, f.Type)
		}
	}
	return nil
}
