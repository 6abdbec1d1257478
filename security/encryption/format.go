package encryption

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"encoding/binary"
	"hash/crc32"
	"io"

	"github.com/tink-crypto/tink-go/v2/streamingaead/subtle/noncebased"
	"github.com/tink-crypto/tink-go/v2/subtle"

	"github.com/weirstream/weir/checkpoint"
)

// Sizes in bytes. They are part of the stored format.
//
//	header    the magic, the length of the key's id, the id padded with zeros, and a CRC-32 of all that
//	preamble  Tink's header: its length, a salt, and the prefix of the nonces
//	segments  each a ciphertext and a tag; the first is shorter by the preamble
//
// The checksum tells a changed id, which is damage, from the id of a key that is missing.
const (
	headerSize = 192
	maxID      = headerSize - len(checkpoint.EncryptedMagic) - 1 - crc32.Size

	keySize, prefixSize, nonceSize, tagSize = 32, 7, 12, 16

	preambleSize = 1 + keySize + prefixSize
	// segmentSize is the least that a read fetches and decrypts.
	segmentSize = 32 << 10
	plainSize   = segmentSize - tagSize
)

func headerOf(id string) []byte {
	h := make([]byte, headerSize-crc32.Size, headerSize+preambleSize)
	n := copy(h, checkpoint.EncryptedMagic)
	h[n] = byte(copy(h[n+1:], id))
	return binary.BigEndian.AppendUint32(h, crc32.ChecksumIEEE(h))
}

func parseHeader(h []byte) (id string, ok bool) {
	body, rest := h[:headerSize-crc32.Size], h[len(checkpoint.EncryptedMagic):]
	if crc32.ChecksumIEEE(body) != binary.BigEndian.Uint32(h[len(body):]) || int(rest[0]) > maxID {
		return "", false
	}
	return string(rest[1:][:rest[0]]), true
}

// segments encrypts the segments of one blob. It stands in for Tink's AESGCMHKDF, whose reader cannot seek, and whose package would
// add Protocol Buffers to lean binaries. A test checks that the two are interchangeable.
type segments struct {
	cipher.AEAD
	noncePrefix []byte
}

// newSegments derives the key of a blob from its header and its preamble, which head has.
func newSegments(key, head []byte) (s segments, err error) {
	salt := head[headerSize+1:][:keySize]
	own, err := subtle.ComputeHKDF("SHA256", key, salt, head[:headerSize], keySize)
	if err != nil {
		return s, err
	}
	block, err := aes.NewCipher(own)
	if err != nil {
		return s, err
	}
	s.noncePrefix = head[headerSize+1+keySize:]
	s.AEAD, err = cipher.NewGCM(block)
	return s, err
}

// EncryptSegment implements noncebased.SegmentEncrypter.
func (s segments) EncryptSegment(segment, nonce []byte) ([]byte, error) {
	return s.EncryptSegmentWithDst(nil, segment, nonce)
}

// EncryptSegmentWithDst lets Tink reuse a buffer.
func (s segments) EncryptSegmentWithDst(dst, segment, nonce []byte) ([]byte, error) {
	return s.Seal(dst, nonce, segment, nil), nil
}

// Encrypt implements checkpoint.Cipher.
func (k *Keys) Encrypt(to io.Writer) (io.WriteCloser, error) {
	current, err := k.current()
	if err != nil {
		return nil, err
	}
	head := append(headerOf(current.id), make([]byte, preambleSize)...)
	head[headerSize] = preambleSize
	_, _ = rand.Read(head[headerSize+1:]) // never fails
	s, err := newSegments(current.bytes, head)
	if err != nil {
		return nil, err
	}
	if _, err := to.Write(head); err != nil {
		return nil, err
	}
	return noncebased.NewWriter(noncebased.WriterParams{
		W: to, SegmentEncrypter: s, NonceSize: nonceSize, NoncePrefix: s.noncePrefix,
		PlaintextSegmentSize: plainSize, FirstCiphertextSegmentOffset: preambleSize,
	})
}

// EncryptedSize implements checkpoint.Cipher.
func (*Keys) EncryptedSize(size int64) int64 {
	count := (preambleSize + size + plainSize - 1) / plainSize
	return headerSize + preambleSize + size + count*tagSize
}
