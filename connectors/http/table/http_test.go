package table_test

import (
	"bytes"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors/connectortest"
	_ "github.com/weirstream/weir/connectors/http/table"
	"github.com/weirstream/weir/internal/backoff"
	"github.com/weirstream/weir/internal/confine"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/local"
	st "github.com/weirstream/weir/sql/storetest"
)

// service is a web server that notes its requests.
type service struct {
	*httptest.Server
	mu   sync.Mutex
	seen []string
}

// serve starts a service. n counts its requests from 1.
func serve(t *testing.T, answer func(w http.ResponseWriter, r *http.Request, n int)) *service {
	s := new(service)
	s.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		r.Body = io.NopCloser(bytes.NewReader(body))
		s.mu.Lock()
		s.seen = append(s.seen, strings.TrimSpace(r.Method+" "+r.RequestURI+" "+string(body)))
		n := len(s.seen)
		s.mu.Unlock()
		answer(w, r, n)
	}))
	t.Cleanup(s.Close) // waits for the handlers, so it also checks that an ended job cancels its requests
	return s
}

// replying answers in turn with a status and a body, such as "200 {}", and repeats the last.
func replying(t *testing.T, replies ...string) *service {
	return serve(t, func(w http.ResponseWriter, _ *http.Request, n int) {
		code, body, _ := strings.Cut(replies[min(n, len(replies))-1], " ")
		status, _ := strconv.Atoi(code)
		w.WriteHeader(status)
		io.WriteString(w, body)
	})
}

func (s *service) requests() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.seen)
}

// with writes options, in which ~ stands for the prefix of those of lookups.
func with(pairs ...string) (text string) {
	for pair := range slices.Chunk(pairs, 2) {
		text += ", '" + strings.Replace(pair[0], "~", "http.source.lookup.", 1) + "' = '" + pair[1] + "'"
	}
	return text
}

func table(url string, options ...string) string {
	return "CREATE TABLE h (k STRING, v INT) WITH ('connector' = 'http'" +
		with("url", url, "format", "json", "~retry-strategy.fixed-delay.delay", "1 ms") + with(options...) + ");"
}

func joined(rows string) string {
	return "(SELECT *, PROCTIME() p FROM (" + rows + ") AS t(k)) o LEFT JOIN h FOR SYSTEM_TIME AS OF o.p ON o.k = h.k"
}

func find(t *testing.T, tables, keys string) []string {
	t.Helper()
	return st.Select(t, tables, "o.k; v", joined("VALUES "+keys))
}

func failure(t *testing.T, tables string) error {
	_, err := st.TrySelect(t, tables, "v", joined("VALUES 'a'"))
	return err
}

const one, insert = `200 {"v":1}`, "INSERT INTO h VALUES ('a', 1)"

func TestRequests(t *testing.T) {
	const key, escaped = `a/b &="é{{k}}`, "a%2Fb%20%26%3D%22%C3%A9%7B%7Bk%7D%7D"
	const quoted = `"a/b \u0026=\"é{{k}}"`
	for want, options := range map[string][]string{
		"GET /x?fixed=1&k=" + escaped:        {"/x?fixed=1"},
		"GET /x/" + escaped + "/y":           {"/x/{{id}}/y", "http.request.url-map", "k:id"},
		`POST /x {"k":` + quoted + "}":       {"/x", "lookup-method", "POST"},
		`PUT /x {"q":{"id":` + quoted + "}}": {"/x", "lookup-method", "PUT", "http.request.body-template", `{"q":{"id":{{k}}}}`},
	} {
		s := replying(t, one)
		st.Equal(t, find(t, table(s.URL+options[0], options[1:]...), "'"+key+"', CAST(NULL AS STRING)"), "NULL|NULL", key+"|1")
		st.Equal(t, s.requests(), want)
	}
	s := replying(t, one)
	st.Equal(t, find(t, table(s.URL+"/x/{{k}}"), "'', '..', 'a/../b'"), "..|NULL", "a/../b|NULL", "|NULL")
	st.Equal(t, s.requests())
}

