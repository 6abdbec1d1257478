package postgres

import (
	"crypto/md5"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"strings"
	"unicode/utf8"

	"github.com/weirstream/weir/sql/types"
)

// This file has the functions of bytea, whose values are stored as strings.

var digests = map[string]func() hash.Hash{
	"md5": md5.New, "sha1": sha1.New, "sha224": sha256.New224, "sha256": sha256.New, "sha384": sha512.New384, "sha512": sha512.New,
}

// base64Line is the number of characters after which encode writes a line break.
const base64Line = 76

func defineBytes() {
	functions.define("length bytea: int,octet_length bytea: int", func(a arguments) (types.Value, error) { return int64(len(a.text(0))), nil })
	functions.define("md5 bytea: text", func(a arguments) (types.Value, error) { return fmt.Sprintf("%x", md5.Sum([]byte(a.text(0)))), nil })
	for _, name := range []string{"sha224", "sha256", "sha384", "sha512"} {
		functions.define(name+" bytea: bytea", func(a arguments) (types.Value, error) { return digest(a.text(0), name) })
	}
	functions.define("digest text text: bytea,digest bytea text: bytea", func(a arguments) (types.Value, error) {
		return digest(a.text(0), strings.ToLower(a.text(1)))
	})
	functions.define("encode bytea text: text", encode)
	functions.define("decode text text: bytea", decode)
	functions.define("convert_to text text: bytea,convert_from bytea text: text", func(a arguments) (types.Value, error) {
		if !strings.EqualFold(strings.ReplaceAll(a.text(1), "-", ""), "UTF8") {
			return nil, fmt.Errorf("the encoding %.20q is not supported: only UTF8 is", a.text(1))
		} else if !utf8.ValidString(a.text(0)) || strings.Contains(a.text(0), "\x00") {
			return nil, errors.New(`invalid byte sequence for encoding "UTF8"`)
		}
		return a.text(0), nil
	})
}

func digest(s, algorithm string) (types.Value, error) {
	if digests[algorithm] == nil {
		return nil, fmt.Errorf("the digest %.20q is not supported", algorithm)
	}
	h := digests[algorithm]()
	h.Write([]byte(s)) // a hash returns no error
	return string(h.Sum(nil)), nil
}

func encode(a arguments) (types.Value, error) {
	raw := []byte(a.text(0))
	if 2*len(raw) > maxText {
		return nil, errLongText
	}
	switch strings.ToLower(a.text(1)) {
	case "hex":
		return hex.EncodeToString(raw), nil
	case "base64":
		var out strings.Builder
		for size := base64Line / 4 * 3; len(raw) >= size; raw = raw[size:] {
			out.WriteString(base64.StdEncoding.EncodeToString(raw[:size]) + "\n")
		}
		return out.String() + base64.StdEncoding.EncodeToString(raw), nil
	}
	return nil, unknownEncoding(a.text(1))
}

func decode(a arguments) (types.Value, error) {
	var raw []byte
	var err error
	switch strings.ToLower(a.text(1)) {
	case "hex":
		raw, err = hex.DecodeString(a.text(0))
	case "base64":
		raw, err = base64.StdEncoding.DecodeString(a.text(0))
	default:
		return nil, unknownEncoding(a.text(1))
	}
	if err != nil {
		return nil, fmt.Errorf("cannot decode %.60q as %s: %w", a.text(0), a.text(1), err)
	}
	return string(raw), nil
}

func unknownEncoding(name string) error {
	return fmt.Errorf("the encoding %.20q is not supported: only hex and base64 are", name)
}
