package pgcatalog

// The OIDs of the access methods.
const btreeOID, hashOID = 403, 405

// descending is pg_index.indoption of a column with DESC.
const descending = 3

// Index is an index of a Table.
type Index struct {
	// Text lists the columns, as CREATE INDEX does.
	Name, Text string
	// Columns are positions, from 0. Descending has an entry for each, or is nil.
	Columns    []int
	Descending []bool
	primary    bool
}

func (t *Table) hasIndex() bool { return t.Key != nil || t.Indexes != nil }

func (x Index) definition(t *Table) string {
	kind, method := "INDEX", "btree"
	if x.primary {
		kind, method = "UNIQUE INDEX", "hash"
	}
	return "CREATE " + kind + " " + QuoteName(x.Name) + " ON " + QuoteName(t.Name) + " USING " + method + " (" + x.Text + ")"
}

// addIndex lists an index of a table. It returns its OID, and the numbers of its columns.
func (o *objects) addIndex(t *Table, table int64, schema any, x Index) (oid int64, key vector) {
	oid = o.newOID(t.Schema, x.Name)
	if o.indexes == nil {
		o.indexes = map[int64]Index{}
	}
	o.tables[oid], o.indexes[oid] = t, x
	var options, zeros vector
	for i, k := range x.Columns {
		key, options, zeros = append(key, int64(k+1)), append(options, int64(0)), append(zeros, int64(0))
		if x.Descending != nil && x.Descending[i] {
			options[i] = int64(descending)
		}
		o.addAttribute(oid, i+1, t.Columns[k])
	}
	method := btreeOID
	if x.primary {
		method = hashOID
	}
	o.add("pg_class", "oid relname relnamespace relkind relam", oid, x.Name, schema, "i", method)
	o.add("pg_indexes", "schemaname tablename indexname indexdef", t.Schema, t.Name, x.Name, x.definition(t))
	o.add("pg_index", "indexrelid indrelid indnatts indnkeyatts indkey indoption indclass indcollation indisunique indisprimary",
		oid, table, len(key), len(key), key, options, zeros, zeros, x.primary, x.primary)
	return oid, key
}

// indexDefinition is pg_get_indexdef: the statement that creates an index, or the name of one of its columns.
func indexDefinition(r *run, a []any) any {
	o, oid := r.load(), toInt(r.cast(a[0], regclass))
	x, ok := o.indexes[oid]
	if !ok {
		return nil
	}
	if n := toInt(append(a, int64(0))[1]); n >= 1 && n <= int64(len(x.Columns)) {
		return QuoteName(o.tables[oid].Columns[x.Columns[n-1]].Name)
	}
	return x.definition(o.tables[oid])
}