func TestResponses(t *testing.T) {
	for reply, want := range map[string][]string{
		"204": {"a|NULL"}, "200 null": {"a|NULL"}, "404 <html>": {"a|NULL"}, "200 {\n \"v\": 1\n}\n": {"a|1"},
		`200 [{"v":1},{"k":"a","v":2},{"k":"b","v":3}]`: {"a|1", "a|2"},
	} {
		st.Equal(t, find(t, table(replying(t, reply).URL, "~ignored-response-codes", "404"), "'a'"), want...)
	}
	for reply, want := range map[string]string{
		"404 gone": `attempt 1: status 404 Not Found: "gone"`, "503": "attempt 4: status 503", "200 <html>": "the response of http://127.0.0.1",
		"200 " + strings.Repeat(" ", 17<<20): "larger than 16 MiB",
	} {
		s := replying(t, reply)
		st.Fails(t, failure(t, table(s.URL)), want)
		st.Equal(t, find(t, table(s.URL, "~continue-on-error", "true"), "'a'"), "a|NULL")
	}
}

func numbers(n int, options ...string) string {
	return "CREATE TABLE n (i INT, ts AS TO_TIMESTAMP_LTZ(i, 0), WATERMARK FOR ts AS ts, p AS PROCTIME()) WITH ('connector' = 'datagen'" +
		with("fields.i.kind", "sequence", "fields.i.start", "1", "fields.i.end", strconv.Itoa(n)) + with(options...) + ");"
}

const byNumber = "n JOIN h FOR SYSTEM_TIME AS OF p ON CAST(i AS STRING) = k"

func echo(w http.ResponseWriter, r *http.Request, _ int) {
	fmt.Fprintf(w, `{"v":%s}`, r.FormValue("k"))
}

func TestConcurrencyAndWatermarks(t *testing.T) {
	var waiting atomic.Int32
	several, seen := context.WithCancel(t.Context())
	defer seen()
	s := serve(t, func(w http.ResponseWriter, r *http.Request, n int) {
		if waiting.Add(1) > 2 { // more than the job has subtasks
			seen()
		}
		backoff.Sleep(several, 300*time.Millisecond)
		waiting.Add(-1)
		echo(w, r, n)
	})
	tables := table(s.URL) + numbers(299) + "CREATE VIEW j AS SELECT ts, v FROM " + byNumber + " AND v = i"
	st.Equal(t, st.Select(t, tables, "COUNT(*)", "TUMBLE(TABLE j, DESCRIPTOR(ts), INTERVAL '2' MINUTE) GROUP BY window_start, window_end"),
		"119", "120", "60")
	if several.Err() == nil {
		t.Fatal("no subtask had two requests in flight")
	}
	for _, strategy := range []string{"IGNORE", "TRY_RESOLVE"} {
		set := "SET 'table.optimizer.non-deterministic-update.strategy' = '" + strategy + "';"
		st.Equal(t, st.Select(t, set+tables, "v", joined("SELECT CAST(COUNT(*) AS STRING) FROM n GROUP BY MOD(i, 2)")), "149", "150")
	}
}

func TestCacheAndRetryHint(t *testing.T) {
	s := serve(t, echo)
	tables := table(s.URL, "lookup.cache", "PARTIAL", "lookup.partial-cache.expire-after-write", "1 h") + numbers(1000)
	st.Equal(t, st.Select(t, tables, "SUM(v)", joined("SELECT CAST(MOD(i, 2) AS STRING) FROM n")), "500")
	if n := len(s.requests()); n > 4 {
		t.Errorf("%d requests for two keys in two subtasks", n)
	}
	st.Equal(t, st.Select(t, table(replying(t, "204", one).URL), "v", "(SELECT /*+ LOOKUP('table' = 'h'"+with("retry-predicate", "lookup_miss",
		"retry-strategy", "fixed_delay", "fixed-delay", "1ms", "max-attempts", "1")+") */ v FROM "+joined("VALUES 'a'")+")"), "1")
}

