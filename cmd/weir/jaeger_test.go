//go:build linux

package main

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/testing/servertest"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/metrics/export/exporttest"
)

// jaeger is conda-forge's build of Jaeger, which is older than its OTLP receiver. So the node exports to a receiver in the test, which
// passes the spans on in Zipkin's format. web/e2e/receivers.test.js exports directly to a Jaeger that is compiled for it.
type jaeger struct {
	*exporttest.Receiver
	query, zipkin string
	passed        int // spans
}

func startJaeger(t *testing.T) *jaeger {
	server, home, port := servertest.New(t, "WEIR_TEST_JAEGER", "test-traces")
	server.Args = []string{home + "/bin/jaeger-all-in-one"}
	for _, listener := range []string{"jaeger-binary", "jaeger-compact", "zipkin-compact"} {
		server.Args = append(server.Args, "--processor."+listener+".server-host-port=127.0.0.1:0")
	}
	for i, listener := range []string{
		"query.http-server", "collector.zipkin", "query.grpc-server", "collector.grpc-server", "collector.http-server",
		"admin.http", "http-server",
	} {
		server.Args = append(server.Args, "--"+listener+".host-port="+servertest.Address(port+i))
	}
	t.Setenv("JAEGER_DISABLED", "true") // it would send traces of its own queries to a default port
	server.Ready = servertest.Listens(server.Address)
	server.Start()
	return &jaeger{Receiver: exporttest.Start(t, "gRPC", nil), query: server.Address, zipkin: servertest.Address(port + 1)}
}

func (j *jaeger) passOn() error {
	batch := []map[string]any{}
	for _, s := range j.Spans()[j.passed:] {
		span := map[string]any{
			"traceId": hex.EncodeToString(s.TraceId), "id": hex.EncodeToString(s.SpanId), "name": s.Name,
			"timestamp": s.StartTimeUnixNano / 1e3, "duration": 1 + (s.EndTimeUnixNano-s.StartTimeUnixNano)/1e3,
			"tags": exporttest.Strings(s.Attributes), "localEndpoint": map[string]string{"serviceName": "weir"},
		}
		if len(s.ParentSpanId) > 0 {
			span["parentId"] = hex.EncodeToString(s.ParentSpanId)
		}
		batch = append(batch, span)
	}
	body, err := json.Marshal(batch)
	if err != nil {
		return err
	}
	response, err := http.Post("http://"+j.zipkin+"/api/v2/spans", "application/json", bytes.NewReader(body))
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusAccepted {
		return fmt.Errorf("the spans were refused: %s", response.Status)
	}
	j.passed += len(batch)
	return nil
}

// paths reads a trace back. It returns a line for each span, with that span and its ancestors from the root on.
func (j *jaeger) paths(trace string) (string, error) {
	if err := j.passOn(); err != nil {
		return "", err
	}
	response, err := http.Get("http://" + j.query + "/api/traces/" + trace)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	var answer struct {
		Data []struct {
			Spans []struct {
				SpanID, OperationName string
				References            []struct{ SpanID string }
				Tags                  []struct{ Key, Value any }
			}
		}
	}
	if err := json.NewDecoder(response.Body).Decode(&answer); err != nil || len(answer.Data) != 1 {
		return "", errors.Join(err, errors.New(response.Status))
	}
	texts, parents := map[string]string{}, map[string]string{}
	for _, s := range answer.Data[0].Spans {
		tags := map[any]string{}
		for _, tag := range s.Tags {
			tags[tag.Key] = strings.ReplaceAll(fmt.Sprint(tag.Value), "\n", " ")
		}
		texts[s.SpanID] = fmt.Sprintf("<%s|%s|%s|%s>", s.OperationName, tags["weir.outcome"], tags["weir.record.out"], tags["weir.note"])
		for _, parent := range s.References {
			parents[s.SpanID] = parent.SpanID
		}
	}
	var lines []string
	for id := range texts {
		line := ""
		for ; id != ""; id = parents[id] {
			line = texts[id] + line
		}
		lines = append(lines, line)
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n"), nil
}

// await waits until a trace has a chain of parents and children with these texts, in this order.
func (j *jaeger) await(t *testing.T, trace string, texts ...string) {
	t.Helper()
	pattern := regexp.MustCompile(`\Q` + strings.Join(texts, `\E.*\Q`) + `\E`)
	wait.For(t, fmt.Sprintf("Jaeger has %q", texts), func() error {
		paths, err := j.paths(trace)
		if err == nil && (!pattern.MatchString(paths) || strings.Contains(paths, "|untracked|")) {
			err = fmt.Errorf("it has\n%s", paths)
		}
		return err
	})
}
