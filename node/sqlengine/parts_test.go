package sqlengine

import (
	"reflect"
	"regexp"
	"strings"
	"testing"

	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/node/registry"
	sql "github.com/weirstream/weir/sql/session"
)

// releasedShared has each kind of statement by which release 0.5 describes the parts of a job.
const releasedShared = `SET 'weir.dataflow.capture' = 'c/';
CREATE TABLE source (k INT) WITH ('connector' = 'datagen');
CREATE TABLE kept (k INT) WITH ('connector' = 'materialized', 'freshness' = '0s', 'copy' = 'true', 'key' = '0');
EXECUTE STATEMENT SET BEGIN INSERT INTO kept SELECT k FROM source; END;
SET 'weir.dataflow.copy' = '"kept" shop.public.all orders';
SET 'weir.dataflow.part' = 'a/';
SET 'weir.dataflow.revision' = '2';
CREATE TABLE source (k INT) WITH ('connector' = 'materialized', 'from' = 'kept');
CREATE TABLE counts (k INT, n BIGINT) WITH ('connector' = 'materialized', 'freshness' = '1s', 'key' = '0');
INSERT INTO counts SELECT k % 2, COUNT(*) FROM source GROUP BY k % 2;
`

var sharedScript = regexp.MustCompile(`SET 'weir.*\n`).ReplaceAllString(releasedShared, "")

func graphOfParams(params map[string]string) (*jobgraph.JobGraph, error) {
	job, err := registry.Named(nil, registry.SQL)
	if err != nil {
		return nil, err
	}
	planned, err := job.Build(params)
	if err != nil {
		return nil, err
	}
	return planned.Graph().Job(jobgraph.Options{Parallelism: 1})
}

func TestReleasedScriptBecomesParts(t *testing.T) {
	want := []sql.Part{{Scope: "c/", Copies: []sql.CapturedCopy{{Alias: "kept", Table: "shop.public.all orders"}}}, {Scope: "a/", Revision: 2}}
	_, parts, err := sql.ParseJob(releasedShared, "")
	if err != nil || !reflect.DeepEqual(parts, want) {
		t.Fatalf("the parts are %+v: %v", parts, err)
	}
	released, err := graphOfParams(map[string]string{"script": releasedShared})
	if err != nil {
		t.Fatal(err)
	}
	s, err := SubmissionOf(sql.Job{Script: sharedScript, Parts: parts})
	if err != nil {
		t.Fatal(err)
	}
	typed, err := graphOfParams(s.Params)
	if err != nil || typed.Fingerprint != released.Fingerprint {
		t.Errorf("%s gives another graph: %v", s.Params[registry.Parts], err)
	}

	// Each part has its own version of the plan, so the first line must not decide for the job.
	s.Params["script"] = "SET 'table.optimizer.legacy-plan' = 'false'; -- by default\n" + sharedScript
	older, err := registry.OlderSQL(s.Params, nil)
	if older != nil || err != nil {
		t.Errorf("a shared job has the older plan %v: %v", older, err)
	}
}

func TestPartsMustFitTheScript(t *testing.T) {
	const first = `[{"scope":"c/","copies":[{"alias":"kept","table":"t"}]}`
	for parts, want := range map[string]string{
		`null`:                           "not empty",
		first + `]`:                      "after the last part",
		first + `,{},{}]`:                "no INSERT for part 3",
		first + `,{}] []`:                "one list",
		first + `,{"revision":-1}]`:      "from 0 to 1000",
		first + `,{"revision":1001}]`:    "from 0 to 1000",
		first + `,{"script":"TABLE t"}]`: "unknown field",
		`[{"copies":[{"alias":"x"}]}]`:   "does not keep x",
	} {
		_, err := graphOfParams(map[string]string{"script": sharedScript, registry.Parts: parts})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", parts, err, want)
		}
	}
}

// A node of release 0.5 refuses a job with a parameter that it does not know.
func TestOrdinaryJobHasNoParts(t *testing.T) {
	job, err := registry.Named(nil, registry.SQL)
	if err != nil {
		t.Fatal(err)
	}
	defaults, err := job.Values(nil)
	if err != nil || !reflect.DeepEqual(defaults, map[string]string{"script": "", "name": "sql", "steps": ""}) {
		t.Errorf("the defaults are %v: %v", defaults, err)
	}
	s, err := SubmissionOf(sql.Job{Script: "INSERT INTO a TABLE b"})
	if err != nil || len(s.Params) != 2 {
		t.Errorf("the parameters are %v: %v", s.Params, err)
	}
}
