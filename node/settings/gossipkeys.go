package settings

import (
	"encoding/base64"
	"fmt"
	"strings"
)

// Limits of a file of gossip keys.
const (
	maxKeysFile   = 64 << 10 // bytes
	maxGossipKeys = 8        // as many as membership takes
)

// GossipKeys reads the keys in weir.gossip.keys.file, or returns none if that is not set. The first key encrypts.
// Errors never include the file's content.
func (s *Settings) GossipKeys() ([][]byte, error) {
	if s.GossipKeysFile == "" {
		return nil, nil
	}
	data, err := readSecret(s.GossipKeysFile, maxKeysFile)
	if err != nil {
		return nil, fmt.Errorf("weir.gossip.keys.file %s (%s): %w", s.GossipKeysFile, s.source("weir.gossip.keys.file"), err)
	}
	var keys [][]byte
	line := 0
	for text := range strings.Lines(string(data)) {
		line++
		text = strings.TrimSpace(text)
		if text == "" || strings.HasPrefix(text, "#") {
			continue
		}
		k, err := base64.StdEncoding.DecodeString(text)
		if err != nil || len(k) != 16 && len(k) != 24 && len(k) != 32 {
			return nil, fmt.Errorf("%s:%d: expected a key of 16, 24 or 32 bytes in base64; create one with openssl "+
				"rand -base64 32", s.GossipKeysFile, line)
		}
		keys = append(keys, k)
	}
	if len(keys) == 0 || len(keys) > maxGossipKeys {
		return nil, fmt.Errorf("%s has %d keys: expected 1 to %d, one per line; the first is "+
			"used to encrypt", s.GossipKeysFile, len(keys), maxGossipKeys)
	}
	return keys, nil
}
