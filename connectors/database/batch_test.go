package database_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

// writeRows writes one batch whose first column is the key. A row that has only its key is a delete.
func writeRows(t *testing.T, s *server, table string, columns []string, rows ...[]any) {
	t.Helper()
	db, err := s.config.Open()
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	b := db.NewBatch(table, columns, []int{0})
	for _, row := range rows {
		b.Add(append(row, make([]any, len(columns)-len(row))...), len(row) == 1)
	}
	if err := b.Write(t.Context()); err != nil {
		t.Error(err)
	}
}

// testReferences deletes a row after its child has moved to a new parent.
func testReferences(t *testing.T, s *server) {
	s.exec("CREATE TABLE staff (id INT PRIMARY KEY, boss INT, FOREIGN KEY (boss) REFERENCES staff (id))")
	s.exec("INSERT INTO staff VALUES (1, NULL), (2, 1)")
	writeRows(t, s, "staff", []string{"id", "boss"}, []any{3, nil}, []any{2, 3}, []any{1})
	if got := s.list("SELECT id, COALESCE(boss, 0) FROM staff ORDER BY id"); !slices.Equal(got, []string{"2 3", "3 0"}) {
		t.Error(got)
	}
}

func testTimeAsText(t *testing.T, s *server) {
	s.exec("CREATE TABLE notes (id INT PRIMARY KEY, note TEXT)")
	writeRows(t, s, "notes", []string{"id", "note"}, []any{1, time.Date(2024, 1, 2, 3, 0, 0, 0, time.UTC)})
	if got := s.list("SELECT id, note FROM notes"); len(got) != 1 || strings.TrimSuffix(got[0], "+00") != "1 2024-01-02 03:00:00" {
		t.Error(got)
	}
}

// testKeyChangesCase has the insert of a new spelling overtake the delete of the old one, as it can in a parallel sink.
func testKeyChangesCase(t *testing.T, s *server) {
	kinds := []string{"VARCHAR(9)"}
	if strings.HasPrefix(s.URL, "postgres") {
		s.exec("CREATE EXTENSION citext; CREATE COLLATION caseless (provider = icu, locale = 'und-u-ks-level2', deterministic = false)")
		kinds = []string{"CITEXT", "TEXT COLLATE caseless"}
	}
	for i, kind := range kinds {
		table := fmt.Sprint("logins", i)
		s.exec(fmt.Sprintf("CREATE TABLE %s (id %s PRIMARY KEY, n INT); INSERT INTO %[1]s VALUES ('Ann', 1), ('Bob', 1)", table, kind))
		writeRows(t, s, table, []string{"id", "n"}, []any{"ann", 2})
		writeRows(t, s, table, []string{"id", "n"}, []any{"Ann"}, []any{"Bob"})
		if got := s.list("SELECT id, n FROM " + table); !slices.Equal(got, []string{"ann 2"}) {
			t.Error(kind, got)
		}
	}
}