// A savepoint does not wait for the server. It has the rows whose requests are in flight, which are sent again.
func TestSavepointDuringRequests(t *testing.T) {
	var answers atomic.Bool
	s := serve(t, func(w http.ResponseWriter, r *http.Request, n int) {
		if !answers.Load() {
			<-r.Context().Done()
			return
		}
		echo(w, r, n)
	})
	in, out := t.TempDir(), replying(t, "200")
	st.Must(t, os.WriteFile(in+"/a", []byte("1\n2\n3\n"), 0o666))
	script := table(s.URL, "~request.timeout", "1 h") +
		"CREATE TABLE n (i INT, p AS PROCTIME()) WITH ('connector' = 'filesystem'" +
		with("path", in, "format", "csv", "source.monitor-interval", "1 s") + "); CREATE TABLE o (v INT) WITH ('connector' = 'http'" +
		with("url", out.URL, "format", "csv", "http.sink.writer.request.mode", "single", "sink.flush-buffer.timeout", "1") + ");" +
		"INSERT INTO o SELECT v FROM " + byNumber
	dir := t.TempDir()
	first, err := local.Start(st.Job(script), local.Config{Parallelism: 1, CheckpointDir: dir})
	st.Must(t, err)
	wait.Until(t, "a request", func() bool { return len(s.requests()) > 0 })
	savepoint, err := first.StopWithSavepoint(t.Context(), "", false)
	first.Close()
	st.Must(t, err)
	answers.Store(true)
	second, err := local.Start(st.Job(script), local.Config{Parallelism: 2, CheckpointDir: dir, Restore: savepoint})
	st.Must(t, err)
	defer second.Close()
	wait.Until(t, "the rows", func() bool { return len(out.requests()) >= 3 })
	st.Equal(t, slices.Sorted(slices.Values(out.requests())), "POST / 1", "POST / 2", "POST / 3")
}

func TestPacing(t *testing.T) {
	t.Parallel()
	takes := func(least time.Duration, tables, keys string) {
		start := time.Now()
		if find(t, tables, keys); time.Since(start) < least {
			t.Errorf("%v for %s", time.Since(start), tables)
		}
	}
	takes(200*time.Millisecond, table(replying(t, one).URL, "http.rate-limit", "10"), "'a', 'b', 'c', 'd', 'e'")
	takes(time.Second, table(serve(t, func(w http.ResponseWriter, _ *http.Request, n int) {
		if n == 1 {
			w.Header().Set("Retry-After", "1")
			w.WriteHeader(http.StatusTooManyRequests)
		}
	}).URL), "'a'")
}

func TestSink(t *testing.T) {
	s := replying(t, "503", "200", "409")
	st.Must(t, st.Run(t, table(s.URL, "http.sink.request.batch.size", "2", "http.sink.error.code.exclude", "409", "sink.parallelism", "1",
		"sink.flush-buffer.timeout", "1 h")+insert+", ('b', 2), ('c', 3)"))
	const pair = `POST / [{"k":"a","v":1},{"k":"b","v":2}]`
	st.Equal(t, s.requests(), pair, pair, `POST / [{"k":"c","v":3}]`)
	st.Fails(t, st.Run(t, table(replying(t, "422 v is too small").URL)+insert), "v is too small")

	const updating = "INSERT INTO h SELECT k, SUM(v) FROM (VALUES ('a', 1)) AS t(k, v) GROUP BY k"
	s = replying(t, "200")
	st.Must(t, st.Run(t, table(s.URL, "format", "debezium-json")+updating))
	st.Has(t, s.requests()[0], `"after":{"k":"a","v":1}`)
}

// siddhi-io/siddhi-io-http 83, featurebyte/featurebyte 1354, Cyrax321/SNAGLINE 414, adcontextprotocol/adcp 5963.
func TestRedirects(t *testing.T) {
	other := replying(t, "200")
	s := serve(t, func(w http.ResponseWriter, r *http.Request, _ int) {
		if status, err := strconv.Atoi(r.URL.Path[1:]); err == nil {
			http.Redirect(w, r, r.FormValue("to"), status)
		}
	})
	st.Must(t, st.Run(t, table(s.URL+"/307?to=/new")+insert))
	st.Equal(t, s.requests()[1:], `POST /new [{"k":"a","v":1}]`)
	for _, path := range []string{"/302?to=/new", "/307?to=" + other.URL} {
		st.Fails(t, st.Run(t, table(s.URL+path)+insert), "are not followed")
	}
	st.Fails(t, st.Run(t, table(s.URL+"/302?to=/new", "http.sink.error.code", "4XX,5XX")+insert), "are not followed")
	st.Must(t, st.Run(t, table(s.URL+"/302?to=/new", "http.sink.error.code.exclude", "302")+insert))
	st.Equal(t, other.requests())
}

