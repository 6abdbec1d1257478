package scheduler

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"io"
)

// maxPlainPart is the size in bytes above which a source's part of a manifest is compressed. Earlier releases read only plain ones, and
// must be able to restore ordinary jobs during a rolling upgrade.
const maxPlainPart = 1 << 20

// gzipMagic begins a compressed part. No JSON does.
const gzipMagic = "\x1f\x8b"

// EncodeSourcePart returns JSON, which is compressed if it is large: the splits of one source repeat most of their text.
func EncodeSourcePart(part SourcePart) ([]byte, error) {
	plain, err := json.Marshal(part)
	if err != nil || len(plain) <= maxPlainPart {
		return plain, err
	}
	var packed bytes.Buffer
	w, err := gzip.NewWriterLevel(&packed, gzip.BestSpeed)
	if err != nil {
		return nil, err
	}
	_, err = w.Write(plain)
	err = errors.Join(err, w.Close())
	return packed.Bytes(), err
}

// DecodeSourcePart reads what EncodeSourcePart has written.
func DecodeSourcePart(b []byte, part *SourcePart) error {
	if bytes.HasPrefix(b, []byte(gzipMagic)) {
		r, err := gzip.NewReader(bytes.NewReader(b))
		if err != nil {
			return err
		}
		if b, err = io.ReadAll(r); err != nil {
			return err
		}
	}
	return json.Unmarshal(b, part)
}
