package cli

import (
	"io"
	"regexp"
	"strings"
	"unicode/utf8"

	"github.com/jedib0t/go-pretty/v6/text"
	"github.com/spf13/cobra"
)

// minProse is the narrowest width to which sentences are wrapped, in characters.
const minProse = 60

// wrapWords breaks s into lines of a width. The first line begins with first, and the others with rest. Only a word that is
// longer than a line is split.
func wrapWords(first, rest, s string, width int) (lines []string) {
	line, gap := first, ""
	for word := range strings.FieldsSeq(s) {
		if gap != "" && text.StringWidth(line+gap+word) > width {
			lines, line, gap = append(lines, line), rest, ""
		}
		line += gap
		for i, r := range word {
			if i > 0 && text.StringWidth(line)+text.RuneWidth(r) > width {
				lines, line = append(lines, line), rest
			}
			line += string(r)
		}
		gap = " "
	}
	return append(lines, line)
}

// belowBranch continues the lines of a tree below one of its entries.
var belowBranch = strings.NewReplacer("├─", "│ ", "└─", "  ")

// wrapCell wraps the cell of a table, which may begin with the branches of a tree.
func wrapCell(cell string, width int) []string {
	if text.StringWidth(cell) <= width {
		return []string{cell}
	}
	words := strings.TrimLeft(cell, "│├└─ ")
	branch := strings.TrimSuffix(cell, words)
	if utf8.RuneCountInString(branch) > width*2/3 {
		branch = ""
	}
	return wrapWords(branch, belowBranch.Replace(branch), words, width)
}

// helpEntry matches a command or a flag in a list of the help, up to its description.
var helpEntry = regexp.MustCompile(`^ +(-.*?  +|[a-z-]+ +)`)

// wrapHelp fits the help of a command to a terminal. Paragraphs are filled again. Examples stay, so that they can be pasted.
func wrapHelp(help string, width int) string {
	const maxIndent = 32 // characters; a description that would begin further right begins on the next line
	var out []string
	inList, continues := false, false
	for line := range strings.SplitSeq(help, "\n") {
		prose := line != "" && line[0] != ' ' && line[0] != '\t'
		long := text.StringWidth(line) > width
		entry := helpEntry.FindString(line)
		switch {
		case prose:
			inList = strings.HasSuffix(line, "ommands:") || strings.HasSuffix(line, "Flags:")
			if continues {
				line, out = out[len(out)-1]+" "+line, out[:len(out)-1]
			}
			out = append(out, wrapWords("", "", line, width)...)
		case !inList || entry == "":
			out = append(out, line)
		case len(entry) > maxIndent && width-len(entry) < minProse:
			const indent = "          "
			out = append(append(out, strings.TrimRight(entry, " ")), wrapWords(indent, indent, line[len(entry):], width)...)
		default:
			out = append(out, wrapWords(entry, strings.Repeat(" ", len(entry)), line[len(entry):], width)...)
		}
		continues = prose && long
	}
	return strings.Join(out, "\n")
}

// fitHelp wraps the help of root and of its subcommands if it goes to a terminal.
func fitHelp(root *cobra.Command) {
	plain := root.HelpFunc()
	root.SetHelpFunc(func(c *cobra.Command, args []string) {
		out := c.OutOrStdout()
		width, _ := terminalSize(out)
		if width <= 0 {
			plain(c, args)
			return
		}
		var help strings.Builder
		c.SetOut(&help)
		plain(c, args)
		c.SetOut(out)
		_, _ = io.WriteString(out, wrapHelp(help.String(), max(width, minProse))) // a help function cannot report an error
	})
}

// settingsText lists settings for a terminal. Keys are too long for a column. A row has a key, a value, its source, and
// perhaps a description.
func settingsText(rows [][]string, width int) string {
	var b strings.Builder
	for _, row := range rows {
		b.WriteString(row[0] + ": " + row[1] + "  (" + row[2] + ")\n")
		for _, description := range row[3:] {
			b.WriteString(strings.Join(wrapWords("    ", "    ", description, max(width, minProse)), "\n") + "\n")
		}
	}
	return b.String()
}
