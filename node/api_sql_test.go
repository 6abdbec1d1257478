package node

import (
	"context"
	"encoding/json"
	"strings"
	"testing"

	"github.com/weirstream/weir/web"
)

// TestRunSQL: a query without an end gives its plan and its rows, and ends when its client goes away.
func TestRunSQL(t *testing.T) {
	t.Parallel()
	a := startAlone(t.Context(), t, nil)
	ctx, leave := context.WithCancel(t.Context())
	defer leave()
	var got strings.Builder
	err := a.RunSQL(ctx, `CREATE TEMPORARY TABLE t (n INT) WITH ('connector' = 'datagen', 'fields.n.min' = '7', 'fields.n.max' = '7');
		SELECT n, NULLIF(n, 7) AS gone FROM t`, func(m web.SQLMessage) {
		if json.NewEncoder(&got).Encode(m); len(m.Rows) > 0 {
			leave()
		}
	})
	for _, want := range []string{`{"plan":"`, `{"name":"gone","type":"INT"}`, `{"op":"+I","values":["7",null]}`} {
		if !strings.Contains(got.String(), want) {
			t.Errorf("%s is not in %.1000s; %v", want, got.String(), err)
		}
	}
	closed := startAlone(t.Context(), t, nil, "web.submit.enable=false")
	if err := closed.RunSQL(t.Context(), "SELECT 1", nil); err == nil || !strings.Contains(err.Error(), "web.submit.enable") {
		t.Errorf("where no programs are taken: %v", err)
	}
}
