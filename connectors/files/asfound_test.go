package files

import (
	"archive/tar"
	archive "archive/zip"
	"bytes"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"
	"unicode/utf16"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/connectortest"
	"github.com/weirstream/weir/connectors/framing"
)

// sale has a field of every kind that people have in exports.
type sale struct {
	ID     int64     `csv:"id" json:"id"`
	Name   string    `csv:"name" json:"name"`
	Amount float64   `csv:"amount" json:"amount"`
	Paid   bool      `csv:"paid" json:"paid"`
	At     time.Time `csv:"at" json:"at"`
	Note   *string   `csv:"note" json:"note"`
}

func toUTF16(s string, mark, big bool) string {
	var b strings.Builder
	if mark {
		s = "\ufeff" + s
	}
	for _, u := range utf16.Encode([]rune(s)) {
		if big {
			u = u<<8 | u>>8
		}
		b.Write([]byte{byte(u), byte(u >> 8)})
	}
	return b.String()
}

func pack(t testing.TB, c framing.Compression, s string) string {
	t.Helper()
	var b bytes.Buffer
	w, err := c.Compress(&b)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := w.Write([]byte(s)); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

// The same two records, as people, spreadsheets and databases save them.
func TestCSVAsFound(t *testing.T) {
	x, at := "x", time.Date(2024, 3, 5, 10, 15, 0, 0, time.UTC)
	want := []sale{{1, "Jörg", 1012.5, true, at, &x}, {2, "Ann", 3, false, at, nil}}
	const plain = "id,name,amount,paid,at,note\n1,Jörg,1012.5,true,2024-03-05T10:15:00Z,x\n2,Ann,3,false,2024-03-05T10:15:00Z,\n"
	r := func(old, new string, more ...string) string {
		return strings.NewReplacer(append([]string{old, new}, more...)...).Replace(plain)
	}
	semicolons := r(",", ";")
	quoted := `"` + strings.TrimSuffix(r(",", `","`, "\n", "\"\n\""), `"`)
	for name, content := range map[string]string{
		"plain":                     plain,
		"byte-order mark":           "\ufeff" + plain,
		"mark and quotes":           "\ufeff" + quoted,
		"UTF-16":                    toUTF16(plain, true, false),
		"UTF-16, big end first":     toUTF16(plain, true, true),
		"UTF-16 without a mark":     toUTF16(plain, false, false),
		"Excel's Unicode text":      toUTF16(r(",", "\t", "\n", "\r\n"), true, false),
		"Windows line ends":         r("\n", "\r\n"),
		"Mac line ends":             r("\n", "\r"),
		"no last line end":          strings.TrimSuffix(plain, "\n"),
		"semicolons":                semicolons,
		"tabs":                      r(",", "\t"),
		"pipes":                     r(",", "|"),
		"sep line":                  "sep=;\r\n" + semicolons,
		"decimal commas":            strings.ReplaceAll(semicolons, "1012.5", "1012,5"),
		"thousands points":          strings.ReplaceAll(semicolons, "1012.5", "1.012,5"),
		"thousands spaces":          strings.ReplaceAll(semicolons, "1012.5", "1\u00a0012,5"),
		"thousands commas":          r("1012.5", `"1,012.5"`),
		"all in quotes":             quoted,
		"spaces behind separators":  r(",", ", "),
		"other case in the header":  r("id,name", "ID,Name"),
		"spaces in the header":      r("id,name", "id ,name "),
		"words in the header":       r("id,name,amount", "Id,Name,AMOUNT "),
		"thousands, others plain":   r("1012.5", `"1,012.5"`, ",3,", ",\"3\","),
		"a fence of Markdown":       "```csv\n" + plain,
		"a title":                   "Sales in March\n\n" + plain,
		"a title with all commas":   "Sales in March,,,,,\n,,,,,\n" + plain,
		"comments above the header": "# exported today\n# by Ann\n" + plain,
		"blank lines":               "\n\n" + r("\n2", "\n\n   \n2") + "\n\n",
		"rows of separators":        plain + ",,,,,\n,,,,,\n",
		"a separator at the end":    r("\n", ",\n"),
		"separators behind records": r(",x", ",x,,", "Z,\n", "Z,,,\n"),
		"names twice, unread":       r("note", "note,,,a,a", ",x", ",x,,,1,2", "Z,\n", "Z,,,,3,4\n"),
		"columns in another order":  "note,at,paid,amount,name,id\nx,2024-03-05T10:15:00Z,true,1012.5,Jörg,1\n,2024-03-05T10:15:00Z,false,3,Ann,2\n",
		"times of a database":       r("T10:15:00Z", " 10:15:00"),
		"seconds since 1970":        r("2024-03-05T10:15:00Z", "1709633700"),
		"NULL":                      r("Z,\n", "Z,NULL\n"),
		`\N`:                        r("Z,\n", "Z,\\N\n"),
		"True and False":            r("true", "TRUE", "false", "False"),
		"yes and no":                r("true", "yes", "false", "no"),
		"an exponent":               r("1012.5", "1.0125E+03"),
		"whole numbers of pandas":   r("\n1,", "\n1.0,", "\n2,", "\n2.0,"),
		"gzip":                      pack(t, framing.Gzip, plain),
		"gzip with zeros behind":    pack(t, framing.Gzip, plain) + strings.Repeat("\x00", 512),
		"zstd":                      pack(t, framing.Zstd, plain),
		"lz4":                       pack(t, framing.LZ4, plain),
		"snappy":                    pack(t, framing.Snappy, plain),
		"gzip of UTF-16":            pack(t, framing.Gzip, toUTF16(plain, true, false)),
	} {
		t.Run(name, func(t *testing.T) {
			for _, file := range []string{"in.csv", "IN.GZ"} {
				got := connectortest.VerifySource(t, CSV[sale](put(t, t.TempDir(), file, content)), want)
				if len(got.Rejects) > 0 {
					t.Errorf("%s: rejects %+v", file, got.Rejects)
				}
			}
		})
	}
}

func TestCSVMapsAsFound(t *testing.T) {
	want := []map[string]string{{"id": "1", "name": "Ann"}, {"id": "2", "name": `5" pipe`}}
	for name, content := range map[string]string{
		"inches":                 "id,name\n1,Ann\n2,5\" pipe\n",
		"semicolons":             "id;name\n1;Ann\n2;5\" pipe\n",
		"a title":                "All names\n\nid,name\n1,Ann\n2,5\" pipe\n",
		"a title of all columns": "All names,\nid,name\n1,Ann\n2,5\" pipe\n",
		"empty columns":          "id,name,,\n1,Ann,,\n2,5\" pipe,,\n",
	} {
		t.Run(name, func(t *testing.T) {
			if got := connectortest.VerifySource(t, CSV[map[string]string](put(t, t.TempDir(), "in.csv", content)), want); len(got.Rejects) > 0 {
				t.Errorf("rejects %+v", got.Rejects)
			}
		})
	}
}

// What cannot be read for certain is rejected, with what to do about it.
func TestCSVThatMayMeanTwoThings(t *testing.T) {
	const header = "id,name,amount,paid,at,note\n"
	for _, c := range []struct{ name, content, reason string }{
		{"a code page", header + "1,J\xf6rg,2.5,true,2024-03-05,\n", `Charset("windows-1252")`},
		{"thousands or a fraction", header + "1,Ann,\"1,234\",true,2024-03-05,\n", "set Decimal to choose"},
		{"day or month first", header + "1,Ann,2.5,true,03/05/2024,\n", "or set TimeLayout"},
		{"rounded by a spreadsheet", header + "1.23457E+12,Ann,2.5,true,2024-03-05,\n", "a spreadsheet has rounded it"},
		{"NULL in a number", header + "1,Ann,NULL,true,2024-03-05,\n", "make the field a pointer"},
		{"an error of a spreadsheet", header + "1,Ann,#DIV/0!,true,2024-03-05,\n", `cannot parse "#DIV/0!" as float64`},
	} {
		t.Run(c.name, func(t *testing.T) {
			got := connectortest.VerifySource(t, CSV[sale](put(t, t.TempDir(), "in.csv", c.content)), []sale{})
			if len(got.Rejects) != 1 || !strings.Contains(got.Rejects[0].Reason, c.reason) || got.Rejects[0].Line != 2 {
				t.Errorf("rejects %+v, want %q", got.Rejects, c.reason)
			}
		})
	}
	headless := put(t, t.TempDir(), "in.csv", "1,Ann,2.5,true,2024-03-05,\n")
	for _, err := range []error{CSV[sale](headless).Check(), CSV[map[string]string](headless).Check()} {
		if err == nil || !strings.Contains(err.Error(), "with Columns") {
			t.Errorf("a file without a header: %v", err)
		}
	}
	at := time.Date(2024, 5, 3, 0, 0, 0, 0, time.UTC)
	path := put(t, t.TempDir(), "in.csv", "1;J\xf6rg;1.234;true;03/05/2024;\n")
	connectortest.VerifySource(t, CSV[sale](path, Charset("windows-1252"), Decimal(','), TimeLayout("02/01/2006"),
		Columns("id", "name", "amount", "paid", "at", "note")), []sale{{1, "Jörg", 1234, true, at, nil}})
}

func TestForgottenQuotes(t *testing.T) {
	rows := func(from, to int) string {
		var b strings.Builder
		for i := from; i <= to; i++ {
			fmt.Fprintf(&b, "%d,Ann,x\n", i)
		}
		return b.String()
	}
	for name, content := range map[string]string{
		"closed by the next quoted cell": rows(1, 3) + "4,\"Ann,x\n" + rows(5, 60) + "61,\"Smith, Ann\",x\n" + rows(62, 100),
		"closed by inches":               rows(1, 3) + "4,\"Ann,x\n" + rows(5, 60) + "61,Ann,5\"\n" + rows(62, 100),
		"never closed":                   rows(1, 3) + "4,\"Ann,x\n" + rows(5, 100),
	} {
		t.Run(name, func(t *testing.T) {
			got := connectortest.VerifySource(t, CSV[map[string]string](put(t, t.TempDir(), "in.csv", "id,name,size\n"+content)), nil)
			if len(got.Records) != 99 || len(got.Rejects) != 1 || got.Rejects[0].Line != 5 {
				t.Errorf("%d records, rejects %+v", len(got.Records), got.Rejects)
			}
		})
	}
	note := strings.Repeat("a line, with a comma\n", 30) // is no record of three cells
	got := connectortest.VerifySource(t, CSV[map[string]string](put(t, t.TempDir(), "in.csv", "id,name,note\n1,Ann,\""+note+"\"\n")), nil)
	if len(got.Records) != 1 || got.Records[0].Value["note"] != note {
		t.Errorf("a long note is %+v, rejects %+v", got.Records, got.Rejects)
	}
}

func TestJSONAsFound(t *testing.T) {
	want := []order{{ID: 1, Item: "a ] } , b"}, {ID: 2, Item: "ü"}}
	const a, b = `{"id":1,"item":"a ] } , b"}`, `{"id":2,"item":"ü"}`
	for name, content := range map[string]string{
		"lines":                      a + "\n" + b + "\n",
		"an array":                   "[\n  " + a + ",\n  " + b + "\n]\n",
		"an array in one line":       "[" + a + "," + b + "]",
		"a mark and an array":        "\ufeff[" + a + "," + b + "]",
		"a comma too many":           "[\n" + a + ",\n" + b + ",\n]",
		"objects over several lines": "{\n \"id\": 1,\n \"item\": \"a ] } , b\"\n}\n{\n \"id\": 2,\n \"item\": \"ü\"\n}\n",
		"UTF-16":                     toUTF16(a+"\r\n"+b, true, false),
		"zstd":                       pack(t, framing.Zstd, a+"\n"+b),
	} {
		t.Run(name, func(t *testing.T) {
			path := put(t, t.TempDir(), "in.json", content)
			for _, size := range []int64{DefaultSplitSize, 10} {
				if got := connectortest.VerifySource(t, JSON[order](path, SplitSize(size)), want); len(got.Rejects) > 0 {
					t.Errorf("rejects %+v", got.Rejects)
				}
			}
		})
	}
	broken := put(t, t.TempDir(), "in.json", "[\n  "+a+",\n  {\"id\":3,\"item\":\"b},\n  "+b+"\n]\n")
	if got := connectortest.VerifySource(t, JSON[order](broken), want); len(got.Rejects) != 1 || got.Rejects[0].Line != 3 {
		t.Errorf("an array with a broken element: rejects %+v", got.Rejects)
	}
	lists := put(t, t.TempDir(), "in.json", "[1,2]\n[3]\n")
	connectortest.VerifySource(t, JSON[[]int](lists), [][]int{{1, 2}, {3}})
}

func TestArchives(t *testing.T) {
	var zipped, tarred bytes.Buffer
	z, tw := archive.NewWriter(&zipped), tar.NewWriter(&tarred)
	for _, name := range []string{"a.csv", "__MACOSX/._a.csv", "sub/b.csv"} {
		content := "id,name\n1," + name + "\n"
		w, err := z.Create(name)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := w.Write([]byte(content)); err != nil {
			t.Fatal(err)
		}
		if err := tw.WriteHeader(&tar.Header{Name: name, Size: int64(len(content)), Mode: 0o666, Typeflag: tar.TypeReg}); err != nil {
			t.Fatal(err)
		}
		if _, err := tw.Write([]byte(content)); err != nil {
			t.Fatal(err)
		}
	}
	if z.Close() != nil || tw.Close() != nil {
		t.Fatal("not closed")
	}
	want := []map[string]string{{"id": "1", "name": "a.csv"}, {"id": "1", "name": "sub/b.csv"}}
	for name, content := range map[string]string{"a.zip": zipped.String(), "a.tar": tarred.String(), "A.TGZ": pack(t, framing.Gzip, tarred.String()), "a.tar.zst": pack(t, framing.Zstd, tarred.String())} {
		path := put(t, t.TempDir(), name, content)
		if got := connectortest.VerifySource(t, CSV[map[string]string](path), want); len(got.Rejects) > 0 {
			t.Errorf("%s: rejects %+v", name, got.Rejects)
		}
	}
}

func TestFilesOfAnotherKind(t *testing.T) {
	for content, want := range map[string]string{
		"PAR1\x15\x04":            "a Parquet file",
		"Obj\x01\x04":             "an Avro file",
		"%PDF-1.7\n":              "a PDF",
		"7z\xbc\xaf\x27\x1c\x00":  "a 7z archive",
		"SQLite format 3\x00\x10": "an SQLite database",
	} {
		if err := Lines(put(t, t.TempDir(), "in.csv", content)).Check(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v", content, err)
		}
	}
}

func TestLinks(t *testing.T) {
	dir := t.TempDir()
	put(t, dir, "march.txt", "a\n")
	put(t, dir, "twin.txt", "a\n") // of its own, though it has the same in it
	for link, to := range map[string]string{"latest.txt": "march.txt", "a-link.txt": "march.txt", "broken.txt": "gone.txt"} {
		if err := os.Symlink(to, filepath.Join(dir, link)); err != nil {
			t.Skip(err)
		}
	}
	if err := os.Link(filepath.Join(dir, "march.txt"), filepath.Join(dir, "z.txt")); err != nil {
		t.Skip(err)
	}
	got := connectortest.VerifySource(t, Lines(dir), []string{"a", "a"})
	if want := filepath.Join(dir, "march.txt") + ":0-2"; got.Splits[0] != want {
		t.Errorf("splits %q, want %q first", got.Splits, want)
	}
	if err := Lines(filepath.Join(dir, "broken.txt")).Check(); err == nil || !strings.Contains(err.Error(), "is a link to gone.txt, which does not exist") {
		t.Errorf("a broken link: %v", err)
	}
}

func TestLinesThatAreNoUTF8(t *testing.T) {
	path := put(t, t.TempDir(), "in.txt", "a\nJ\xf6rg\nb\n")
	if got := connectortest.VerifySource(t, Lines(path), []string{"a", "b"}); len(got.Rejects) != 1 || !strings.Contains(got.Rejects[0].Reason, "Charset") {
		t.Errorf("rejects %+v", got.Rejects)
	}
	connectortest.VerifySource(t, Lines(path, Charset("binary")), []string{"a", "J\xf6rg", "b"})
	connectortest.VerifySource(t, Lines(path, Charset("ISO-8859-1")), []string{"a", "Jörg", "b"})
	if err := Lines(path, Charset("latin-99")).Check(); err == nil || !strings.Contains(err.Error(), "no charset is called") {
		t.Errorf("an unknown charset: %v", err)
	}
}

// States of the first release, whose splits had no print.
func TestStatesOfTheFirstRelease(t *testing.T) {
	path := put(t, t.TempDir(), "in.txt", "a\nb\nc\n")
	state := appendString([]byte{1}, path)
	state = append(state, 6, 6, 2, 2, 0) // size, end, position, line, within no line
	got, err := decodeSplit(state)
	want := splitState{path: path, size: 6, end: 6, Position: framing.Position{Pos: 2, Line: 2}, old: true}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Fatalf("%+v, %v, want %+v", got, err, want)
	}
	if lines := pollAll(t, Lines(path), []connectors.Split{{ID: path + ":0-6", State: state}}); !reflect.DeepEqual(lines, []string{"b", "c"}) {
		t.Errorf("read on from the second line: %q", lines)
	}
	// That release took this file for plain text, in two splits; now it is read once, from its start.
	wide := put(t, t.TempDir(), "in.txt", toUTF16("a\nb\n", true, false))
	first := append(appendString([]byte{1}, wide), 10, 5, 4, 1, 0)
	second := append(appendString([]byte{1}, wide), 10, 10, 4, 0, 1)
	if lines := pollAll(t, Lines(wide), []connectors.Split{{ID: "1", State: first}, {ID: "2", State: second}}); !reflect.DeepEqual(lines, []string{"a", "b"}) {
		t.Errorf("a file in UTF-16: %q", lines)
	}
	e := enumerator{path: path, options: options{watch: true, splitSize: 10}}
	if err := e.Restore(appendString([]byte{1, 0, 1}, path)); err != nil || e.taken[path].size != wasWhole {
		t.Errorf("%+v, %v", e.taken, err)
	}
}

