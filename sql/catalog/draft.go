package catalog

import (
	"maps"
	"slices"
)

// Draft is a Store whose changes stay here until Commit.
type Draft struct {
	*Memory
	base Store
	was  map[string]string
}

// NewDraft makes a Draft with all that base has.
func NewDraft(base Store) (*Draft, error) {
	was, err := base.Load("")
	if err != nil {
		return nil, err
	}
	return &Draft{memoryOf(maps.Clone(was)), base, was}, nil
}

// Changes calls changed for each key whose text differs from that of the base, in order. Empty texts stand for none.
func (d *Draft) Changes(changed func(key, old, text string)) {
	now, _ := d.Load("") // a Memory does not fail
	for key := range d.was {
		now[key] += "" // what is gone has no text
	}
	for _, key := range slices.Sorted(maps.Keys(now)) {
		if d.was[key] != now[key] {
			changed(key, d.was[key], now[key])
		}
	}
}

// Commit makes the changes. After an error some are made.
func (d *Draft) Commit() (err error) {
	d.Changes(func(key, old, text string) {
		if err == nil {
			err = d.base.Put(key, old, text)
		}
		if err == nil {
			d.was[key] = text
		}
	})
	return err
}
