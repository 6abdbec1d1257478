package collation

import (
	"bytes"
	"compress/gzip"
	"database/sql"
	"encoding/binary"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"

	_ "github.com/weirstream/weir/connectors/database" // it links the driver
	"github.com/weirstream/weir/internal/testing/servertest"
)

var (
	rewrite    = flag.Bool("rewrite", false, "record the weights of the server")
	exhaustive = flag.Bool("exhaustive", false, "compare all planes of Unicode, and pairs of neighboring characters")
)

func TestKeysAreStable(t *testing.T) {
	for name, want := range map[string]string{"utf8mb4_general_ci": "B!\x03F!\x02", LowerASCII: "a É ", LowerUnicode: "a é "} {
		if got := Find(name, "")("A É "); got != want {
			t.Errorf("%s: %q", name, got)
		}
	}
}

func TestOfLower(t *testing.T) {
	if name, _ := OfLower(strings.ToLowerSpecial(unicode.TurkishCase, Capitals())); name != "" {
		t.Errorf("Turkish is %s", name)
	}
	if name, uncased := OfLower(strings.ReplaceAll(strings.ToLower(Capitals()), "ж", "Ж")); name != LowerUnicode || uncased != "Ж" {
		t.Errorf("got %s without %s", name, uncased)
	}
}

func eachRow(t *testing.T, db *sql.DB, query string, visit func(), targets ...any) {
	t.Helper()
	rows, err := db.QueryContext(t.Context(), query)
	if err != nil {
		t.Fatal(err)
	}
	defer rows.Close()
	for rows.Next() {
		if err := rows.Scan(targets...); err != nil {
			t.Fatal(err)
		}
		visit()
	}
	if rows.Err() != nil {
		t.Fatal(rows.Err())
	}
}

func TestCollationsOfTheServer(t *testing.T) {
	db := servertest.MariaDB(t).DB
	var numbers, texts []string
	for i := range 256 {
		numbers = append(numbers, fmt.Sprintf("(%d)", i))
	}
	random, letters := rand.New(rand.NewPCG(1, 2)), []rune("aAäÄåeésSßlL·æ   \t\x00\u00a0\u00ad\u0301\u0306ийИıİ-_1€เก가\u1100\u1161中😀🍣")
	for range 4000 {
		text := make([]rune, random.IntN(5))
		for i := range text {
			text[i] = letters[random.IntN(len(letters))]
		}
		texts = append(texts, fmt.Sprintf("(x'%x')", string(text)))
	}
	_, err := db.ExecContext(t.Context(), "CREATE DATABASE d CHARSET utf8mb4; CREATE TABLE d.n (n int); CREATE TABLE d.t (s varchar(9));"+
		"INSERT INTO d.n VALUES "+strings.Join(numbers, ",")+"; INSERT INTO d.t VALUES "+strings.Join(texts, ","))
	if err != nil {
		t.Fatal(err)
	}
	var name, charset string
	eachRow(t, db, "SELECT collation_name, IFNULL(character_set_name, '') FROM information_schema.collations", func() {
		if OfMySQL(name) == "" {
			return
		}
		t.Run(name, func(t *testing.T) {
			c := serverCollation{t, db, name, charset}
			if OfMySQL(name) == name && name != "utf8mb4_bin" {
				c.checkWeights()
			}
			if !*rewrite {
				c.checkOrder()
			}
		})
	}, &name, &charset)
}

type serverCollation struct {
	*testing.T
	db            *sql.DB
	name, charset string
}

func (c serverCollation) of(x string) string {
	return fmt.Sprintf("CONVERT(%s USING %s) COLLATE %s", x, c.charset, c.name)
}

