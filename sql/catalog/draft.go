package catalog

import "maps"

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

// Commit makes the changes. After an error some are made.
func (d *Draft) Commit() error {
	now, err := d.Load("")
	if err != nil {
		return err
	}
	for key := range d.was {
		now[key] += "" // what is gone has no text
	}
	for key, text := range now {
		if old := d.was[key]; old != text {
			if err := d.base.Put(key, old, text); err != nil {
				return err
			}
			d.was[key] = text
		}
	}
	return nil
}
