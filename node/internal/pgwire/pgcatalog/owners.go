package pgcatalog

import "github.com/jackc/pgx/v5/pgtype"

// userOID is that of the session's own role.
const userOID = 10

// roleSchema keeps the OIDs of roles apart from those of relations. No schema can have that name.
const roleSchema = "\x00role"

// role returns the OID of an owner, and adds it to pg_roles.
func (o *objects) role(db *Database, owner string) int64 {
	if owner == db.User {
		return userOID
	}
	oid, known := o.byName[[2]string{roleSchema, owner}].(int64)
	if !known {
		oid = o.newOID(roleSchema, owner)
		o.add("pg_roles", "oid rolname", oid, owner)
	}
	return oid
}

func defineOwners() {
	define("pg_get_userbyid", pgtype.NameOID, 1, 1, func(r *run, a []any) any {
		if oid, isOID := a[0].(int64); isOID && oid != userOID && r.load().schemas[oid] == roleSchema {
			return r.load().names[oid]
		}
		return r.db.User
	})
}
