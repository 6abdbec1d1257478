package servertest

import (
	"fmt"
	"path/filepath"
	"testing"
)

// Registry starts Apicurio's schema registry. url is where it has Confluent's API.
func Registry(t testing.TB) (s *Server, url string) {
	t.Helper()
	s, jars, port := New(t, "WEIR_TEST_REGISTRY_JARS", "test-services")
	runner, _ := filepath.Glob(filepath.Join(jars, "*-runner.jar"))
	if len(runner) != 1 {
		t.Fatalf("%s has %d runners, want one", jars, len(runner))
	}
	url = "http://" + s.Address + "/apis/ccompat/v6"
	s.Args = Java("-Dquarkus.http.host=127.0.0.1", fmt.Sprint("-Dquarkus.http.port=", port), "-jar", runner[0])
	s.Ready = func() bool { return Answers(url + "/subjects") }
	s.Start()
	return s, url
}
