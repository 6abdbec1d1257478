package sqlapi

import (
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/sql/session"
)

func TestARestartRepeatsTheParts(t *testing.T) {
	const script = "INSERT INTO b TABLE a;"
	for _, failed := range []map[string]string{
		{"script": script, "parts": `[{"scope":"a/"}]`}, {"script": "SET 'weir.dataflow.part' = 'a/';" + script},
	} {
		for i, part := range []session.Part{
			{Scope: "a/"}, {Scope: "b/"}, {Scope: "a/", Revision: 1}, {Scope: "a/", Copies: []session.CapturedCopy{{Alias: "b"}}},
		} {
			got := repeats(&session.Job{Script: script, Parts: []session.Part{part}}, failed)
			if got != (i == 0) {
				t.Errorf("%+v after %v: got %v", part, failed, got)
			}
		}
	}
}

func TestARestartRepeatsTheFailedJob(t *testing.T) {
	const kept = `CREATE TABLE a (n INT) WITH ('hostname' = 'first', 'password' = 'it''s; long');
		CREATE TABLE b (n INT) WITH ('url' = 'jdbc:postgresql://ann:hers@second/db', 'password' = '${env:OWN}');
		INSERT INTO b TABLE a;
`
	failed := secret.HideBy(secret.Mask+"(job-1a2b)", "script", kept+"INSERT INTO b SELECT 1 / n FROM a;\n-- a comment\n")
	if !repeats(&session.Job{Script: kept}, map[string]string{"script": failed}) {
		t.Errorf("a part of this script is refused: %s", failed)
	}
	for old, altered := range map[string]string{"first": "other", "second": "other", "env:OWN": "env:OTHER"} {
		if repeats(&session.Job{Script: strings.Replace(kept, old, altered, 1)}, map[string]string{"script": failed}) {
			t.Errorf("%s may replace %s", altered, old)
		}
	}
}

func TestARestartMayLeaveOutACopy(t *testing.T) {
	set := func(inserts string) string { return "EXECUTE STATEMENT SET BEGIN\n" + inserts + "END;\n" }
	failed := map[string]string{
		"script": set("INSERT INTO a TABLE x;\nINSERT INTO b TABLE y;\n"), "parts": `[{"scope":"s/","copies":[{"alias":"a"},{"alias":"b"}]}]`,
	}
	parts := []session.Part{{Scope: "s/", Copies: []session.CapturedCopy{{Alias: "b"}}}}
	for insert, want := range map[string]bool{"INSERT INTO b TABLE y;\n": true, "INSERT INTO b TABLE x;\n": false} {
		got := repeats(&session.Job{Script: set(insert), Parts: parts}, failed)
		if got != want {
			t.Errorf("%s: got %v", insert, got)
		}
	}
}
