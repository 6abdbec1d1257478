package table_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/internal/testing/servertest"
	"github.com/weirstream/weir/local"
	st "github.com/weirstream/weir/sql/storetest"
)

// The servers of these tests are fakes, except in TestRealModel.

func chat(url string, options ...string) string {
	return "CREATE MODEL m INPUT (i STRING) OUTPUT (o STRING) WITH ('provider' = 'openai'" +
		with("endpoint", url+"/v1/chat/completions", "model", "small") + with(options...) + ");"
}

func embedding(url string, options ...string) string {
	return strings.NewReplacer("o STRING", "o ARRAY<FLOAT>", "chat/completions", "embeddings").Replace(chat(url, options...))
}

func predicted(inputs, config string) string {
	return "ML_PREDICT((SELECT * FROM (VALUES " + inputs + ") AS t(s)), MODEL m, DESCRIPTOR(s)" + config + ")"
}

func predictionFailure(t *testing.T, model string) error {
	_, err := st.TrySelect(t, model, "o", predicted("'a'", ""))
	return err
}

const yes = `200 {"choices":[{"message":{"content":"yes"}}]}`

func TestChat(t *testing.T) {
	s := replying(t, "429", `200 {"choices":[{"message":{"content":"x"}},{"message":{"content":null}}]}`)
	model := chat(s.URL, "system-prompt", "Be brief.", "temperature", "0", "n", "2", "stop", "a,b,", "response-format", "json_object")
	st.Equal(t, st.Select(t, model, "s; o", predicted(`'"q"', CAST(NULL AS STRING)`, ", MAP['async', 'true']")), `"q"|`, `"q"|x`)
	st.Equal(t, s.requests()[1:], `POST /v1/chat/completions {"messages":[{"content":"Be brief.","role":"system"},`+
		`{"content":"\"q\"","role":"user"}],"model":"small","n":2,"response_format":{"type":"json_object"},"stop":["a","b"],"temperature":0}`)
}

func TestEmbeddingsStayWithTheirRows(t *testing.T) {
	s := serve(t, func(w http.ResponseWriter, r *http.Request, _ int) {
		var asked struct{ Input string }
		json.NewDecoder(r.Body).Decode(&asked)
		fmt.Fprintf(w, `{"data":[{"embedding":[%s,0.5]}]}`, asked.Input)
	})
	for _, input := range []string{"STRING", "CHAR(5)"} {
		from := "ML_PREDICT((SELECT CAST(i AS " + input + ") s, i FROM n), MODEL m, DESCRIPTOR(s)) WHERE o[1] = i"
		st.Equal(t, st.Select(t, embedding(s.URL)+numbers(200), "SUM(o[2])", from), "100.0")
	}
}

