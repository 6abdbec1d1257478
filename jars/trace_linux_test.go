package jars_test

import (
	"encoding/json"
	"regexp"
	"strings"
	"testing"

	"github.com/weirstream/weir/web"
)

func TestTraceThroughChains(t *testing.T) {
	withSDKs(t, func(s suite) {
		startNodes(s, 1, 2)
		id := strings.TrimSpace(s.run("-d", "-p", "2", "-c", "Traced", s.jar))
		for key, want := range map[string]string{"apple": "emitted apple-N emitted APPLE-N consumed", "pear": "emitted pear-N consumed"} {
			out, err := s.command(s.node, "trace", id, "--key", key, "--json")
			s.must(err)
			var trace web.SpanList
			s.must(json.Unmarshal([]byte(out), &trace))
			word, got := regexp.MustCompile(`(?i)`+key+`-(\d+)|$`), []string{}
			for _, span := range trace.Spans {
				got = append(got, span.Outcome, word.FindString(span.Out))
			}
			want = strings.ReplaceAll(want, "N", word.FindStringSubmatch(out)[1])
			if strings.TrimSpace(strings.Join(got, " ")) != want || !trace.Complete {
				s.Errorf("want %s in\n%s", want, out)
			}
		}
	}, "flink2")
}
