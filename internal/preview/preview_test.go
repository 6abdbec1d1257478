package preview

import (
	"math"
	"strings"
	"testing"
	"time"
)

type broken struct{ N int }

func (broken) MarshalText() ([]byte, error) { panic("broken") }

func TestJSON(t *testing.T) {
	type login struct {
		User     string `json:"user,omitempty"`
		Password string `json:"-"`
		tries    int
	}
	for want, v := range map[string]any{
		`{"user":"a\"\u000a","Password":"(hidden)","tries":2}`: &login{"a\"\n", "secret", 2},
		`[1.5,"NaN",null,"text",true]`:                         []any{1.5, math.NaN(), nil, []byte("text"), true},
		`{"1":"a","2":"b"}`:                                    map[int]string{2: "b", 1: "a"},
		`"1970-01-01T00:00:01Z"`:                               time.Unix(1, 0).UTC(),
		`{"N":1}`:                                              broken{1},
		"[" + strings.Repeat("0,", 29) + "0…":                  make([]int, 1e6),
	} {
		if got := JSON(v, 60); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	var cycle any
	cycle = &cycle
	if got := JSON(cycle, 60); got != "null" {
		t.Errorf("a cycle is %s", got)
	}
}

func TestHasWord(t *testing.T) {
	for text, want := range map[string]bool{`{"n":42}`: true, `{"t":1421,"n":"a 42"}`: true, `{"t":1421}`: false, `"ä42"`: false, "42": true, "": false} {
		if HasWord(text, "42") != want {
			t.Errorf("42 in %s: want %t", text, want)
		}
	}
}

func TestCondition(t *testing.T) {
	const record = `{"Bid":{"Price":120,"ID":9007199254740993},"city":"Rock and Roll","gone":null}`
	for text, want := range map[string]bool{
		"": true, "bid.price > 99": true, "bid.price>=120": true, "bid.price<120": false, "bid.price = 120.0": true, "bid.id = 9007199254740992": false,
		"city = 'Rock and Roll' AND bid.price != 1": true, "city ~ Roll and bid.price = 1": false, "town != x": false, "gone > 1": false, "~ Rock": true,
	} {
		if c, err := ParseCondition(text); err != nil || c.Match(record) != want {
			t.Errorf("%q: want %t; %v", text, want, err)
		}
	}
	for _, text := range []string{"price", "a =", "a >=", "a = b c", "a = 1 and ", "a = 1 or b = 2", "a = 'b"} {
		if _, err := ParseCondition(text); err == nil {
			t.Errorf("%q is taken", text)
		}
	}
}
