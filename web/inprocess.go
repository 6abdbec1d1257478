package web

import (
	"bytes"
	"cmp"
	"context"
	"io"
	"net/http"
	"strconv"
)

// InProcess returns the transport for a client in the node's own process. It calls the handlers of the routes on the caller's
// goroutine, so a call needs no connection, and has the checks and the audit of a request. It has the rights of the cluster, or those of
// its security.UserHeader. Answers are buffered, so it does not serve streams without an end.
func (s *Server) InProcess() http.RoundTripper { return inProcess{s} }

type inProcess struct{ server *Server }

func (t inProcess) RoundTrip(r *http.Request) (_ *http.Response, err error) {
	ctx, cancel := context.WithCancel(t.server.life) // the caller's values may be those of another request
	defer cancel()
	defer context.AfterFunc(r.Context(), cancel)()
	call := r.Clone(ctx)
	call.RemoteAddr, call.Body = r.URL.Host, cmp.Or[io.ReadCloser](r.Body, http.NoBody)
	defer func() { _ = call.Body.Close() }()
	if err := cmp.Or(r.Context().Err(), ctx.Err()); err != nil {
		return nil, err
	}
	if token := t.server.cfg.Token; token != "" {
		call.Header.Set("Authorization", "Bearer "+token)
	}
	defer func() {
		if recover() != nil { // ServeHTTP has logged it
			err = http.ErrAbortHandler
		}
	}()
	w := &bufferedAnswer{statusWriter: statusWriter{header: http.Header{}}}
	t.server.ServeHTTP(w, call)
	interrupted := w.status == 0 || w.status >= http.StatusInternalServerError && ctx.Err() != nil
	if length := w.header.Get("Content-Length"); interrupted || length != "" && length != strconv.Itoa(w.body.Len()) {
		return nil, cmp.Or(r.Context().Err(), ctx.Err(), io.ErrUnexpectedEOF) // a forwarded answer may break off
	}
	return &http.Response{Status: http.StatusText(w.status), StatusCode: w.status, Header: w.header, Body: io.NopCloser(&w.body)}, nil
}

// bufferedAnswer keeps all that a handler writes.
type bufferedAnswer struct {
	statusWriter
	body bytes.Buffer
}

func (w *bufferedAnswer) Write(b []byte) (int, error) {
	w.status = cmp.Or(w.status, http.StatusOK)
	return w.body.Write(b)
}

// Flush implements http.Flusher.
func (*bufferedAnswer) Flush() {}
