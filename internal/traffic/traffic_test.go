package traffic

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestCountsRequestsAndBytes(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, "12345") }))
	defer server.Close()
	var c Counters
	client := &http.Client{Transport: c.Count(new(http.Transport))}
	defer client.CloseIdleConnections()
	for method, content := range map[string]string{"GET": "", "HEAD": "", "PUT": "abc"} {
		request, _ := http.NewRequest(method, server.URL, strings.NewReader(content))
		response, err := client.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		io.Copy(io.Discard, response.Body)
		response.Body.Close()
	}
	if got := [4]int64{c.Reads.Load(), c.Writes.Load(), c.Received.Load(), c.Sent.Load()}; got != [4]int64{2, 1, 10, 3} {
		t.Errorf("reads, writes, bytes received and sent: %v", got)
	}
}
