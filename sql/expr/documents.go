package expr

import "github.com/weirstream/weir/sql/jsontext"

// documents are the JSON texts of one expression in the current batch, each scanned once for all constant paths into it.
type documents struct {
	paths   jsontext.PathSet
	scanned []uint64         // of each row: the batch in which it was scanned last
	found   []jsontext.Found // of each row, for each path
}

// finder returns a function that finds a path in argument 0, which is the expression text.
func (env *Env) finder(text Expr, path *jsontext.Path) func(r *row) jsontext.Found {
	alone := func(r *row) jsontext.Found { return path.Scan(r.text(0)) }
	key, s := env.sharedKey(text), env.Shared
	if key == "" {
		return alone
	}
	d := entry(&s.documents, key)
	index := d.paths.Add(path)
	return func(r *row) jsontext.Found {
		at, n := int(r.at), d.paths.Len()
		if n == 1 {
			return alone(r)
		}
		for len(d.scanned) <= at {
			d.scanned, d.found = append(d.scanned, 0), append(d.found, make([]jsontext.Found, n)...)
		}
		found := d.found[at*n:][:n]
		if d.scanned[at] != s.batch {
			d.scanned[at] = s.batch
			d.paths.Scan(r.text(0), found)
		}
		return found[index]
	}
}
