package sqlapi

import (
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/secret"
)

func TestARestartRepeatsTheFailedJob(t *testing.T) {
	const kept = `CREATE TABLE a (n INT) WITH ('hostname' = 'first', 'password' = 'it''s; long');
		CREATE TABLE b (n INT) WITH ('url' = 'jdbc:postgresql://ann:hers@second/db', 'password' = '${env:OWN}');
		INSERT INTO b TABLE a;
`
	failed := secret.HideBy(secret.Mask+"(job-1a2b)", "script", kept+"INSERT INTO b SELECT 1 / n FROM a;\n-- a comment\n")
	if !repeats(kept, failed) {
		t.Errorf("a part of this script is refused: %s", failed)
	}
	for old, altered := range map[string]string{"first": "other", "second": "other", "env:OWN": "env:OTHER"} {
		if repeats(strings.Replace(kept, old, altered, 1), failed) {
			t.Errorf("%s may replace %s", altered, old)
		}
	}
}
