package main

import (
	"bufio"
	"crypto/md5"
	"crypto/sha512"
	"fmt"
	"io"
	"os"
	"regexp"
	"strconv"
	"strings"
)

const (
	// valueBytes is the size of a key's value: so many digests in hexadecimal.
	digests    = 32
	valueBytes = digests * 2 * sha512.Size
	// stride is a prime, so that each round visits every key once.
	stride = 1_000_003
	// sampleEvery is for which rows the job prints its result.
	sampleEvery = 16
)

// script is the job. Row n has the key n*stride modulo keys, and the first round brings the values.
func script(keys int64) string {
	var parts []string
	for i := range digests {
		parts = append(parts, fmt.Sprintf("SHA512(CONCAT('%d:', CAST(n AS STRING)))", i))
	}
	return fmt.Sprintf(`CREATE TABLE numbers (n BIGINT) WITH ('connector' = 'datagen', 'rows-per-second' = '900000',
	'fields.n.kind' = 'sequence', 'fields.n.start' = '0', 'fields.n.end' = '100000000000');
CREATE TABLE results (latest BIGINT, seen BIGINT, digest STRING) WITH ('connector' = 'print');
INSERT INTO results SELECT latest, seen, MD5(kept) FROM (
	SELECT MAX(n) AS latest, COUNT(*) AS seen, MAX(CASE WHEN n < %[1]d THEN CONCAT(%[2]s) END) AS kept
	FROM numbers GROUP BY MOD(MOD(n, %[1]d) * CAST(%[3]d AS BIGINT), %[1]d))
WHERE seen > 1 AND MOD(latest, %[4]d) = 0`, keys, strings.Join(parts, ", "), stride, sampleEvery)
}

// digestOf is the MD5 of the value that row n brings.
func digestOf(n int64) string {
	h := md5.New()
	for i := range digests {
		fmt.Fprintf(h, "%x", sha512.Sum512(fmt.Appendf(nil, "%d:%d", i, n)))
	}
	return fmt.Sprintf("%x", h.Sum(nil))
}

var result = regexp.MustCompile(`\+[IU]\[(\d+), (\d+), (\w+)\]`)

// output follows what a worker prints, and checks it (I1).
type output struct {
	keys        int64
	file        *os.File
	lines       *bufio.Reader
	partial     string
	first, last int64 // the rows of the first and the latest result; 0 before the first
}

func follow(log string, keys int64) (*output, error) {
	f, err := os.Open(log)
	return &output{keys: keys, file: f, lines: bufio.NewReader(f)}, err
}

// read checks the results that have come since the last call.
func (o *output) read() error {
	for {
		line, err := o.lines.ReadString('\n')
		if o.partial += line; err == io.EOF {
			return nil
		} else if err != nil {
			return err
		}
		m := result.FindStringSubmatch(o.partial)
		if o.partial = ""; m == nil {
			continue
		}
		n, _ := strconv.ParseInt(m[1], 10, 64) // it has only digits
		switch want := fmt.Sprint(n/o.keys+1, " ", digestOf(n%o.keys)); {
		case m[2]+" "+m[3] != want:
			return fmt.Errorf("row %d has found %s %s, and should have found %s", n, m[2], m[3], want)
		case o.last == 0:
			o.first = n
		case n != o.last+sampleEvery:
			return fmt.Errorf("the result of row %d follows that of row %d", n, o.last)
		}
		o.last = n
	}
}