// checkOrder sorts strings by their keys, and lets the server compare the neighbors.
func (c serverCollation) checkOrder() {
	var text string
	var texts, comparisons []string
	eachRow(c.T, c.db, "SELECT "+c.of("s")+" FROM d.t", func() { texts = append(texts, text) }, &text)
	key := Find(OfMySQL(c.name), "")
	slices.SortFunc(texts, func(a, b string) int { return strings.Compare(key(a), key(b)) })
	for i := range texts[1:] {
		a, b := c.of(fmt.Sprintf("_utf8mb4 x'%x'", texts[i])), c.of(fmt.Sprintf("_utf8mb4 x'%x'", texts[i+1]))
		comparisons = append(comparisons, "1 + STRCMP("+a+", "+b+")")
	}
	eachRow(c.T, c.db, "SELECT CONCAT("+strings.Join(comparisons, ",")+")", func() {}, &text)
	for i := range comparisons {
		if want := int(text[i]) - '1'; strings.Compare(key(texts[i]), key(texts[i+1])) != want {
			c.Fatalf("the server compares %+q with %+q as %d", texts[i], texts[i+1], want)
		}
	}
}

func (c serverCollation) weightsOf(code string) string {
	return "WEIGHT_STRING(" + c.of("CHAR("+code+" USING utf32)") + ")"
}

func (c serverCollation) checkWeights() {
	planes := 1
	if *rewrite || *exhaustive {
		planes = 17
	}
	all := make([][]rune, planes<<16)
	var code rune
	var raw []byte
	query := fmt.Sprintf("SELECT v, %s FROM (SELECT a.n << 16 | b.n << 8 | c.n AS v FROM d.n a, d.n b, d.n c WHERE a.n < %d) v",
		c.weightsOf("v"), planes)
	eachRow(c.T, c.db, query, func() {
		switch {
		case !utf8.ValidRune(code):
		case c.charset != "latin1":
			for pair := range slices.Chunk(raw, 2) {
				all[code] = append(all[code], rune(binary.BigEndian.Uint16(pair)))
			}
		case raw[0] == '?' && code != '?': // latin1 lacks it, so it equals no value
			all[code] = []rune{256 + code}
		default:
			all[code] = []rune{rune(raw[0])}
		}
	}, &code, &raw)
	if *rewrite {
		c.record(all)
		return
	}
	w := loadWeights(c.name)
	for code, want := range all {
		if got := w.appendOf(nil, rune(code)); !slices.Equal(got, want) {
			c.Fatalf("%U has the weights %x, and at the server %x", code, got, want)
		}
	}
	if *exhaustive && c.charset != "latin1" {
		c.checkPairs()
	}
}

// checkPairs looks for contractions within the blocks of the alphabetic scripts.
func (c serverCollation) checkPairs() {
	var x, y rune
	both := c.of("CONCAT(CHAR(x USING utf32), CHAR(y USING utf32))")
	query := fmt.Sprintf(`SELECT x, y FROM (SELECT a.n << 7 | b.n AS x, a.n << 7 | c.n AS y FROM d.n a, d.n b, d.n c
		WHERE a.n < 56 AND b.n < 128 AND c.n < 128) v WHERE WEIGHT_STRING(%s) <> CONCAT(%s, %s) LIMIT 3`,
		both, c.weightsOf("x"), c.weightsOf("y"))
	eachRow(c.T, c.db, query, func() { c.Errorf("%U and %U contract", x, y) }, &x, &y)
}

func (c serverCollation) record(all [][]rune) {
	var data []byte
	for len(all) > 0 {
		length, step := 0, rune(0)
		for try := range rune(1 + min(1, len(all[0]))) {
			w, n := weights{{step: try, weights: all[0]}}, 1
			for n < len(all) && slices.Equal(w.appendOf(nil, rune(n)), all[n]) {
				n++
			}
			if n > length {
				length, step = n, try
			}
		}
		for _, n := range append([]rune{rune(length), step, rune(len(all[0]))}, all[0]...) {
			data = binary.AppendUvarint(data, uint64(n))
		}
		all = all[length:]
	}
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, err := w.Write(data)
	if err := errors.Join(err, w.Close(), os.WriteFile("weights/"+c.name+".gz", packed.Bytes(), 0o600)); err != nil {
		c.Fatal(err)
	}
}
