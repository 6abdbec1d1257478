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

// input describes the rows. The first round brings the value of each key, and later rows are scattered. If skewed,
// they take turns among all keys, a tenth of them, a hundredth and so on, which is close to Zipf's law.
type input struct {
	keys   int64
	skewed bool
}

// spans are the numbers of keys that the rows take turns among.
func (in input) spans() []int64 {
	if !in.skewed {
		return []int64{in.keys}
	}
	return []int64{in.keys, in.keys/10 | 1, in.keys/100 | 1, in.keys/1000 | 1, in.keys/10_000 | 1}
}

// script is the job. source has the options of a table with the numbers from 0 on.
func (in input) script(source string) string {
	spans, span := in.spans(), ""
	for i, keys := range spans {
		span += fmt.Sprintf(" WHEN %d THEN %d", i, keys)
	}
	key := fmt.Sprintf("CASE WHEN n < %d THEN n ELSE MOD(n / %d * %d, CASE MOD(n, %[2]d)%[4]s END) END", in.keys, len(spans), stride, span)
	var parts []string
	for i := range digests {
		parts = append(parts, fmt.Sprintf("SHA512(CONCAT('%d:', CAST(n AS STRING)))", i))
	}
	return fmt.Sprintf(`CREATE TABLE numbers (n BIGINT) WITH (%[5]s);
CREATE TABLE results (latest BIGINT, seen BIGINT, digest STRING) WITH ('connector' = 'print');
INSERT INTO results SELECT latest, seen, MD5(kept) FROM (
	SELECT MAX(n) AS latest, COUNT(*) AS seen, MAX(CASE WHEN n < %[1]d THEN CONCAT(%[2]s) END) AS kept
	FROM numbers GROUP BY %[3]s)
WHERE seen > 1 AND MOD(latest, %[4]d) = 0`, in.keys, strings.Join(parts, ", "), key, sampleEvery, source)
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
	input
	ordered     bool    // ForSt reorders the rows of different keys
	counts      []int64 // the updates of each key before row counted
	counted     int64
	due         map[int64]sample // by row: those before counted that have not come yet
	digests     map[int64]string // by key
	file        *os.File
	lines       *bufio.Reader
	partial     string
	rows        int64 // that the results so far stand for
	first, last int64 // the rows of the first and the latest result; 0 before the first
}

type sample struct{ key, seen int64 }

func follow(log string, in input, ordered bool) (*output, error) {
	f, err := os.Open(log)
	return &output{
		input: in, ordered: ordered, file: f, lines: bufio.NewReader(f),
		counts: make([]int64, in.keys), counted: in.keys, due: map[int64]sample{}, digests: map[int64]string{},
	}, err
}

// expected is what row n must find, or "" if it has come before.
func (o *output) expected(n int64) string {
	spans := o.spans()
	for turns := int64(len(spans)); o.counted <= n; o.counted++ {
		key := o.counted / turns * stride % spans[o.counted%turns]
		if o.counts[key]++; o.counted%sampleEvery == 0 && (!o.ordered || o.counted == n) {
			o.due[o.counted] = sample{key, 1 + o.counts[key]}
		}
	}
	s, ok := o.due[n]
	if delete(o.due, n); !ok {
		return ""
	}
	if o.digests[s.key] == "" {
		o.digests[s.key] = digestOf(s.key)
	}
	return fmt.Sprint(s.seen, " ", o.digests[s.key])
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
		switch want := o.expected(n); {
		case m[2]+" "+m[3] != want:
			return fmt.Errorf("row %d has found %s %s, and should have found %s", n, m[2], m[3], want)
		case o.last == 0:
			o.first = n
		case o.ordered && n != o.last+sampleEvery:
			return fmt.Errorf("the result of row %d follows that of row %d", n, o.last)
		}
		o.last, o.rows = max(o.last, n), o.rows+sampleEvery
	}
}
