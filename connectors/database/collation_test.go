package database_test

import (
	"bytes"
	"compress/gzip"
	"database/sql"
	"encoding/binary"
	"errors"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/weirstream/weir/internal/collation"
	"github.com/weirstream/weir/internal/testing/servertest"
)

var (
	rewriteWeights = flag.Bool("collations.rewrite", false, "record the weights of the server")
	exhaustive     = flag.Bool("collations.exhaustive", false, "compare all planes of Unicode, and pairs of neighboring characters")
)

func scanEach(t *testing.T, db *sql.DB, query string, visit func(), targets ...any) {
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
	scanEach(t, db, "SELECT collation_name, IFNULL(character_set_name, '') FROM information_schema.collations", func() {
		if collation.OfMySQL(name) == "" {
			return
		}
		t.Run(name, func(t *testing.T) {
			c := serverCollation{t, db, name, charset}
			if collation.OfMySQL(name) == name && name != "utf8mb4_bin" {
				c.checkWeights()
			}
			if !*rewriteWeights {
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
	scanEach(c.T, c.db, "SELECT "+c.of("s")+" FROM d.t", func() { texts = append(texts, text) }, &text)
	key := collation.Find(collation.OfMySQL(c.name), "")
	slices.SortFunc(texts, func(a, b string) int { return strings.Compare(key(a), key(b)) })
	for i := range texts[1:] {
		a, b := c.of(fmt.Sprintf("_utf8mb4 x'%x'", texts[i])), c.of(fmt.Sprintf("_utf8mb4 x'%x'", texts[i+1]))
		comparisons = append(comparisons, "1 + STRCMP("+a+", "+b+")")
	}
	scanEach(c.T, c.db, "SELECT CONCAT("+strings.Join(comparisons, ",")+")", func() {}, &text)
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
	if *rewriteWeights || *exhaustive {
		planes = 17
	}
	all := make([][]rune, planes<<16)
	var code rune
	var raw []byte
	query := fmt.Sprintf("SELECT v, %s FROM (SELECT a.n << 16 | b.n << 8 | c.n AS v FROM d.n a, d.n b, d.n c WHERE a.n < %d) v",
		c.weightsOf("v"), planes)
	scanEach(c.T, c.db, query, func() {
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
	if *rewriteWeights {
		c.record(all)
		return
	}
	runs := weightRuns(all)
	if !bytes.HasPrefix(c.recorded(), slices.Concat(runs[:len(runs)-1]...)) { // the last run may continue in the next plane
		c.Error("the server has other weights than " + c.file())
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
	scanEach(c.T, c.db, query, func() { c.Errorf("%U and %U contract", x, y) }, &x, &y)
}

// weightRuns encodes the weights of consecutive characters as package collation reads them.
func weightRuns(all [][]rune) (runs [][]byte) {
	for len(all) > 0 {
		length, step := 0, rune(0)
		for try := range rune(1 + min(1, len(all[0]))) {
			n := 0
			for want := slices.Clone(all[0]); n < len(all) && slices.Equal(want, all[n]); n++ {
				if try > 0 {
					want[len(want)-1]++
				}
			}
			if n > length {
				length, step = n, try
			}
		}
		var run []byte
		for _, n := range append([]rune{rune(length), step, rune(len(all[0]))}, all[0]...) {
			run = binary.AppendUvarint(run, uint64(n))
		}
		runs, all = append(runs, run), all[length:]
	}
	return runs
}

func (c serverCollation) file() string { return "../../internal/collation/weights/" + c.name + ".gz" }

func (c serverCollation) recorded() []byte {
	data, err := os.ReadFile(c.file())
	var plain io.Reader
	if err == nil {
		plain, err = gzip.NewReader(bytes.NewReader(data))
	}
	if err == nil {
		data, err = io.ReadAll(plain)
	}
	if err != nil {
		c.Fatal(err)
	}
	return data
}

func (c serverCollation) record(all [][]rune) {
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, err := w.Write(slices.Concat(weightRuns(all)...))
	if err := errors.Join(err, w.Close(), os.WriteFile(c.file(), packed.Bytes(), 0o600)); err != nil {
		c.Fatal(err)
	}
}
