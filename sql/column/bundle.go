package column

// RowCount implements operators.Bundle.
func (b *Batch) RowCount() int {
	if b.Rows != nil {
		return len(b.Rows)
	}
	return b.N
}

// Cut implements operators.Bundle.
func (b *Batch) Cut(from, to int) any {
	part := *b
	part.Rows = b.Selected()[from:to:to]
	return &part
}
