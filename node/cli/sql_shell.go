//go:build !weir_lean || weir_sql

package cli

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"golang.org/x/term"

	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/sql/parser"
	sql "github.com/weirstream/weir/sql/session"
)

// sqlShell reads statements from a terminal, and runs them one by one.
type sqlShell struct {
	session *sql.Session
	catalog *remoteCatalog // nil without a cluster
	in      *os.File
	out     io.Writer
	term    *term.Terminal
	keys    *interruptible
	history string // file; empty for none
	words   []string
}

// The prompts of a statement's first line and of the others.
const (
	firstPrompt = "weir> "
	morePrompt  = "    > "
)

// namesTimeout bounds how long Tab waits for the names in the catalog: Ctrl-C does not work meanwhile.
const namesTimeout = 10 * time.Second

// maxHistory is the most lines that the history file keeps.
const maxHistory = 1000

func newShell(s *sql.Session, catalog *remoteCatalog, in *os.File, out io.Writer) *sqlShell {
	keys := &interruptible{in: in}
	sh := &sqlShell{session: s, catalog: catalog, in: in, out: out, keys: keys, words: parser.Keywords()}
	sh.term = term.NewTerminal(struct {
		io.Reader
		io.Writer
	}{keys, out}, firstPrompt)
	sh.term.AutoCompleteCallback = sh.complete
	if dir, err := os.UserConfigDir(); err == nil { // without that directory no history is kept
		sh.history = filepath.Join(dir, "weir", "sql_history")
		sh.remember()
	}
	return sh
}

// interruptible turns Ctrl-C into the end of an emptied line, which the terminal would take for the end of the input.
type interruptible struct {
	in          io.Reader
	interrupted bool
}

const (
	ctrlC = 0x03
	ctrlE = 0x05
	ctrlU = 0x15
)

func (k *interruptible) Read(b []byte) (int, error) {
	if len(b) < 3 {
		return k.in.Read(b)
	}
	n, err := k.in.Read(b[:len(b)-2])
	if i := bytes.IndexByte(b[:n], ctrlC); i >= 0 {
		k.interrupted = true
		return copy(b[i:i+3], []byte{ctrlE, ctrlU, '\r'}) + i, err
	}
	return n, err
}

// run reads until QUIT or the end of the input.
func (sh *sqlShell) run(ctx context.Context) error {
	fmt.Fprintln(sh.out, "Statements end with a semicolon. Type HELP; for help, and QUIT; or Ctrl-D to exit.")
	text := ""
	for {
		line, err := sh.readLine(text != "")
		switch {
		case errors.Is(err, io.EOF):
			fmt.Fprintln(sh.out)
			return nil
		case err != nil && !errors.Is(err, term.ErrPasteIndicator):
			return err
		case sh.keys.interrupted:
			sh.keys.interrupted, text = false, ""
			continue
		}
		if text == "" && slices.Contains([]string{"quit", "exit", "help"}, strings.ToLower(strings.TrimSpace(line))) {
			line += ";"
		}
		text += line + "\n"
		if !parser.Complete(text) {
			continue
		}
		script := text
		text = ""
		if strings.TrimSpace(script) == "" {
			continue
		}
		sh.keep(script)
		if err := sh.execute(ctx, script); errors.Is(err, sql.ErrQuit) {
			return nil
		} else if err != nil {
			fmt.Fprintln(sh.out, "error:", hinted(secret.Scrub(err.Error())))
		}
	}
}

func (sh *sqlShell) readLine(more bool) (string, error) {
	old, err := term.MakeRaw(int(sh.in.Fd()))
	if err != nil {
		return "", err
	}
	defer func() { _ = term.Restore(int(sh.in.Fd()), old) }()                         // it fails only if the terminal has gone
	if width, height, err := term.GetSize(int(sh.in.Fd())); err == nil && width > 0 { // the previous size then applies
		_ = sh.term.SetSize(width, height) // the previous size then applies
	}
	sh.term.SetBracketedPasteMode(true) // a pasted tab completes nothing then
	defer sh.term.SetBracketedPasteMode(false)
	sh.term.SetPrompt(firstPrompt)
	if more {
		sh.term.SetPrompt(morePrompt)
	}
	return sh.term.ReadLine()
}

