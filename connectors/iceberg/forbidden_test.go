package iceberg

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/iceberg/internal/testserver"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/internal/partialcommit"
	"github.com/weirstream/weir/operators"
)

// The test's catalog has no privileges, so a proxy refuses the requests.
func TestForbiddenTableInRESTCatalog(t *testing.T) {
	OutsideCI(t)
	server := testserver.IcebergREST(t)
	var forbids atomic.Bool
	forward := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: server.Address})
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if forbids.Load() && r.Method == http.MethodPost && strings.HasSuffix(r.URL.Path, "/revoked") ||
			strings.HasSuffix(r.URL.Path, "/hidden") {
			w.WriteHeader(http.StatusForbidden)
			return
		}
		forward.ServeHTTP(w, r)
	}))
	defer proxy.Close()
	j := newTablesJob(t, replica.Evolve)
	j.sink.catalog, j.sink.postpones = Catalog{URI: proxy.URL}, true
	j.start(2, false)
	revoked, beside := sourceTable(1, "revoked", "1 id long", "2 v long"), sourceTable(2, "beside", "1 id long")
	j.row(revoked, operators.Insert, int64(1), int64(-1))
	j.commitAll()

	forbids.Store(true)
	for n := range int64(3) {
		j.row(revoked, operators.UpdateAfter, int64(1), n)
		j.row(beside, operators.Insert, n)
		j.barrier(false)
		all := slices.Concat(j.pending...)
		if n == 1 {
			j.start(1, false)
			check(t, j.committer.(connectors.Recoverer).Recover(t.Context(), connectors.Recovery{Committables: all}))
		}
		err := j.committer.Commit(t.Context(), all)
		partial, ok := errors.AsType[*partialcommit.Error](err)
		if !ok || len(partial.Rest) != int(n+1) || !strings.Contains(partial.Reason, "db.revoked") {
			t.Fatal(err)
		}
		j.pending = [][][]byte{partial.Rest}
	}
	j.want("beside", "id", "[0]", "[1]", "[2]")

	forbids.Store(false)
	j.committer.(*tablesCommitter).tables[j.load("revoked").UUID].denial.retryAt = 0
	j.commitAll()
	if got := server.Do(t, "rest", "db.revoked", "read"); !slices.Equal(got, []string{"1|2"}) {
		t.Errorf("Java reads %q", got)
	}
	j.announce(sourceTable(3, "hidden", "1 id long"))
	j.wantStop("403 Forbidden")
}
