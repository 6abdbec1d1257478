package iceberg

import (
	"encoding/binary"
	"hash/crc32"
	"path/filepath"
	"strings"
	"testing"
)

func vectorOf(bitmap string) []byte {
	body := []byte(vectorMagic + bitmap)
	return binary.BigEndian.AppendUint32(append(binary.BigEndian.AppendUint32(nil, uint32(len(body))), body...), crc32.ChecksumIEEE(body))
}

// oneRow is a bitmap with the position 1<<32 + 7.
const oneRow = "\x01\x00\x00\x00\x00\x00\x00\x00" + "\x01\x00\x00\x00" + "\x3a\x30\x00\x00\x01\x00\x00\x00" + "\x00\x00\x00\x00" +
	"\x10\x00\x00\x00" + "\x07\x00"

func TestDamagedVector(t *testing.T) {
	var got int64
	if n, err := decodeVector(vectorOf(oneRow), func(row int64) { got = row }); n != 1 || got != 1<<32+7 || err != nil {
		t.Errorf("%d rows, the last %d; %v", n, got, err)
	}
	for i := range vectorOf(oneRow) {
		flipped := vectorOf(oneRow)
		flipped[i] ^= 1
		for _, data := range [][]byte{flipped, vectorOf(oneRow)[:i], vectorOf(oneRow[:min(i, len(oneRow)-1)])} {
			if _, err := decodeVector(data, func(int64) {}); err == nil {
				t.Errorf("%x is accepted", data)
			}
		}
	}
}

func TestUnusedAccess(t *testing.T) {
	for key, want := range map[string]string{
		"gcs.oauth2.token": "Google Cloud Storage", "adls.sas-token.a.dfs.core.windows.net": "Azure",
		"s3.remote-signing-enabled": "remote signing",
	} {
		_, err := storageOf(map[string]string{key: "true"}).read(filepath.Join(t.TempDir(), "absent"))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", key, err)
		}
	}
}
