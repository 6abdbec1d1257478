package testserver

import (
	_ "embed" // the stand-in
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/testing/servertest"
)

//go:embed standin.py
var standIn string

// ClickHouse is a server.
type ClickHouse struct {
	*servertest.Server
	URL string
}

func start(s *servertest.Server, args ...string) ClickHouse {
	s.T.Helper()
	c := ClickHouse{s, "http://" + s.Address}
	s.Args, s.Ready = args, func() bool { return servertest.Answers(c.URL + "/ping") }
	s.Start()
	return c
}

// Current starts the engine of the package chdb-core behind standin.py.
func Current(t testing.TB) ClickHouse {
	t.Helper()
	s, python, port := servertest.New(t, "WEIR_TEST_CHDB", "test-clickhouse")
	return start(s, "env", "TZ=UTC", filepath.Join(python, "bin", "python"), "-c", standIn, fmt.Sprint(port), s.Dir)
}

const oldConfig = `<yandex><listen_host>127.0.0.1</listen_host><http_port>%d</http_port><path>%s/</path><timezone>UTC</timezone>
<mark_cache_size>5368709120</mark_cache_size><logger><console>1</console><level>warning</level></logger>
<profiles><default/></profiles><quotas><default/></quotas><users>
<default><password/><networks><ip>127.0.0.1</ip></networks><profile>default</profile><quota>default</quota></default>
<ann><password>right</password><networks><ip>127.0.0.1</ip></networks><profile>default</profile><quota>default</quota></ann>
</users></yandex>`

// Old starts Debian's server, version 18.16. It has the user ann with the password "right".
func Old(t testing.TB) ClickHouse {
	t.Helper()
	s, root, port := servertest.New(t, "WEIR_TEST_CLICKHOUSE", "test-clickhouse")
	config := filepath.Join(s.Dir, "config.xml")
	libraries, err := filepath.Glob(root + "/usr/lib/*-linux-gnu")
	more, _ := filepath.Glob(root + "/lib/*-linux-gnu") // the pattern is as valid as the first
	libraries = append(libraries, more...)
	if err == nil {
		err = os.WriteFile(config, fmt.Appendf(nil, oldConfig, port, s.Dir), 0o600)
	}
	if err != nil || len(libraries) == 0 {
		t.Fatalf("no server in %s: %v", root, err)
	}
	path := fmt.Sprintf("LD_LIBRARY_PATH=%s/usr/lib:%s", root, strings.Join(libraries, ":"))
	return start(s, "env", path, root+"/usr/sbin/clickhouse-server", "--config-file="+config)
}

// Query runs a statement, and returns the lines of its result, whose values are separated by tabs.
func (c ClickHouse) Query(t testing.TB, text string) []string {
	t.Helper()
	resp, err := http.Post(c.URL, "text/plain", strings.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	answer, err := io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode != http.StatusOK {
		t.Fatalf("%s: %s %v", text, answer, err)
	}
	return strings.FieldsFunc(string(answer), func(r rune) bool { return r == '\n' })
}