const shellHelp = `SELECT …;                    run a query; Ctrl-C ends it
CREATE TABLE …;              define a table
SHOW TABLES; DESCRIBE t;     list tables; show the columns of one
SET 'key' = 'value';         change a setting; SET; lists them
SET 'sql-client.execution.result-mode' = 'changelog';
QUIT;                        exit`

// execute runs statements. Ctrl-C ends the one that runs, and not the shell.
func (sh *sqlShell) execute(ctx context.Context, script string) error {
	if strings.EqualFold(strings.Trim(script, "; \n\t"), "help") {
		fmt.Fprintln(sh.out, shellHelp)
		return nil
	}
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt)
	defer stop()
	sh.catalog.use(ctx)
	err := sh.session.Run(ctx, script)
	if ctx.Err() != nil && errors.Is(err, context.Canceled) {
		fmt.Fprintln(sh.out, "ended by Ctrl-C")
		return nil
	}
	return err
}

// remember reads the history file, so that the arrow keys bring its lines back.
func (sh *sqlShell) remember() {
	f, err := os.Open(sh.history)
	if err != nil {
		return // there is none yet
	}
	defer f.Close()
	lines := bufio.NewScanner(f)
	for lines.Scan() {
		sh.term.History.Add(lines.Text())
	}
}

// keep adds a statement to the history file, unless it has a secret.
func (sh *sqlShell) keep(script string) {
	if secret.Hide("", script) != script {
		return
	}
	if sh.history == "" || os.MkdirAll(filepath.Dir(sh.history), 0o700) != nil {
		return
	}
	line := parser.OneLine(script)
	old, _ := os.ReadFile(sh.history) // none is as good as an empty one
	lines := append(strings.Split(strings.TrimSpace(string(old)), "\n"), line)
	if len(lines) > maxHistory {
		lines = lines[len(lines)-maxHistory:]
	}
	_ = os.WriteFile(sh.history, []byte(strings.TrimSpace(strings.Join(lines, "\n"))+"\n"), 0o600) // a history is no reason to fail
}

// tableFollows matches the text before the name of a table. Some other constructs have FROM too: see valueFollows.
var (
	tableFollows = regexp.MustCompile(`(?i)\b(FROM|JOIN|INTO)\s+$`)
	valueFollows = regexp.MustCompile(`(?i)\b(DISTINCT\s+|(EXTRACT|TRIM|SUBSTRING|OVERLAY)\s*\([^()]*)FROM\s+$`)
)

// candidates returns the words that may follow some text.
func (sh *sqlShell) candidates(before string) []string {
	if !tableFollows.MatchString(before) || valueFollows.MatchString(before) {
		return append(sh.session.Words(), sh.words...)
	}
	catalog, database := sh.session.Catalog.Current()
	tables, _ := sh.session.Catalog.Names(catalog, database, "") // without them nothing is completed
	return tables
}

// complete finishes the word before the cursor: a keyword, or a name of the catalog.
func (sh *sqlShell) complete(line string, pos int, key rune) (string, int, bool) {
	if key != '\t' {
		return "", 0, false
	}
	start := pos
	for start > 0 && (line[start-1] == '_' || line[start-1]|0x20 >= 'a' && line[start-1]|0x20 <= 'z' || line[start-1] >= '0' && line[start-1] <= '9') {
		start--
	}
	typed := line[start:pos]
	if typed == "" {
		return line[:pos] + " " + line[pos:], pos + 1, true
	}
	ctx, cancel := context.WithTimeout(context.Background(), namesTimeout)
	defer cancel()
	sh.catalog.use(ctx)
	var fits []string
	for _, w := range sh.candidates(line[:start]) {
		if len(w) >= len(typed) && strings.EqualFold(w[:len(typed)], typed) {
			if w == strings.ToUpper(w) && typed == strings.ToLower(typed) && slices.Contains(sh.words, w) {
				w = strings.ToLower(w)
			}
			fits = append(fits, w)
		}
	}
	if len(fits) == 0 {
		return line, pos, true
	}
	common := fits[0]
	for _, w := range fits[1:] {
		for !strings.HasPrefix(strings.ToLower(w), strings.ToLower(common)) {
			common = common[:len(common)-1]
		}
	}
	if len(fits) == 1 {
		common += " "
	} else if len(common) <= len(typed) {
		slices.Sort(fits)
		fmt.Fprintln(sh.term, strings.Join(slices.Compact(fits[:min(len(fits), 40)]), "  "))
		return line, pos, true
	}
	return line[:start] + common + line[pos:], start + len(common), true
}
