package cli

import (
	"strings"
	"testing"
)

// calledBy has this binary be called as name in a test.
func calledBy(t *testing.T, name string) {
	t.Helper()
	old := self
	t.Cleanup(func() { self = old })
	self = calledAs(name)
}

func TestHintsNameThisBinary(t *testing.T) {
	for _, c := range command(nil, nil).Commands() {
		if !commandNames.MatchString("see node "+c.Name()) && c.Name() != "help" {
			t.Errorf("node %s is not among commandNames", c.Name())
		}
	}
	calledBy(t, "my tools/weir")
	if got, want := hinted("node list lists them; the node of ./data"), "'my tools/weir' list lists them; the node of ./data"; got != want {
		t.Errorf("%q, expected %q", got, want)
	}
	if _, _, errOut := node(t, nil, "run", "nothing", "--local"); !strings.Contains(errOut, "'my tools/weir' jobs lists them") {
		t.Errorf("%s", errOut)
	}
}

// A command that names the binary already is left as it is.
func TestHintsOnce(t *testing.T) {
	for _, name := range []string{"bin/node", "./node", "/usr/bin/weir-node"} {
		calledBy(t, name)
		if got, want := hinted("go on with: "+commandLine("run", "x")+" (node list)"), "go on with: "+name+" run x ("+name+" list)"; got != want {
			t.Errorf("%q, expected %q", got, want)
		}
	}
}
