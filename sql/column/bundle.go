package column

import "github.com/weirstream/weir/operators"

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

// TextBytesPerRow estimates the bytes of text in one row, from a few rows.
func (b *Batch) TextBytesPerRow() int {
	const samples = 4
	rows, bytes := b.Selected(), 0
	for k := range b.Columns {
		if texts := b.Columns[k].Texts; len(texts) >= b.N && len(rows) > 0 {
			for i := range samples {
				bytes += len(texts[rows[(2*i+1)*len(rows)/(2*samples)]])
			}
		}
	}
	return bytes / samples
}

// NextCut implements operators.CutLimiter: the two rows of an update stay together.
func (b *Batch) NextCut(row int) int {
	if rows := b.Selected(); row > 0 && row < len(rows) && b.Op(int(rows[row-1])) == operators.UpdateBefore {
		return row + 1
	}
	return row
}

// TextBytes returns the length of all strings of a row.
func (b *Batch) TextBytes(row int32) (bytes int) {
	for k := range b.Columns {
		if texts := b.Columns[k].Texts; int(row) < len(texts) {
			bytes += len(texts[row])
		}
	}
	return bytes
}
