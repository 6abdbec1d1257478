package database

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
)

// column is a field of a record.
type column struct {
	name  string
	index []int
}

// columnsOf returns the columns of a struct, named by their db tag or by their name in lower case. The tag "-" skips a
// field.
func columnsOf(t reflect.Type) ([]column, error) {
	if t.Kind() != reflect.Struct {
		return nil, fmt.Errorf("database: records are of %v, not a struct whose fields are the columns", t)
	}
	var all []column
	seen := map[string]bool{}
	for _, f := range reflect.VisibleFields(t) {
		name := f.Tag.Get("db")
		if !f.IsExported() || f.Anonymous || name == "-" {
			continue
		}
		if name == "" {
			name = strings.ToLower(f.Name)
		}
		if seen[name] {
			return nil, fmt.Errorf("database: %v has column %q twice", t, name)
		}
		seen[name] = true
		all = append(all, column{name, f.Index})
	}
	if len(all) == 0 {
		return nil, errors.New("database: the records have no exported fields")
	}
	return all, nil
}

func namesOf(columns []column) []string {
	names := make([]string, len(columns))
	for i, c := range columns {
		names[i] = c.name
	}
	return names
}

// valuesOf are the values of a record's columns.
func valuesOf[T any](columns []column, v *T) []any {
	record := reflect.ValueOf(v).Elem()
	values := make([]any, len(columns))
	for i, c := range columns {
		values[i] = record.FieldByIndex(c.index).Interface()
	}
	return values
}

// placesOf are pointers to a record's columns.
func placesOf[T any](columns []column, v *T) []any {
	record := reflect.ValueOf(v).Elem()
	places := make([]any, len(columns))
	for i, c := range columns {
		places[i] = record.FieldByIndex(c.index).Addr().Interface()
	}
	return places
}

// structDecoder makes one record of each row.
type structDecoder[T any] struct {
	columns     []column
	next, added *T
}

func (d *structDecoder[T]) Targets() []any {
	d.next = new(T)
	return placesOf(d.columns, d.next)
}

func (d *structDecoder[T]) Add() error {
	d.added = d.next
	return nil
}

func (d *structDecoder[T]) Size() int { return 1 }

func (d *structDecoder[T]) Take() (v *T) {
	v, d.added = d.added, nil
	return v
}

// listDecoder collects the records of all rows.
type listDecoder[T any] struct {
	structDecoder[T]
	list []T
}

func (d *listDecoder[T]) Add() error {
	d.list = append(d.list, *d.next)
	return nil
}

func (d *listDecoder[T]) Take() *[]T { return &d.list }
