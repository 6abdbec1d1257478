package web

import (
	"bytes"
	"context"
	"io"
	"mime/multipart"
	"net/http"
	"strings"
	"testing"
)

// TestFlinkUpload sends a file as curl -F does, in two pieces.
func TestFlinkUpload(t *testing.T) {
	s := serve(t, newFake("a"))
	var body bytes.Buffer
	form := multipart.NewWriter(&body)
	part, err := form.CreateFormFile("jarfile", "orders")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := part.Write(bytes.Repeat([]byte("x"), MaxPiece+3)); err != nil {
		t.Fatal(err)
	}
	if err := form.Close(); err != nil {
		t.Fatal(err)
	}
	resp, err := http.Post(s.url+"/v1/jars/upload", form.FormDataContentType(), &body)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = resp.Body.Close() }()
	text, err := io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode != 200 || !strings.Contains(string(text), `_orders","status":"success"}`) {
		t.Errorf("%d %s %v", resp.StatusCode, text, err)
	}
	told := s.fake.heard()
	if len(told) != 3 || !strings.HasPrefix(told[0], "piece 0 of ") || !strings.HasSuffix(told[1], ": xxx") || !strings.HasPrefix(told[2], "complete ") {
		t.Errorf("%d calls", len(told))
	}
}

func (*fakeCluster) AskCoordinator(_ context.Context, _ string, request []byte) ([]byte, error) {
	return request, nil
}