func TestModelErrors(t *testing.T) {
	t.Setenv("WEIR_SECRET_MODEL", "hunter22")
	s := serve(t, func(w http.ResponseWriter, r *http.Request, _ int) {
		key := r.Header.Get("Authorization")
		http.Error(w, fmt.Sprintln(key == "Bearer hunter22", key), http.StatusUnauthorized)
	})
	into := "CREATE TABLE b (o STRING) WITH ('connector' = 'blackhole'); INSERT INTO b SELECT o FROM "
	got, err := st.TrySession(t, chat(s.URL, "api-key", "${env:WEIR_SECRET_MODEL}")+"SHOW CREATE MODEL m;"+into+predicted("'a'", ""))
	if st.Fails(t, err, `attempt 1: status 401 Unauthorized: "true`); strings.Contains(fmt.Sprint(got, err), "hunter22") {
		t.Error(got, err)
	}
	st.Fails(t, predictionFailure(t, chat(replying(t, `200 {"error":"no credit"}`).URL)), "no credit")
	st.Fails(t, predictionFailure(t, chat(replying(t, "500").URL, "error-handling-strategy", "failover")), "attempt 1: status 500")
	silent := serve(t, func(_ http.ResponseWriter, r *http.Request, _ int) { <-r.Context().Done() })
	st.Refused(t, chat(silent.URL)+into+predicted("'a'", ", MAP['timeout', '50 ms']"), "CONFIG 'timeout' of 50ms")

	ignoring := chat(replying(t, "400", yes).URL, "retry-fallback-strategy", "ignore")
	result, err := local.Run(t.Context(), st.Job(ignoring+into+predicted("'a', 'b'", "")), local.Config{})
	st.Must(t, err)
	st.Equal(t, []int64{result.Rejected}, 1)

	for script, want := range map[string]string{
		chat(s.URL, "provider", "bedrock"):                       "there is no provider 'bedrock'; there are openai, weir",
		"CREATE MODEL m WITH ('task' = 'x')":                     "no option 'provider'",
		chat(s.URL) + "ALTER MODEL m SET ('provider' = 'x')":     "there is no provider 'x'",
		chat(s.URL, "endpoint", s.URL):                           "must end with",
		chat(s.URL, "endpoint", s.URL+"/embeddings"):             "OUTPUT (one ARRAY<FLOAT>)",
		chat(s.URL, "max-context-size", "9"):                     "does not count tokens",
		chat(s.URL) + into + predicted("'a'", ", MAP['a', 'b']"): "CONFIG 'a' = 'b' is not supported",
	} {
		st.Refused(t, script, want)
	}
	st.Has(t, st.Session(t, embedding(s.URL, "temperature", "1")+"CREATE TABLE b (s STRING) WITH ("+
		"'connector' = 'blackhole'); INSERT INTO b SELECT s FROM "+predicted("CAST(NULL AS STRING)", "")).Output, "temperature")
}

// TestRealModel calls llama.cpp's server.
func TestRealModel(t *testing.T) {
	s, dir, port := servertest.New(t, "WEIR_TEST_LLAMA", "test-models")
	url := "http://" + s.Address
	s.Args = []string{dir + "/bin/llama-server", "-m", dir + "/model.gguf", "--host", "127.0.0.1", "--port", strconv.Itoa(port), "-t", "1",
		"-c", "512", "--api-key", "sesame", "--embeddings", "--pooling", "mean", "--chat-template", "chatml"}
	s.Ready = func() bool { return servertest.Answers(url + "/health") }
	s.Start()
	model := chat(url, "api-key", "sesame", "temperature", "0", "max-tokens", "10")
	answers := st.Select(t, model, "s; o", predicted("'What is the capital of France?', 'What is the capital of Italy?'", ""))
	st.Has(t, answers[0], "Paris")
	st.Has(t, answers[1], "Rome")
	st.Equal(t, st.Select(t, embedding(url, "api-key", "sesame"), "CARDINALITY(o)", predicted("'a'", "")), "576")
	st.Fails(t, predictionFailure(t, chat(url, "api-key", "wrong")), "status 401")
	_, err := st.TrySelect(t, model, "o", predicted("REPEAT('word ', 2000)", ""))
	st.Fails(t, err, "context size")
}

func TestRetryHints(t *testing.T) {
	s := serve(t, func(w http.ResponseWriter, _ *http.Request, n int) {
		w.Header().Set("X-Should-Retry", fmt.Sprint(n == 1))
		w.Header().Set("Retry-After-Ms", "1000")
		w.WriteHeader(map[bool]int{true: http.StatusBadRequest, false: http.StatusServiceUnavailable}[n == 1])
	})
	start := time.Now()
	st.Equal(t, st.Select(t, chat(s.URL, "retry-fallback-strategy", "IGNORE"), "s; o", predicted("'a'", "")))
	if took := time.Since(start); len(s.requests()) != 2 || took < time.Second {
		t.Errorf("%d requests in %v, want 2 with a pause of a second", len(s.requests()), took)
	}
}
