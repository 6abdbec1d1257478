package servertest

import (
	"fmt"
	"net/http"
	"path/filepath"
	"testing"
	"time"
)

// answers reports whether a URL has the status 200.
func answers(url string) bool {
	resp, err := (&http.Client{Timeout: time.Minute}).Get(url)
	return err == nil && resp.Body.Close() == nil && resp.StatusCode == http.StatusOK
}

// Registry starts Apicurio's schema registry. url is where it has Confluent's API.
func Registry(t testing.TB) (s *Server, url string) {
	t.Helper()
	s, jars, port := newServer(t, "WEIR_TEST_REGISTRY_JARS", "test-services")
	runner, _ := filepath.Glob(filepath.Join(jars, "*-runner.jar"))
	if len(runner) != 1 {
		t.Fatalf("%s has %d runners, want one", jars, len(runner))
	}
	url = "http://" + s.Address + "/apis/ccompat/v6"
	s.args = java("-Dquarkus.http.host=127.0.0.1", fmt.Sprint("-Dquarkus.http.port=", port), "-jar", runner[0])
	s.ready = func() bool { return answers(url + "/subjects") }
	s.Start()
	return s, url
}
