package hadooprpc

import (
	"bytes"
	"reflect"
	"slices"
	"testing"
)

func TestTokenFile(t *testing.T) {
	want := []Token{{bytes.Repeat([]byte{7}, 300), bytes.Repeat([]byte{1}, 128), "KIND", "a:1"}, {[]byte{1}, []byte{2}, "OTHER", ""}}
	file := EncodeTokens(want...)
	if got, err := DecodeTokens(file); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, %v", got, err)
	}
	for size := range len(file) - 1 {
		if _, err := DecodeTokens(file[:size]); err == nil {
			t.Errorf("the first %d bytes are accepted", size)
		}
	}
}

// A changed byte and a replayed message are refused.
func TestDigestLayer(t *testing.T) {
	for _, p := range []protection{integrity, privacy} {
		loop := func() *digestLayer { return &digestLayer{newDirection("key", "a", p), newDirection("key", "a", p)} }
		l := loop()
		token, _ := l.wrap([]byte("hello"))
		if bytes.Contains(token, []byte("hello")) != (p == integrity) {
			t.Errorf("protection %d: %q", p, token)
		}
		for i := range token {
			changed := bytes.Clone(token)
			changed[i] ^= 1
			if _, err := loop().unwrap(changed); err == nil {
				t.Errorf("protection %d: byte %d can be changed", p, i)
			}
		}
		if plain, err := l.unwrap(bytes.Clone(token)); err != nil || string(plain) != "hello" {
			t.Errorf("protection %d: %q, %v", p, plain, err)
		}
		if _, err := l.unwrap(token); err == nil {
			t.Errorf("protection %d: a message can be replayed", p)
		}
	}
}

func FuzzParsers(f *testing.F) {
	f.Add(EncodeTokens(Token{Kind: "KIND"}))
	f.Add(packet(nil, 0, Message{}.WithInt(1, -1).WithString(2, "text")))
	f.Fuzz(func(t *testing.T, b []byte) {
		if tokens, err := DecodeTokens(b); err == nil {
			if again, err := DecodeTokens(EncodeTokens(tokens...)); err != nil || len(again) != len(tokens) {
				t.Errorf("%d tokens became %d: %v", len(tokens), len(again), err)
			}
		}
		if m, err := readReply(bytes.NewReader(b), 0); err == nil && len(m.Get(2).Text(1)) > len(b) {
			t.Error("a field is longer than its packet")
		}
	})
}

func TestTunnelDropsTheOpeningInAnyPieces(t *testing.T) {
	const sent = "hrpc\x09\x00\x00" + "\x00\x00\x00\x07context" + "calls"
	for size := 1; size <= len(sent); size++ {
		var through tunnel
		var got []byte
		for piece := range slices.Chunk([]byte(sent), size) {
			got = append(got, through.afterOpening(piece)...)
		}
		if string(got) != "calls" {
			t.Errorf("in pieces of %d bytes: got %q", size, got)
		}
	}
}
