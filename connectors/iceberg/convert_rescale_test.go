package iceberg

import (
	"testing"

	"github.com/weirstream/weir/sql/types"
)

func TestExactRescale(t *testing.T) {
	convert := exactRescale(types.Type{Kind: types.Decimal, Precision: 12, Scale: 4}, types.Type{Kind: types.Decimal, Precision: 4, Scale: 2})
	for text, want := range map[string]string{"1.2300": "1.23", "-99.99": "-99.99", "1.2301": "", "100": "", "-0.0001": ""} {
		value, _, _ := types.ParseDecimal(text, 4, 12)
		if got, err := convert(value); (err != nil) != (want == "") || err == nil && got.(types.Int128).Text(2) != want {
			t.Errorf("%s: got %v and %v, want %q", text, got, err, want)
		}
	}
}
