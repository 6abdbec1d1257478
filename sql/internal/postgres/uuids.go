package postgres

import (
	"crypto/md5"
	"crypto/sha1"
	"encoding/hex"
	"fmt"
	"hash"
	"strings"

	"github.com/weirstream/weir/internal/pgtext"
	"github.com/weirstream/weir/sql/types"
)

// uuidFunctions are the deterministic functions of the extension uuid-ossp. Defines omits them, like those of other extensions.
var uuidFunctions = overloads{}

func defineUUIDs() {
	for name, id := range map[string]string{
		"uuid_nil":     "00000000-0000-0000-0000-000000000000",
		"uuid_ns_dns":  "6ba7b810-9dad-11d1-80b4-00c04fd430c8",
		"uuid_ns_url":  "6ba7b811-9dad-11d1-80b4-00c04fd430c8",
		"uuid_ns_oid":  "6ba7b812-9dad-11d1-80b4-00c04fd430c8",
		"uuid_ns_x500": "6ba7b814-9dad-11d1-80b4-00c04fd430c8",
	} {
		uuidFunctions.define(name+": text", func(arguments) (types.Value, error) { return id, nil })
	}
	uuidFunctions.define("uuid_generate_v3 text text: text", func(a arguments) (types.Value, error) { return namedUUID(a, 3, md5.New()) })
	uuidFunctions.define("uuid_generate_v5 text text: text", func(a arguments) (types.Value, error) { return namedUUID(a, 5, sha1.New()) })
}

// namedUUID hashes a namespace and a name, as RFC 4122 describes.
func namedUUID(a arguments, version byte, h hash.Hash) (types.Value, error) {
	namespace, err := hex.DecodeString(strings.ReplaceAll(pgtext.UUID(a.text(0)), "-", ""))
	if err != nil || len(namespace) == 0 {
		return nil, fmt.Errorf("invalid input syntax for type uuid: %.60q", a.text(0))
	}
	h.Write(append(namespace, a.text(1)...))
	id := h.Sum(nil)[:16]
	id[6], id[8] = id[6]&0x0f|version<<4, id[8]&0x3f|0x80
	return pgtext.UUID(hex.EncodeToString(id)), nil
}