// treasure-data/digdag 1805, n8n-io/n8n 37000: a retry lost its token, or its body.
func TestTokens(t *testing.T) {
	tokens := replying(t, `200 {"access_token":"old"}`, `200 {"access_token":"new","expires_in":3600}`)
	s := serve(t, func(w http.ResponseWriter, r *http.Request, n int) {
		if r.Header.Get("Authorization") != "Bearer new" {
			w.WriteHeader(http.StatusUnauthorized)
		} else if n == 2 {
			w.WriteHeader(http.StatusBadGateway)
		}
	})
	st.Must(t, st.Run(t, table(s.URL, "http.security.oidc.token.endpoint.url", tokens.URL, "http.security.oidc.token.request", "a=b")+insert))
	st.Equal(t, tokens.requests(), "POST / a=b", "POST / a=b")
	st.Equal(t, s.requests()[2:], `POST / [{"k":"a","v":1}]`)
}

// richlander/dotnet-inspect 3847: secrets in the URLs of errors.
func TestSecrets(t *testing.T) {
	t.Setenv("WEIR_SECRET_HTTP", "hunter22")
	s := serve(t, func(w http.ResponseWriter, r *http.Request, _ int) {
		user, password, _ := r.BasicAuth()
		http.Error(w, fmt.Sprintln(user, password == "hunter22", r.URL, r.Header.Get("Cookie")), http.StatusBadRequest)
	})
	got, err := st.TrySession(t, table(s.URL+"/hook/in-the-path", "http.sink.header.Authorization", "ali:${env:WEIR_SECRET_HTTP}",
		"http.sink.header.Cookie", "in-a-header")+"SHOW CREATE TABLE h;"+insert)
	st.Fails(t, err, "ali true /hook/****** ******")
	if strings.Contains(got.Scripts[0], "hunter22") || strings.Contains(got.Output, "in-a-header") {
		t.Error(got)
	}
	overlapping := table(replying(t, "400 not tenant-4711 nor hunter22.").URL+"/tenant/hunter", "http.sink.header.X-Id", "tenant-4711")
	st.Fails(t, st.Run(t, overlapping+insert), "not ****** nor ******.")
	broken := serve(t, func(http.ResponseWriter, *http.Request, int) { panic(http.ErrAbortHandler) })
	if err := failure(t, table(broken.URL+"/in-the-path")); err == nil || strings.Contains(err.Error(), "in-the-path") {
		t.Error(err)
	}
}

func TestTLS(t *testing.T) {
	file := st.Certificate(t)
	pair, err := tls.LoadX509KeyPair(file, file)
	st.Must(t, err)
	s := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, `{"v":%d}`, r.ProtoMajor)
	}))
	s.EnableHTTP2, s.TLS = true, &tls.Config{Certificates: []tls.Certificate{pair}, ClientAuth: tls.RequireAnyClientCert}
	s.StartTLS()
	defer s.Close()
	st.Fails(t, failure(t, table(s.URL)), "certificate")
	trusting := table(s.URL, "http.security.cert.server", file, "http.security.cert.client", file, "http.security.key.client", file)
	st.Equal(t, find(t, trusting, "'a'"), "a|2")
}

func TestAllowedHosts(t *testing.T) {
	allowed, other := replying(t, one), replying(t, one)
	plannedElsewhere := st.Job(table(other.URL) + insert)
	defer confine.Install(&confine.Rules{Hosts: []string{allowed.Listener.Addr().String()}})()
	st.Equal(t, find(t, table(allowed.URL), "'a'"), "a|1")
	_, err := local.Run(t.Context(), plannedElsewhere, local.Config{})
	st.Fails(t, err, "allowed-hosts")
	for _, script := range []string{
		table(other.URL) + insert, chat(other.URL),
		table(allowed.URL, "http.security.oidc.token.endpoint.url", other.URL, "http.security.oidc.token.request", "a") + insert,
	} {
		st.Fails(t, st.Plan(script), "allowed-hosts")
	}
	st.Equal(t, other.requests())
}

func TestMistakes(t *testing.T) {
	url := replying(t, one).URL
	for want, tables := range map[string]string{
		"with a fixed host":        table(url + "{{k}}"),
		"must equate the column v": table(url + "/{{v}}"),
		"write statuses such as":   table(url, "~retry-codes", "5"),
		"without quotes":           table(url, "lookup-method", "POST", "http.request.body-template", `{"a":"{{k}}"}`),
		"is not a valid header":    table(url, "~header.A", "b\r\nC: d"),
		"the client sets this":     table(url, "~header.Host", "a"),
		"must be positive":         table(url, "~request.timeout", "0"),
	} {
		st.Fails(t, failure(t, tables), want)
	}
	st.Fails(t, st.Plan(table(url)+"INSERT INTO h SELECT * FROM h"), "only by lookup joins") // getindata/flink-http-connector 108
	st.Fails(t, st.Plan(table(url, "format", "csv")+insert), "a batch is a JSON array")
}

