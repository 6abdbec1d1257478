package elasticsearch_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/connectortest"
	es "github.com/weirstream/weir/connectors/elasticsearch"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/servertest"
	"github.com/weirstream/weir/timeservice"
)

type change struct {
	op es.Op
	ID string
	N  any
}

func config(index string, hosts ...string) es.SinkConfig[change] {
	return es.SinkConfig[change]{Cluster: es.Cluster{Hosts: hosts}, Index: index, Action: func(c *change, a *es.Action) { a.Op, a.ID = c.op, c.ID }}
}

func write(c es.SinkConfig[change], changes ...change) error {
	w, err := es.Sink(c).Writer(connectors.WriterContext{Clock: timeservice.Wall{}}, nil)
	for i := 0; err == nil && i < len(changes); i++ {
		err = w.Write(&changes[i], flow.MinTime)
	}
	if err == nil {
		_, err = w.Prepare(1, true)
	}
	return err
}

// A real server cannot be made to turn down one chosen action, so this one is a fake.
func TestOverloadKeepsOrder(t *testing.T) {
	requests := make(chan string, 2)
	fake := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		if _, password, _ := r.BasicAuth(); password != "right" {
			w.WriteHeader(http.StatusUnauthorized)
		} else if requests <- string(body); len(requests) == 1 {
			fmt.Fprint(w, `{"items":[{"index":{"status":429}},{"index":{"status":201}},{"delete":{"status":404}}]}`)
		} else {
			fmt.Fprint(w, `{"items":[{"index":{"status":201}},{"delete":{"status":200}}]}`)
		}
	}))
	defer fake.Close()
	c := config("i", fake.URL)
	if err := write(c, change{}); !connectors.IsPermanent(err) || !strings.Contains(err.Error(), "401 Unauthorized") {
		t.Error(err)
	}
	c.Cluster.User, c.Cluster.Password = "ann", "right"
	if err := write(c, change{es.Index, "a", 1}, change{es.Index, "", 2}, change{es.Delete, "a", nil}); err != nil || len(requests) != 2 {
		t.Fatal(len(requests), err)
	}
	<-requests
	if again := strings.Fields(<-requests); !slices.Equal(again, []string{`{"index":{"_index":"i","_id":"a"}}`, `{"ID":"a","N":1}`, `{"delete":{"_index":"i","_id":"a"}}`}) {
		t.Error(again)
	}
}

func TestRealServer(t *testing.T) {
	server := servertest.OpenSearch(t)
	read := func(index string) (all []change) {
		for _, d := range server.Documents(index) {
			var c change
			json.Unmarshal(d.Source, &c)
			all = append(all, c)
		}
		return all
	}
	c := config("changes", "http://"+servertest.Address(servertest.Ports(t)), "http://"+server.Address) // the first host is down
	err := write(c, change{es.Delete, "none", nil}, change{es.Index, "a", 1}, change{es.Upsert, "b", 2}, change{es.Upsert, "b", 3}, change{es.Create, "b", 4}, change{es.Delete, "a", nil})
	if got := read("changes"); err != nil || !slices.Equal(got, []change{{0, "b", 3.0}}) {
		t.Error(got, err)
	}
	if err := write(c, change{es.Index, "c", "text"}); !connectors.IsPermanent(err) || !strings.Contains(err.Error(), "mapper_parsing_exception") {
		t.Error(err)
	}
	server.Kill()
	server.Start()
	c.SkipRefused = true
	err = write(c, change{es.Index, "c", "text"}, change{es.Index, strings.Repeat("x", 513), 1}, change{es.Index, "d", 5})
	if got := read("changes"); err != nil || !slices.Equal(got, []change{{0, "b", 3.0}, {0, "d", 5.0}}) {
		t.Error(got, err)
	}

	link, runs := connectortest.NewLink(t, server.Address), 0
	connectortest.VerifySinkOutages(t, link, connectortest.SinkCase[change]{
		Records: []change{{ID: "a"}, {ID: "b"}, {ID: "c"}, {ID: "d"}, {ID: "e"}},
		New: func(testing.TB) (connectors.Sink[change], func() []change) {
			runs++
			index := fmt.Sprint("outage-", runs)
			return es.Sink(config(index, "http://"+link.Addr().String())), func() []change { return read(index) }
		},
	})
}
