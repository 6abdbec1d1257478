package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/jedib0t/go-pretty/v6/text"
)

const (
	// minText is the width to which a column of text is wrapped before other columns are hidden, in characters.
	minText = 28
	// columnGap separates the columns of a table without a frame.
	columnGap = "  "
)

// grid is a table in the style of all that the command prints.
type grid struct {
	rows  [][]string // the first is the header, and nil is a separator
	right []bool     // by column: it is aligned to the right
	// notesLast says that the last column has sentences. In a table without a frame, each goes below its row.
	notesLast bool
}

func newTable(header ...any) *grid {
	g := &grid{right: make([]bool, len(header))}
	g.AppendRow(header)
	return g
}

// AppendRow adds a row. Characters that would control the terminal are escaped.
func (g *grid) AppendRow(row table.Row) {
	cells := make([]string, len(g.right))
	for i, value := range row {
		cells[i] = printable(strings.ReplaceAll(fmt.Sprint(value), "\n", " "))
		switch value.(type) {
		case int, int64:
			g.right[i] = true
		}
	}
	g.rows = append(g.rows, cells)
}

// AppendSeparator adds a line between two rows.
func (g *grid) AppendSeparator() { g.rows = append(g.rows, nil) }

// alignRight is for columns of numbers, counted from 1.
func alignRight(g *grid, first, last int) {
	for n := first; n <= last; n++ {
		g.right[n-1] = true
	}
}

// fit draws the table for a terminal that is width wide, 0 for any width. It takes these steps until the table fits:
//
//  1. It leaves out the frame.
//  2. It wraps text between words.
//  3. It hides the columns in spare, the first one first, and says so.
//  4. It wraps the widest columns further, at last within words.
func (g *grid) fit(width int, spare ...string) string {
	framed := g.framed()
	if width <= 0 || widthOf(framed) <= width {
		return framed
	}
	natural, words := g.measure()
	widths := make([]int, len(natural)) // 0 hides a column
	for i := range widths {
		widths[i] = min(natural[i], max(minText, words[i]))
	}
	if g.notesLast {
		widths[len(widths)-1] = 0
	}
	hidden := g.hide(widths, width, spare)
	resize(widths, width, natural, words)
	drawn := g.unframed(widths, width)
	if len(hidden) > 0 {
		note := "Columns hidden to fit the terminal: " + strings.Join(hidden, ", ")
		drawn += strings.Join(wrapWords("", "  ", note, max(width, minProse)), "\n") + "\n"
	}
	return drawn
}

// measure returns the width of the longest cell of each column, and that of its longest word.
func (g *grid) measure() (cells, words []int) {
	cells, words = make([]int, len(g.right)), make([]int, len(g.right))
	for _, row := range g.rows {
		for i, cell := range row {
			cells[i] = max(cells[i], text.StringWidth(cell))
			for word := range strings.FieldsSeq(cell) {
				words[i] = max(words[i], text.StringWidth(word))
			}
		}
	}
	return cells, words
}

// hide sets the widths of spare columns to 0 until the others fit, and returns their names.
func (g *grid) hide(widths []int, room int, spare []string) (hidden []string) {
	before := slices.Clone(widths)
	for _, name := range spare {
		if i := slices.Index(g.rows[0], name); i >= 0 && lineWidth(widths) > room {
			widths[i], hidden = 0, append(hidden, name)
		}
	}
	for k := len(hidden) - 1; k >= 0; k-- { // the last one may have made room for others
		if i := slices.Index(g.rows[0], hidden[k]); lineWidth(widths)+len(columnGap)+before[i] <= room {
			widths[i], hidden = before[i], slices.Delete(hidden, k, k+1)
		}
	}
	return hidden
}

// resize narrows the widest columns until a line fits the room, or shares what is left of it among the wrapped columns.
func resize(widths []int, room int, natural, words []int) {
	for i := range widths {
		for lineWidth(widths) > room && widths[i] > max(words[i], minText*2/3) {
			widths[i]--
		}
	}
	for lineWidth(widths) > room && slices.Max(widths) > 1 {
		widths[slices.Index(widths, slices.Max(widths))]--
	}
	for range room {
		for i := range widths {
			if widths[i] > 0 && widths[i] < natural[i] && lineWidth(widths) < room {
				widths[i]++
			}
		}
	}
}

func lineWidth(widths []int) int {
	sum := -len(columnGap)
	for _, w := range widths {
		if w > 0 {
			sum += w + len(columnGap)
		}
	}
	return sum
}

func (g *grid) framed() string {
	w, style := table.NewWriter(), table.StyleLight
	style.Format.Header = text.FormatDefault
	w.SetStyle(style)
	columns := make([]table.ColumnConfig, len(g.right))
	for i := range columns {
		columns[i].Number = i + 1
		if g.right[i] {
			columns[i].Align, columns[i].AlignHeader = text.AlignRight, text.AlignRight
		}
	}
	w.SetColumnConfigs(columns)
	for k, cells := range g.rows {
		var row table.Row
		for _, cell := range cells {
			row = append(row, cell)
		}
		switch {
		case k == 0:
			w.AppendHeader(row)
		case cells == nil:
			w.AppendSeparator()
		default:
			w.AppendRow(row)
		}
	}
	return w.Render() + "\n"
}

func (g *grid) unframed(widths []int, room int) string {
	var b strings.Builder
	for _, row := range slices.Insert(slices.Clone(g.rows), 1, nil) {
		if row == nil {
			b.WriteString(strings.Repeat("─", lineWidth(widths)) + "\n")
			continue
		}
		cells, height := make([][]string, len(row)), 0
		for i, cell := range row {
			if widths[i] > 0 {
				cells[i] = wrapCell(cell, widths[i])
				height = max(height, len(cells[i]))
			}
		}
		for k := range height {
			b.WriteString(g.line(cells, k, widths))
		}
		if note := row[len(row)-1]; g.notesLast && note != "" {
			b.WriteString(strings.Join(wrapWords("  ", "  ", note, room), "\n") + "\n")
		}
	}
	return b.String()
}

// line draws line k of a row whose cells are wrapped.
func (g *grid) line(cells [][]string, k int, widths []int) string {
	var parts []string
	for i, lines := range cells {
		part := ""
		if k < len(lines) {
			part = lines[k]
		}
		padding := strings.Repeat(" ", max(0, widths[i]-text.StringWidth(part)))
		switch {
		case widths[i] == 0:
		case g.right[i]:
			parts = append(parts, padding+part)
		default:
			parts = append(parts, part+padding)
		}
	}
	return strings.TrimRight(strings.Join(parts, columnGap), " ") + "\n"
}

// widthOf is how many columns of a terminal the first line takes.
func widthOf(drawn string) int {
	first, _, _ := strings.Cut(drawn, "\n")
	return text.StringWidth(first)
}
