package security

import (
	"errors"
	"fmt"
	"strings"
	"testing"
)

func TestNamesOfRules(t *testing.T) {
	const plain, hr = "default_catalog.default_database.pay", "default_catalog.hr.pay"
	for pattern, want := range map[string]string{
		"*": "plain hr lake catalog", "pay": "plain", "p*": "plain", "Pay": "", "d*": "", plain: "plain", "default_database.pay": "plain",
		"hr.*": "hr", "hr.pay": "hr", "default_catalog.*": "plain hr", "lake.*": "lake catalog", "lake": "catalog",
	} {
		var got []string
		for _, c := range [][2]string{{"plain", plain}, {"hr", hr}, {"lake", "lake.hr.pay"}, {"catalog", "lake"}} {
			if matchesTable(pattern, c[1]) {
				got = append(got, c[0])
			}
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s matches %v, want %s", pattern, got, want)
		}
	}
}

func TestMalformedRules(t *testing.T) {
	for text, want := range map[string]string{
		"tables: [{read: {}}]":                 "has no names",
		"tables: [{names: ['*.t'], read: {}}]": "only at its end",
		"tables: [{names: ['`t`'], read: {}}]": "without quotes",
		"tables: [{names: [t], read: }]":       "write read: {}",
		"tables: [{names: [t], users: [ann]}]": "users not found",
		"teams: ['*']":                         "name of a group",

		"tables: [{names: [t], read: , alter: {}}]": "write read: {}",
	} {
		if _, err := ParseConfig([]byte(text), ""); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: %v", text, err)
		}
	}
}

func TestOwnersAndRules(t *testing.T) {
	r := newRig(t, t.TempDir(), `
roles: {operator: {users: [ann, bob, otto, 'group:billing']}, reader: {users: [dash]}, viewer: {users: [vic]}}
teams: [billing]
tables:
- {names: [pay, old], read: {}}
- {names: [public], read: {users: ['*']}}
- {names: [pay, reserved], alter: {users: [otto]}}`)
	owned := func(tables ...string) Object { return Object{Exists: true, Owner: "group:billing", Tables: tables} }
	objects := map[string]Object{
		"pay": owned(), "copy": owned("pay"), "above": owned("copy"), "public": owned("pay"), "summary": owned("public"),
		"cycle": owned("cycle"), "old": {Exists: true}, "free": {Exists: true}, "alone": owned("pay"), "shared": owned("pay", "copy"),
		"ownerless": {Exists: true, Tables: []string{"public"}}, "sealed": {Exists: true, Unreadable: "no key"}, "over": owned("sealed"),
	}
	r.NewLookup = func() Lookup {
		return func(_ Kind, name string) (Object, error) {
			if name == "unreachable" {
				return Object{}, errors.New("no leader")
			}
			return objects[name], nil
		}
	}
	billing := []string{"billing"}
	users := []User{
		{Name: "ann", Groups: billing}, {Name: "dash", Groups: billing}, {Name: "vic", Groups: billing}, {Name: "otto"}, {Name: "bob"},
		{Name: "group:billing"},
	}
	const all = "ann otto bob group:billing"
	for p, want := range map[Permission]string{
		{Read, Table, "pay"}: "ann dash otto", {Use, Table, "above"}: "ann otto", {Use, Table, "summary"}: all, {Use, Table, "cycle"}: all,
		{Use, Table, "old"}: "", {Alter, Table, "old"}: "", {Alter, Table, "free"}: all, {Alter, Table, "new"}: all,
		{Alter, Table, "pay"}: "ann otto", {Alter, Table, "public"}: "ann", {Alter, Table, "reserved"}: "otto",
		{Use, Table, "unreachable"}: "", {Alter, Table, "unreachable"}: "", {State, Job, "unreachable"}: "ann",
		{Control, Job, "alone"}: "ann otto", {Trace, Job, "shared"}: "ann", {State, Job, "program"}: "ann",
		{Alter, Table, "sealed"}: "", {Use, Table, "sealed"}: "", {Use, Table, "over"}: "ann",
	} {
		var got []string
		for _, u := range users {
			if r.Authorize(u, p, func() (string, error) { return "group:billing", nil }) == nil {
				got = append(got, u.Name)
			}
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%v: %v may, want %s", p, got, want)
		}
	}
	for table, want := range map[string]string{"pay": "ann otto", "public": "ann", "ownerless": "ann otto", "free": all, "dropped": ""} {
		var got []string
		for _, u := range users {
			if r.For(u).SeesErrorsOf(table) {
				got = append(got, u.Name)
			}
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%v see the errors of %s, want %s", got, table, want)
		}
	}
}
