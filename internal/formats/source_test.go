package formats

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/fstest"
)

const root = "../.."

var (
	// versionedName matches the start of strings such as "WEIRSNP4", "pipeline.resync/1" and "group2:".
	versionedName = regexp.MustCompile(`^[ ,:;]?(WEIR[A-Z]+\d+|[a-z/]+\.[A-Za-z]+/\d+|[a-z][a-z-]*[1-9])($|[:(,\n])`)
	// versionConstant matches the names of integer constants that number a format.
	versionConstant = regexp.MustCompile(`(?i)(format|version)$`)
	// storesNothing matches the folders of tests, tools and build output.
	storesNothing = regexp.MustCompile(`^(\.\w+|bench|bin|chaos|deploy|dist|examples|kubernetes|out|tmp|tools|web/ui)$|` +
		`^internal/(formats|lint|testing)$|test(data|server)?$`)
)

// notStored has what looks like a stored format, by the reason why it is none.
var notStored = map[string]string{
	"it is only sent between processes": `weirctl1 weir-cookie-1 weir-proof-1 multijoin1 packets1
		cluster.metaFormat cluster/consensus.helloVersion cluster/consensus.mirrorFormat`,
	"others define it": `bzip2 lz4 md5 sha1 proto3 deletion-vector-v1 h2 rc4 oauth2 sigv4 s3 us-east-1 v1 r2 python3
		elasticsearch-6 elasticsearch-7 elasticsearch-8 opensearch-2 connectors/iceberg.positionsVersion connectors/iceberg.vectorsVersion`,
	"it is a type or a character set": "int1 int2 int3 int4 int8 uint8 float4 float8 inet4 inet6 macaddr8 big5 latin1 ucs2 utf-8 utf8",
	"it is a name in SQL":             "atan2 column1",
	"it is a length":                  "sql/exec/rowdata.maxFormat",
	"readers ignore other versions":   "sql/internal/joinedit.OriginsVersion",
}

// versionsIn returns the versioned names and the version constants of the product, each with a file that has it.
func versionsIn(t *testing.T, files fs.FS) map[string]string {
	found := map[string]string{}
	err := fs.WalkDir(files, ".", func(file string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && storesNothing.MatchString(file):
			return fs.SkipDir
		case !strings.HasSuffix(file, ".go") || strings.HasSuffix(file, "_test.go"):
			return nil
		}
		source, err := fs.ReadFile(files, file)
		if err != nil {
			return err
		}
		parsed, err := parser.ParseFile(token.NewFileSet(), file, source, parser.SkipObjectResolution)
		for node := range ast.Preorder(parsed) {
			for _, name := range versionsOf(path.Dir(file), node) {
				found[name] = file
			}
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return found
}

func versionsOf(dir string, node ast.Node) (names []string) {
	switch n := node.(type) {
	case *ast.BasicLit:
		text, _ := strconv.Unquote(n.Value) // a number gives no text
		if match := versionedName.FindStringSubmatch(text); match != nil {
			return match[1:2]
		}
	case *ast.ValueSpec:
		for i, value := range n.Values {
			if number, ok := value.(*ast.BasicLit); ok && number.Kind == token.INT && versionConstant.MatchString(n.Names[i].Name) {
				names = append(names, dir+"."+n.Names[i].Name+"="+number.Value)
			}
		}
	}
	return names
}

func TestListEqualsSource(t *testing.T) {
	found, known := versionsIn(t, os.DirFS(root)), map[string]bool{}
	for _, f := range allFormats() {
		for name := range strings.FieldsSeq(f.Names + " " + f.Constants) {
			known[name] = true
			if found[name] == "" {
				t.Errorf("the source no longer has %s; if that format is still read, keep its entry with a Version and a Marker", name)
			}
		}
	}
	for _, names := range notStored {
		for name := range strings.FieldsSeq(names) {
			known[name] = true
		}
	}
	for _, name := range slices.Sorted(maps.Keys(found)) {
		if constant, _, _ := strings.Cut(name, "="); !known[name] && !known[constant] {
			t.Errorf("%s: %s looks like a stored format: add it to list.go with a fixture, or else to notStored", found[name], name)
		}
	}
}

func TestNewVersionsAreNoticed(t *testing.T) {
	const source = "package x\nconst limit, FormatVersion = 5, 8\n" +
		`var names = []string{"WEIRSNP5", "sink.rows/2\n", "group3:" + key, "list2(", "int64", "step 1"}`
	found := versionsIn(t, fstest.MapFS{"x/x.go": {Data: []byte(source)}})
	got := strings.Join(slices.Sorted(maps.Keys(found)), " ")
	if want := "WEIRSNP5 group3 list2 sink.rows/2 x.FormatVersion=8"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
