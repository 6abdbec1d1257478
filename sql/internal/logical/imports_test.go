package logical_test

import (
	"go/build"
	"slices"
	"strings"
	"testing"
)

const module = "github.com/weirstream/weir/"

// The stages before package physical describe operators by their specs. Only package physical creates them.
func TestOnlyPhysicalImportsOperators(t *testing.T) {
	specs := []string{module + "sql/exec/opspec", module + "sql/exec/rowdata"}
	for _, dir := range []string{"bind", "contract", "logical", "rules", "syntax"} {
		p, err := build.ImportDir("../"+dir, 0)
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range p.Imports {
			if strings.HasPrefix(name, module+"sql/exec") && !slices.Contains(specs, name) {
				t.Errorf("%s imports %s: describe the operator by an Op of package logical", dir, name)
			}
		}
	}
}