func TestOutsideChanges(t *testing.T) {
	t.Parallel()
	const batch = "SET 'execution.runtime-mode' = 'batch';"
	connectortest.VerifyOutsideChanges(t, connectortest.OutsideChanges{
		Silence: connectortest.Tested(testSilence),
		EmptyListing: connectortest.Tested(func(t *testing.T) {
			st.Equal(t, find(t, table(replying(t, "200 []").URL), "'a'"), "a|NULL")
			st.Fails(t, predictionFailure(t, chat(replying(t, `200 {"choices":[]}`).URL)), "it has no message")
		}),
		SchemaChange: connectortest.Tested(func(t *testing.T) {
			st.Equal(t, find(t, table(replying(t, `200 {"new":[],"v":1}`).URL), "'a'"), "a|1")
			st.Fails(t, failure(t, table(replying(t, `200 {"v":"x"}`).URL)), `field "v": cannot parse`)
			shorter := replying(t, `200 {"data":[{"embedding":[1]}]}`)
			st.Fails(t, predictionFailure(t, embedding(shorter.URL, "dimension", "2")), "has 1 numbers")
		}),
		Recreation:     connectortest.Tested(func(t *testing.T) { testRestarts(t, "404") }),
		Reorganization: connectortest.Tested(TestRedirects),
		LongOutage:     connectortest.Tested(func(t *testing.T) { testRestarts(t, "503") }),
		Limit:          connectortest.Untested("a lookup consumes nothing"),
		BatchMode: connectortest.Tested(func(t *testing.T) {
			s := replying(t, one)
			st.Must(t, st.Run(t, batch+table(s.URL)+"INSERT INTO h SELECT o.k, v FROM "+joined("VALUES 'a'")))
			st.Equal(t, s.requests(), "GET /?k=a", `POST / [{"k":"a","v":1}]`)
			st.Equal(t, st.Select(t, batch+chat(replying(t, yes).URL), "o", predicted("'a'", "")), "yes")
		}),
	})
}

// getindata/flink-http-connector 38: a request that timed out blocked the job. Here the body stalls after the headers.
func testSilence(t *testing.T) {
	stalling := func(body string) *service {
		return serve(t, func(w http.ResponseWriter, r *http.Request, n int) {
			if w.(http.Flusher).Flush(); n == 1 {
				<-r.Context().Done()
			}
			io.WriteString(w, body[len("200 "):])
		})
	}
	st.Equal(t, find(t, table(stalling(one).URL, "~request.timeout", "300 ms", "lookup.max-retries", "100"), "'a'"), "a|1")
	st.Equal(t, st.Select(t, chat(stalling(yes).URL, "http.request.timeout", "300 ms"), "o", predicted("'a'", "")), "yes")
	s := stalling(one)
	st.Must(t, st.Run(t, table(s.URL, "http.sink.request.timeout", "300 ms")+insert))
	st.Equal(t, s.requests()[1:2], `POST / [{"k":"a","v":1}]`)
}

// testRestarts fails first the lookup and then the sink, without retries.
func testRestarts(t *testing.T, status string) {
	t.Parallel()
	s := replying(t, status, one, status, one)
	job := st.Job(table(s.URL, "lookup.max-retries", "0", "sink.max-retries", "0") +
		"INSERT INTO h SELECT o.k, v FROM " + joined("VALUES 'a'"))
	_, err := local.Run(t.Context(), job, local.Config{CheckpointInterval: time.Hour})
	st.Must(t, err)
	st.Equal(t, s.requests()[3:], "GET /?k=a", `POST / [{"k":"a","v":1}]`)
}

func TestTimeoutWithoutAUnitIsInSeconds(t *testing.T) {
	t.Parallel()
	s := serve(t, func(w http.ResponseWriter, _ *http.Request, _ int) {
		wait.Elapse(100 * time.Millisecond) // longer than the timeout in milliseconds
		io.WriteString(w, one[len("200 "):])
	})
	st.Equal(t, find(t, table(s.URL, "~request.timeout", "60", "lookup.max-retries", "0"), "'a'"), "a|1")
	st.Must(t, st.Run(t, table(s.URL, "http.sink.request.timeout", "60", "sink.max-retries", "0")+insert))
}
