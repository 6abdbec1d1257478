package capture

import "testing"

func TestFitValue(t *testing.T) {
	for _, c := range []struct{ value, declared, want string }{
		{"7.00", "int", "7"}, {"7.5", "int", ""}, {"5000000000", "integer", ""}, {"-1", "int unsigned", ""}, {"seven", "bigint", ""},
		{"7", "numeric(3,2)", "7.00"}, {"-0.5", "decimal(2,2)", "-0.50"}, {"17", "decimal(3,2)", ""}, {"1.234", "decimal(3,2)", ""},
		{"7", "numeric", "7"}, {"née", "varchar(3)", "née"}, {"1234", "varchar(3)", ""}, {"7", "text", "7"}, {"7", "date", ""},
	} {
		if got, fits := fitValue(c.value, c.declared, false); fits != (c.want != "") || fits && got != c.want {
			t.Errorf("%s as %s: got %q and %t, want %q", c.value, c.declared, got, fits, c.want)
		}
	}
}
