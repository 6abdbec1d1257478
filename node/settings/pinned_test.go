package settings

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/jobconfig"
	"github.com/weirstream/weir/internal/testing/settingcases"
)

// TestEffectiveSettings pins what each case changes in a Flink file, with -D of a node, and with -D of a job.
func TestEffectiveSettings(t *testing.T) {
	plain, err := Read(Sources{Processors: 2})
	if err != nil {
		t.Fatal(err)
	}
	changes := func(s *Settings, err error) string {
		if err != nil {
			return "error: " + strings.ReplaceAll(err.Error(), "\n", "; ")
		}
		before := inForce(plain)
		return fmt.Sprint(slices.DeleteFunc(inForce(s), func(v string) bool { return slices.Contains(before, v) }), s.Ignored())
	}
	settingcases.Pin(t, "testdata/effective.txt", func(pairs []string) []string {
		file := flinkFile(t, flinkConf, strings.ReplaceAll(strings.Join(pairs, "\n"), "=", ": "))
		own := map[string]string{}
		for _, pair := range pairs {
			key, value, _ := strings.Cut(pair, "=")
			own[key] = value
		}
		ofFile := changes(Read(Sources{Config: file, Processors: 2, Addresses: []string{}}))
		return []string{
			"file: " + strings.ReplaceAll(ofFile, filepath.Dir(file), ""),
			"node: " + changes(Read(Sources{Define: pairs, Processors: 2})),
			strings.TrimSpace("job:  " + changes(plain.ForJob(own)) + " " + Modes(own)),
		}
	})
}

// TestFieldsAgreeWithTheTable checks that each job setting of nodes has a field of its type, with its default.
func TestFieldsAgreeWithTheTable(t *testing.T) {
	fields := scalingFields()
	maps.Copy(fields, restartFields())
	maps.Copy(fields, latencyFields())
	maps.Copy(fields, checkpointFields())
	if keys := jobconfig.Keys(jobconfig.Node); len(keys) != len(fields) {
		t.Errorf("there are %d fields for %d settings", len(fields), len(keys))
	}
	for _, key := range jobconfig.Keys(jobconfig.Node) {
		f, s := fields[key], jobconfig.Lookup(key)
		if f.show == nil {
			t.Fatalf("%s has no field", key)
		}
		if got := f.show(defaults()); f.kind != string(s.Type) || got != s.Default || f.allowed == "" || s.Doc == "" {
			t.Errorf("%s: the field is a %s with the default %q, and allows %q; the table has %+v", key, f.kind, got, f.allowed, s)
		}
	}
}
