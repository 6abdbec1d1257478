package reconcile

// This file keeps the count of a row from falling below zero, in a table without a key. Readers of such a table's
// messages can only count equal rows, and may fail at the retraction of a row that they do not have.
//
// During a repair, the topic may lack the old row of a logged change, and that is not known until it has been read
// back. For example, the log deletes row A. An insert of A is then written first, which is called an advance. If the
// topic turns out to have had A, it now has one A too many, and a later correction deletes that.

// Advance is called before a message retracts a row of a table without a key, while the target with that name is
// Repairing. It calls insert to write an advance, unless the topic is known to have the row. It does nothing if the
// table has no copy in the repair, or if the repair cannot count rows (ByKey or Unknown).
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

// noteWritten records a message that the topic gets during a repair. Before a round has begun, the message is not added
// to e.Written, because the round will read it back. For a row without a key, it also updates e.Certain.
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

// retractAdvances deletes those advances that have left the topic with more of a row than the tables have, or all
// advances if the topic's sum is unknown. It does so even if the repair may delete no other row. It returns the effect
// of all messages, including these deletes.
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
