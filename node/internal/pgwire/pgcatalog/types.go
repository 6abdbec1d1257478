package pgcatalog

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgtype"
)

const (
	boolean, integer, bigint, text                         = pgtype.BoolOID, pgtype.Int4OID, pgtype.Int8OID, pgtype.TextOID
	int2vector, oidvector, regclass, regtype, regnamespace = 22, 30, 2205, 2206, 4089
)

// dataType is a row of pg_type. shown is its name in SQL, if that differs.
type dataType struct {
	oid, array  uint32
	name, shown string
	size        int16
	category    string
}

var dataTypes = []dataType{
	{16, 1000, "bool", "boolean", 1, "B"}, {17, 1001, "bytea", "", -1, "U"}, {18, 1002, "char", `"char"`, 1, "Z"},
	{19, 1003, "name", "", 64, "S"}, {20, 1016, "int8", "bigint", 8, "N"}, {21, 1005, "int2", "smallint", 2, "N"},
	{int2vector, 1006, "int2vector", "", -1, "A"}, {23, 1007, "int4", "integer", 4, "N"}, {24, 1008, "regproc", "", 4, "N"},
	{25, 1009, "text", "", -1, "S"}, {26, 1028, "oid", "", 4, "N"}, {oidvector, 1013, "oidvector", "", -1, "A"},
	{114, 199, "json", "", -1, "U"}, {700, 1021, "float4", "real", 4, "N"}, {701, 1022, "float8", "double precision", 8, "N"},
	{1042, 1014, "bpchar", "character", -1, "S"}, {1043, 1015, "varchar", "character varying", -1, "S"}, {1082, 1182, "date", "", 4, "D"},
	{1083, 1183, "time", "time without time zone", 8, "D"}, {1114, 1115, "timestamp", "timestamp without time zone", 8, "D"},
	{1184, 1185, "timestamptz", "timestamp with time zone", 8, "D"}, {1186, 1187, "interval", "", 16, "T"},
	{1700, 1231, "numeric", "", -1, "N"}, {regclass, 2210, "regclass", "", 4, "N"}, {regtype, 2211, "regtype", "", 4, "N"},
	{2950, 2951, "uuid", "", 16, "U"}, {3802, 3807, "jsonb", "", -1, "U"}, {regnamespace, 4090, "regnamespace", "", 4, "N"},
	{650, 651, "cidr", "", -1, "I"}, {869, 1041, "inet", "", -1, "I"},
}

// arrayRecv is the OID of the function array_recv.
const arrayRecv = 2400

// function names the function that reads or writes the binary format of t. Drivers choose their decoder by that name.
// It is not in pg_proc, so its OID only differs from 0.
func (t dataType) function(suffix string) objectName {
	if t.category == "D" || t.category == "I" || slices.Contains([]string{"json", "jsonb", "interval", "numeric", "uuid"}, t.name) {
		suffix = "_" + suffix
	}
	return objectName{int64(t.oid), t.name + suffix}
}

func findType(is func(dataType) bool) dataType {
	if i := slices.IndexFunc(dataTypes, is); i >= 0 {
		return dataTypes[i]
	}
	return dataType{size: -1}
}

func typeOf(oid uint32) dataType { return findType(func(t dataType) bool { return t.oid == oid }) }

// ArrayOf is the type of the arrays of a type.
func ArrayOf(oid uint32) uint32 { return typeOf(cmp.Or(oid, text)).array }

// TypeSize is the size in bytes of the values of a type, or -1 if it varies.
func TypeSize(oid uint32) int16 { return typeOf(oid).size }

func isObjectName(oid uint32) bool { return oid == regclass || oid == regtype || oid == regnamespace }

// ElementOf is 0 unless oid is the type of an array.
func ElementOf(oid uint32) uint32 {
	switch oid {
	case int2vector:
		return pgtype.Int2OID
	case oidvector:
		return pgtype.OIDOID
	}
	return findType(func(t dataType) bool { return t.array == oid }).oid
}

// typeNamed is 0 for an unknown name.
func typeNamed(name string) uint32 {
	name, array := strings.CutSuffix(name, "[]")
	t := findType(func(t dataType) bool {
		return t.name == name || cmp.Or(t.shown, t.name) == name || name == "int" && t.oid == integer
	})
	if array {
		return t.array
	}
	return t.oid
}

// modifierOffset is added to the modifiers of strings and numbers.
const modifierOffset = 4

// LengthModifier is the type modifier of varchar(length).
func LengthModifier(length int) int32 { return int32(length + modifierOffset) }

// NumericModifier is the type modifier of numeric(precision, scale).
func NumericModifier(precision, scale int) int32 { return LengthModifier(precision<<16 | scale) }

func formatType(oid uint32, modifier int64) string {
	t := typeOf(oid)
	name, n := cmp.Or(t.shown, t.name, "???"), modifier-modifierOffset
	switch {
	case t.oid == 0 && ElementOf(oid) != 0:
		return formatType(ElementOf(oid), modifier) + "[]"
	case modifier < 0:
		return name
	case oid == pgtype.NumericOID:
		return fmt.Sprintf("%s(%d,%d)", name, n>>16, n&0xffff)
	case t.category == "D":
		return strings.Replace(name, " ", fmt.Sprintf("(%d) ", modifier), 1)
	}
	return fmt.Sprintf("%s(%d)", name, n)
}
