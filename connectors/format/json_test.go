package format

import (
	"encoding/json"
	"errors"
	"math/big"
	"reflect"
	"strings"
	"testing"
	"time"
)

type bid struct {
	Auction int64     `json:"auction"`
	Bidder  int64     `json:"bidder"`
	Price   float64   `json:"price"`
	Channel string    `json:"channel"`
	URL     string    `json:"url"`
	Time    time.Time `json:"dateTime"`
	Paid    bool      `json:"paid"`
	Items   int32     `json:"items"`
}

const aBid = `{"auction":1001,"bidder":2047,"price":12345.25,"channel":"channel-1234","url":"https://www.nexmark.com/abc/def/ghi/item.htm?query=1&channel_id=1234","dateTime":"2024-03-05T10:15:00.123Z","paid":true,"items":17,"extra":"xxxxxxxxxxxxxxxxxxxx"}`

// everything has a field of every kind that decoders treat by itself.
type everything struct {
	I8  int8
	U8  uint8
	I   int
	U64 uint64
	F32 float32
	F   float64 `json:"f,omitempty"`
	S   string
	PS  *string
	B   bool
	In  struct {
		A int
		P *struct{ X int }
	}
	P    *everything
	L    []int
	M    map[string]int
	Any  any
	Raw  json.RawMessage
	Num  json.Number
	Big  *big.Int
	Skip int `json:"-"`
}

func FuzzJSONStruct(f *testing.F) {
	for _, seed := range []string{
		`{"I8":-128,"U8":255,"I":7,"U64":18446744073709551615,"F32":1.5,"f":1e-7,"S":"a\u00fc\n\ud83d\ude00\"","PS":"x","B":true}`,
		`{"In":{"A":1,"P":{"X":2}},"In":{"P":{"x":3}},"P":{"P":{"P":{"P":{"P":{"I":1}}}}},"L":[1,2],"M":{"a":1},"Any":{"a":[null]},"Raw": {"a" : 1},"Num":12,"Big":123}`,
		`{"i8":300}`, `{"I":1.0}`, `{"I":"1"}`, `{"S":1}`, `{"In":[]}`, `{"In":{"A":true}}`, `{"L":["a"]}`, `{"PS":null,"P":null,"I":null,"Any":null,"Raw":null,"Big":null}`,
		`{"I":01}`, `{"I":1,}`, `{"I" 1}`, `{"x":tru}`, `{"x":"\x"}`, `{"x":[1,{"a":-}]}`, `{"I":1} x`, `{"\u0049":1}`, `{"F":-0.0,"F32":1e39}`, `[]`, `{}`, ` {"I":1} `, `{"S":"\ud800"}`, aBid,
		`{"f":9007199254740993,"F32":16777217,"f":123456789012345678901234567890.5}`, "\x00\x00\x00\x00\x01" + `{"I":1}`,
	} {
		f.Add(seed)
	}
	decode, err := JSON[everything]().Decoder()
	if err != nil {
		f.Fatal(err)
	}
	f.Fuzz(func(t *testing.T, text string) {
		var got, want everything
		ok, err := decode([]byte(text), &got)
		if payload, err := CutJSONHeader([]byte(text)); err == nil { // encoding/json knows no schema registry
			text = string(payload)
		}
		trimmed := strings.Trim(text, " \t\r\n")
		wantErr := json.Unmarshal([]byte(text), &want)
		if trimmed == "" || trimmed == "null" || strings.ToValidUTF8(text, "") != text {
			return
		}
		if errors.Is(err, errNoMember) && wantErr == nil && reflect.ValueOf(want).IsZero() {
			return
		}
		if (err == nil) != (wantErr == nil) || ok != (err == nil) {
			t.Fatalf("%s: %v %v, and encoding/json says %v", text, ok, err, wantErr)
		}
		if err == nil && !hasLongInteger([]byte(text)) && !reflect.DeepEqual(got, want) {
			t.Fatalf("%s: %+v, and encoding/json says %+v", text, got, want)
		}
	})
}

func TestJSONTimes(t *testing.T) {
	for _, text := range []string{"2024-03-05T10:15:00.123Z", "2024-03-05 10:15:00.123", "2024-03-05T11:15:00.123+0100"} {
		got, _, err := decode(t, JSON[bid](), strings.ReplaceAll(aBid, "2024-03-05T10:15:00.123Z", text))
		if err != nil || !got.Time.Equal(time.Date(2024, 3, 5, 10, 15, 0, 123e6, time.UTC)) || got.Items != 17 {
			t.Errorf("%s: %+v %v", text, got, err)
		}
	}
	for _, number := range []string{"1709633700.123", "1709633700123", "1709633700123000"} {
		got, _, err := decode(t, JSON[bid](), strings.ReplaceAll(aBid, `"2024-03-05T10:15:00.123Z"`, number))
		if err != nil || !got.Time.Equal(time.Date(2024, 3, 5, 10, 15, 0, 123e6, time.UTC)) || got.Items != 17 {
			t.Errorf("%s: %+v %v", number, got, err)
		}
	}
	if _, _, err := decode(t, JSON[bid](), `{"dateTime":17}`); err == nil || !strings.Contains(err.Error(), "field dateTime") {
		t.Errorf("a number that is no time: %v", err)
	}
	if _, _, err := decode(t, JSON[bid](), `{"dateTime":"05/03/2024"}`); err == nil || !strings.Contains(err.Error(), "field dateTime") {
		t.Errorf("a time that may mean two things: %v", err)
	}
}

func BenchmarkJSON(b *testing.B) {
	data := []byte(aBid)
	b.Run("format", func(b *testing.B) {
		decode, err := JSON[bid]().Decoder()
		if err != nil {
			b.Fatal(err)
		}
		b.ReportAllocs()
		for b.Loop() {
			var v bid
			if _, err := decode(data, &v); err != nil {
				b.Fatal(err)
			}
		}
	})
	b.Run("three fields", func(b *testing.B) {
		decode, err := JSON[struct {
			Auction, Bidder int64
			Price           float64
		}]().Decoder()
		if err != nil {
			b.Fatal(err)
		}
		b.ReportAllocs()
		for b.Loop() {
			var v struct {
				Auction, Bidder int64
				Price           float64
			}
			if _, err := decode(data, &v); err != nil {
				b.Fatal(err)
			}
		}
	})
	b.Run("encoding/json", func(b *testing.B) {
		b.ReportAllocs()
		for b.Loop() {
			var v bid
			if err := json.Unmarshal(data, &v); err != nil {
				b.Fatal(err)
			}
		}
	})
}

// TestJSONOfAnotherShape: a record within another object is no record whose fields are all empty.
func TestJSONOfAnotherShape(t *testing.T) {
	type order struct {
		ID     int     `json:"id"`
		Amount float64 `json:"amount"`
	}
	type embedded struct { // encoding/json reads it
		order
		Note string
	}
	for text, want := range map[string]string{
		`{"data":[{"id":1}]}`:        "(data)",
		`{"page":1,"orders":{}}`:     "(orders, page)",
		`{}`:                         "",
		`{"more":1,"ID":0}`:          "",
		`{"id":null,"data":[1,2]}`:   "",
		`{"amount":0,"next":"page"}`: "",
	} {
		var a order
		var b embedded
		decodeOrder, _ := JSON[order]().Decoder()
		decodeEmbedded, _ := JSON[embedded]().Decoder()
		_, err := decodeOrder([]byte(text), &a)
		_, err2 := decodeEmbedded([]byte(text), &b)
		for _, err := range []error{err, err2} {
			if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
				t.Errorf("%s: %v, want %q", text, err, want)
			}
		}
	}
}
