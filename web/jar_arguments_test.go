package web

import (
	"fmt"
	"slices"
	"testing"
	"unicode/utf8"
)

func ExampleSplitJarArguments() {
	fmt.Printf("%q\n", SplitJarArguments(` --query "it's #1"  --empty '' -v`))
	// Output: ["--query" "it's #1" "--empty" "" "-v"]
}

func FuzzJarArgumentsStayAsTheyAre(f *testing.F) {
	f.Add(`{"a": 'b'}`, "")
	f.Add("a,b\n", `\`)
	f.Fuzz(func(t *testing.T, a, b string) {
		want := []string{a, b}
		if got := SplitJarArguments(joinJarArguments(want)); utf8.ValidString(a) && utf8.ValidString(b) && !slices.Equal(got, want) {
			t.Fatalf("%q became %q", want, got)
		}
	})
}
