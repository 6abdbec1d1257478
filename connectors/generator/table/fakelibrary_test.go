package table

import (
	"maps"
	"math/big"
	"slices"
	"strings"
	"testing"
	"time"
)

func generate(t *testing.T, expression string, seed uint64) string {
	t.Helper()
	f, err := fakeCall(expression)
	if err != nil {
		t.Fatal(err)
	}
	return f(&random{state: seed}, time.Unix(0, 0))
}

func TestLibraryDataAreRepeatable(t *testing.T) {
	for _, name := range slices.AppendSeq(slices.Collect(maps.Keys(fromLibrary)), maps.Keys(computed)) {
		if !datafakerNames()[name] || fakers[name] != nil {
			t.Errorf("%s is not Datafaker's, or is defined twice", name)
		}
		distinct := map[string]bool{}
		for seed := range uint64(30) {
			v := generate(t, name, seed)
			if again := generate(t, name, seed); v == "" || v != again {
				t.Fatalf("%s with seed %d: %q, then %q", name, seed, v, again)
			}
			distinct[v] = true
		}
		if len(distinct) < 2 {
			t.Errorf("%s is always %v", name, distinct)
		}
	}
}

func TestIBANHasValidCheckDigits(t *testing.T) {
	for seed := range uint64(100) {
		v := generate(t, "Finance.iban", seed)
		n, ok := new(big.Int).SetString(v[4:]+"1314"+v[2:4], 10)
		if !ok || len(v) != 22 || v[:2] != "DE" || n.Mod(n, big.NewInt(97)).Int64() != 1 {
			t.Fatal(v)
		}
	}
}

func TestCardNumberPassesLuhn(t *testing.T) {
	doubled := [10]int{0, 2, 4, 6, 8, 1, 3, 5, 7, 9}
	for seed := range uint64(100) {
		v, sum := generate(t, "Business.creditCardNumber", seed), 0
		for i := 0; i+1 < len(v); i += 2 {
			sum += doubled[v[i]-'0'] + int(v[i+1]-'0')
		}
		if len(v) != 16 || sum%10 != 0 {
			t.Fatal(v)
		}
	}
}

func TestUnknownExpressions(t *testing.T) {
	for expression, want := range map[string]string{
		"#{Name.fulName}": "did you mean #{name.fullname}?", "#{Addresz.city}": "did you mean #{address.city}?",
		"#{Unheard.ofAtAll}": "is not a known expression", "#{}": "is not a known expression",
		"#{harry_potter.spells}": "", "#{superhero.name}": "", "#{GameOfThrones.character}": "",
	} {
		if _, err := parseFake(expression); (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", expression, err, want)
		}
	}
}
