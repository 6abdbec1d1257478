package reconcile

// This file keeps the count of a row without a key from falling below zero. Until the topic has been read back, it may lack the old row
// of a logged change. A correction then inserts that row in advance, and a later one deletes it if the topic turns out to have had it.

// Advance is called before a message retracts a row of a table without a key, while its target is Repairing. It calls insert if a
// correction must first insert the row.
func (r *Reconciler) Advance(table uint64, name, row string, insert func(Change) error) (err error) {
	p := r.Repairs[name]
	if p.Copies[table] == nil || p.ByKey || p.Unknown != "" {
		return nil
	}
	r.update(p, "", Change{After: row}, func(e *entry, c Change) {
		if e.Certain > 0 || r.sweeps(p) && e.topic().Sum.has(row) {
			return
		}
		err = insert(c)
		if err == nil {
			e.Advanced, p.Advanced = e.Advanced.plus(counted{Row: row, N: 1}), true
			p.noteWritten(e, "", c)
			p.Corrections++
		}
	})
	return err
}

// noteWritten records a message that the topic gets during a repair.
func (p *repair) noteWritten(e *entry, key string, c Change) {
	if p.Round != 0 {
		p.add(&e.Written, key, c)
	}
	if key == "" && c.After != "" {
		e.Certain++
	} else if key == "" {
		e.Certain = max(0, e.Certain-1)
	}
}

// retractAdvances deletes the surplus among the rows that were inserted in advance, even if the repair may delete no other row. It returns
// the effect of all messages.
func (p *repair) retractAdvances(e *entry, emit func(Change)) tally {
	have := e.topic()
	for _, c := range e.Advanced {
		for n := c.N; n > 0 && (p.Unknown != "" || difference(e.Present, have.Sum).has(c.Row)); n-- {
			emit(Change{Before: c.Row})
			have.Sum = have.Sum.plus(counted{Row: c.Row, N: -1})
		}
	}
	return have
}
