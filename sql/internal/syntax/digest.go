package syntax

import (
	"fmt"
	"math"
	"reflect"
	"strings"

	"github.com/weirstream/weir/sql/ast"
)

// Resolver returns a canonical string for the column that a reference names, or "" if it does not know the name.
type Resolver func(r *ast.Ref) string

// Unresolved is the Resolver that knows no name, so that references are compared by their spelling.
func Unresolved(*ast.Ref) string { return "" }

// Digest renders a tree as a string that is equal for equivalent expressions. It omits source positions and the case of
// function names, and has resolve's result in place of each reference: k and t.k then give the same digest. References
// within subqueries are not resolved, because they may name the subquery's own tables.
//
// The digest of a MATCH_RECOGNIZE is hashed into its UID, so the rendering must never change.
func Digest(tree any, resolve Resolver) string { return DigestUpTo(tree, math.MaxInt, resolve) }

// DigestUpTo is Digest, but may stop early once the result is longer than limit bytes. That saves time if the caller
// compares the result with digests of at most that length.
func DigestUpTo(tree any, limit int, resolve Resolver) string {
	d := digester{limit: limit}
	d.write(reflect.ValueOf(tree), resolve)
	return d.String()
}

// DigestIntoQueries is Digest, but also resolves the references within subqueries. Equal results then say only that two
// trees may be equivalent.
func DigestIntoQueries(tree any, resolve Resolver) string {
	d := digester{limit: math.MaxInt, intoQueries: true}
	d.write(reflect.ValueOf(tree), resolve)
	return d.String()
}

// Equal reports whether two trees differ only in source positions and the case of function names.
func Equal(a, b any) bool { return Digest(a, Unresolved) == Digest(b, Unresolved) }

// digester builds a digest.
type digester struct {
	strings.Builder
	limit       int  // write skips all further nodes once the digest is longer than this
	intoQueries bool // references within subqueries are resolved too
}

// positionType is the type of a node's position in the SQL text.
var positionType = reflect.TypeFor[ast.At]()

// write appends the digest of v. It omits the fields of a struct that have their zero value, so adding a field to a node
// does not change the digests of trees that do not use it. A struct is written as Type{Field:value }, a slice as
// [a,b,], and nil as a hyphen.
func (d *digester) write(v reflect.Value, resolve Resolver) {
	if d.Len() > d.limit {
		return
	}
	switch v.Kind() {
	case reflect.Interface:
		if v.IsNil() {
			d.WriteByte('-')
			return
		}
		d.write(v.Elem(), resolve)
	case reflect.Pointer:
		if v.IsNil() {
			d.WriteByte('-')
			return
		}
		if r, ok := v.Interface().(*ast.Ref); ok {
			if s := resolve(r); s != "" {
				d.WriteString(s)
				return
			}
		}
		if _, ok := v.Interface().(*ast.Query); ok && !d.intoQueries {
			resolve = Unresolved
		}
		if c, ok := v.Interface().(*ast.Call); ok {
			upper := *c // a copy, with the function's name in upper case
			upper.Name.Parts = []string{strings.ToUpper(strings.Join(c.Name.Parts, "."))}
			d.write(reflect.ValueOf(upper), resolve)
			return
		}
		d.write(v.Elem(), resolve)
	case reflect.Slice:
		d.WriteByte('[')
		for i := range v.Len() {
			d.write(v.Index(i), resolve)
			d.WriteByte(',')
		}
		d.WriteByte(']')
	case reflect.Struct:
		d.WriteString(v.Type().Name())
		d.WriteByte('{')
		for i := range v.NumField() {
			if v.Field(i).Type() != positionType && !v.Field(i).IsZero() {
				d.WriteString(v.Type().Field(i).Name)
				d.WriteByte(':')
				d.write(v.Field(i), resolve)
				d.WriteByte(' ')
			}
		}
		d.WriteByte('}')
	case reflect.String:
		fmt.Fprintf(d, "%q", v.String())
	default:
		fmt.Fprint(d, v.Interface())
	}
}
