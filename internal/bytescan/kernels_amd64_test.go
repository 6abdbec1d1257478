//go:build !purego

package bytescan

import "testing"

func TestWithoutAVX512(t *testing.T) {
	if !wideVectors {
		return // the other tests have run without it
	}
	wideVectors = false
	defer func() { wideVectors = true }()
	TestRandomTexts(t)
	TestUTF8AtTheEdgesOfChunks(t)
}
