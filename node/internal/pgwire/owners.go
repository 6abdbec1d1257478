package pgwire

// Owners is an Engine whose tables may have owners.
type Owners interface {
	// HasOwners is false in a cluster without users.
	HasOwners() bool
	// TableOwners returns them by catalog.database.table.
	TableOwners() (map[string]string, error)
}

func (c *conn) hasOwners() bool {
	e, ok := c.config.Engine.(Owners)
	return ok && e.HasOwners()
}

func (c *conn) tableOwners() (map[string]string, error) {
	if !c.hasOwners() {
		return map[string]string{}, nil
	}
	return c.config.Engine.(Owners).TableOwners()
}
