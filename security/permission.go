package security

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Method says how a user was authenticated.
type Method string

// The methods.
const (
	// ByCluster is the token of the nodes themselves, which has every right.
	ByCluster     Method = "cluster"
	ByToken       Method = "token"
	ByCertificate Method = "certificate"
	ByOIDC        Method = "oidc"
	ByKerberos    Method = "kerberos"
)

// User is an authenticated person or program. All methods share one namespace of user names, and one of groups.
type User struct {
	Name   string   `json:"name"`
	Groups []string `json:"groups,omitempty"`
	Method Method   `json:"method"`
	// ActsFor is the owner to whom a table was transferred, while the leader refreshes it as the author of its query.
	ActsFor string `json:"acts-for,omitempty"`
}

// ClusterUser stands for whoever has the cluster's own token. No other user may have its name.
func ClusterUser() User { return User{Name: "weir", Method: ByCluster} }

// maxName bounds the bytes of a user's name.
const maxName = 256

func checkName(name string) error {
	switch {
	case name == "" || len(name) > maxName || !utf8.ValidString(name) || strings.ContainsFunc(name, unicode.IsControl):
		return errors.New("a user's name must have 1 to 256 bytes, and no control characters")
	case name == ClusterUser().Name:
		return errors.New(`the user name "weir" is reserved for the cluster`)
	}
	return nil
}

// UserHeader names the user on whose behalf a node sends a request. It counts only together with the cluster's token.
const UserHeader = "Weir-User"

// Encode returns u as the value of UserHeader.
func (u User) Encode() string {
	text, _ := json.Marshal(u) // strings always encode
	return base64.RawURLEncoding.EncodeToString(text)
}

func decodeUser(value string) (u User, err error) {
	text, err := base64.RawURLEncoding.DecodeString(value)
	if err == nil {
		err = json.Unmarshal(text, &u)
	}
	if err != nil || u.Name == "" || u.Method == "" {
		return User{}, errors.New("the header " + UserHeader + " is malformed")
	}
	return u, nil
}

type userKey struct{}

// WithUser returns a context that carries u.
func WithUser(ctx context.Context, u User) context.Context {
	return context.WithValue(ctx, userKey{}, u)
}

// UserOf returns the user of a request's context. It reports false on a node without an access file.
func UserOf(ctx context.Context) (User, bool) {
	u, ok := ctx.Value(userKey{}).(User)
	return u, ok
}

// Kind is a kind of object. It is also the name of a resource in Ranger.
type Kind string

// The kinds. A job is named by its id, an uploaded program by its digest, and a table as catalog.database.table.
// A secret is named by its reference without the braces.
const (
	Cluster Kind = "cluster"
	Job     Kind = "job"
	Program Kind = "program"
	Table   Kind = "table"
	Secret  Kind = "secret"
)

// Action is something that is done to an object. It is also the name of an access type in Ranger.
type Action string

// The actions.
const (
	// View reads status, metrics, logs and definitions without their passwords.
	View Action = "view"
	// Submit starts a program as a job, or builds its graph.
	Submit Action = "submit"
	// Upload adds a program, and Delete removes one.
	Upload Action = "upload"
	Delete Action = "delete"
	// Control cancels, stops, rescales or reconfigures a job, or takes its savepoint.
	Control Action = "control"
	// State reads a job's state, and Trace its traced records.
	State Action = "state"
	Trace Action = "trace"
	// Use gets the definition of a table with its passwords, to read or write it; or it refers to a secret.
	// Alter creates, changes or drops a table.
	Use   Action = "use"
	Alter Action = "alter"
	// Read queries a materialized table or a view in a node's process, without getting any definition. On the cluster,
	// it opens a session that can do only that. Ranger's policies for Use of a table decide it too.
	Read Action = "read"
	// Transfer changes an owner. Ranger's policies for Alter or Control apply to it.
	Transfer Action = "transfer"
	// Administer changes the cluster: its keys, settings, actors and stored snapshots.
	Administer Action = "administer"
)

// Permission is an action on an object.
type Permission struct {
	Action Action `json:"action,omitempty"`
	Kind   Kind   `json:"kind,omitempty"`
	// Name is empty for the cluster, and for a program whose digest is not known yet.
	Name string `json:"object,omitempty"`
}

func (p Permission) String() string {
	verb := string(p.Action)
	if p.Action == State {
		verb = "read the state of"
	}
	if p.Name == "" {
		return verb + " the " + string(p.Kind)
	}
	return verb + " " + string(p.Kind) + " " + p.Name
}
