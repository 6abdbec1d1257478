package sql_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql"
	"github.com/weirstream/weir/stream"
)

// The service appends a 0 to each key, and does not know 107.
func TestTraceThroughAsyncLookup(t *testing.T) {
	service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if id := r.URL.Query().Get("id"); id != "107" {
			fmt.Fprintf(w, `{"tens": %s0}`, id)
		}
	}))
	defer service.Close()
	for offset, want := range map[int]string{0: `written {"N":70}`, 100: "filtered "} {
		job := stream.NewJob("traced")
		env := sql.NewEnvironment(job)
		env.Run(twelveNumbers)
		env.Run(`CREATE TABLE service (id BIGINT, tens BIGINT) WITH ('connector' = 'http', 'format' = 'json', 'url' = '` + service.URL + `')`)
		sql.Query[oneNumber](env, fmt.Sprintf(`SELECT tens AS n FROM (SELECT n + %d AS k, PROCTIME() AS pt FROM numbers) AS o
			JOIN service FOR SYSTEM_TIME AS OF o.pt ON k = id`, offset)).To(memory.Collect[oneNumber]())
		log, got := runTraced(t, job), ""
		for _, s := range log.spans {
			if s.Outcome == flow.Written || s.Children == 0 && s.Outcome != flow.Committed {
				got += string(s.Outcome) + " " + s.In
			}
		}
		if got != want || !strings.Contains(log.lines, ", answer: ") {
			t.Errorf("the trace ends with %q, want %q after an answer:\n%s", got, want, log.lines)
		}
	}
}
