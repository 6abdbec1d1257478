package main

import (
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"time"

	"github.com/weirstream/weir/internal/traffic"
)

// delayed returns a server on the loopback address that passes each request to endpoint after a delay, as a distant bucket would.
// It counts the traffic in c.
func delayed(endpoint string, delay time.Duration, c *traffic.Counters) (*httptest.Server, error) {
	to, err := url.Parse(endpoint)
	if err != nil {
		return nil, err
	}
	const idleConnections = 512
	proxy := httputil.NewSingleHostReverseProxy(to) // it keeps the Host header, which is signed
	proxy.Transport = c.Count(&http.Transport{MaxIdleConnsPerHost: idleConnections, DisableCompression: true})
	proxy.ErrorLog = log.New(io.Discard, "", 0)
	return httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		time.Sleep(delay)
		proxy.ServeHTTP(w, r)
	})), nil
}