// However long names and values are, what is said of them is not.
func TestShortMessages(t *testing.T) {
	names := strings.Repeat("a long name of a column,", 20_000)
	path := put(t, t.TempDir(), "in.csv", names+"x\n")
	err := CSV[sale](path).Check()
	if err == nil || len(err.Error()) > 2000 {
		t.Errorf("a wide header: %.300s (%d bytes)", err, len(err.Error()))
	}
	path = put(t, t.TempDir(), "in.jsonl", `{"id":`+strings.Repeat("7", 500_000)+"}\n{\"id\":1}\n")
	if got := connectortest.VerifySource(t, JSON[order](path), []order{{ID: 1}}); len(got.Rejects) != 1 || len(got.Rejects[0].Reason) > 2000 {
		t.Errorf("a long number: %d rejects", len(got.Rejects))
	}
}

// Trying again writes the same record again.
func TestRecordThatJSONCannotHold(t *testing.T) {
	w := newWriter(t, JSONSink[sale](t.TempDir()), writerContext(1))
	defer w.Close()
	err := w.Write(&sale{ID: 7, Amount: math.NaN()}, 0)
	if err == nil || !connectors.IsPermanent(err) || !strings.Contains(err.Error(), "field amount is NaN") || !strings.Contains(err.Error(), "ID:7") {
		t.Errorf("%v", err)
	}
}
