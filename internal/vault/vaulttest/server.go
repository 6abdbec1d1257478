package vaulttest

import (
	"crypto/rand"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/weirstream/weir/internal/portblock"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/internal/vault"
)

// Key is the key that the server's transit engine has.
const Key = "transit/weir"

// Server has version 2 of the key-value engine at secret/, version 1 at kv/, and Key.
type Server struct {
	vault.Config
	// Down makes the server answer as a sealed one does.
	Down atomic.Bool

	t       *testing.T
	token   string
	handler http.Handler
}

// Start starts a server, which ends with the test.
func Start(t *testing.T) *Server {
	t.Helper()
	s := &Server{t: t, token: rand.Text()}
	s.TokenFile = filepath.Join(t.TempDir(), "token")
	if err := os.WriteFile(s.TokenFile, []byte(s.token+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	s.handler = &fake{token: s.token, stored: map[string]string{}, version: 1, minVersion: 1}
	if executable := os.Getenv("WEIR_TEST_VAULT"); executable != "" {
		s.startReal(executable)
	}
	front := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if s.Down.Load() {
			http.Error(w, `{"errors":["Vault is sealed"]}`, http.StatusServiceUnavailable)
			return
		}
		s.handler.ServeHTTP(w, r)
	}))
	t.Cleanup(front.Close)
	s.Address = front.URL
	return s
}

func (s *Server) startReal(executable string) {
	address := portblock.Address(portblock.For(s.t))
	cmd := exec.CommandContext(s.t.Context(), executable, "server", "-dev", "-dev-no-store-token", "-dev-listen-address", address)
	cmd.Env = []string{"VAULT_DEV_ROOT_TOKEN_ID=" + s.token, "HOME=" + s.t.TempDir()}
	if err := cmd.Start(); err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() { _ = cmd.Wait() }) // it was killed
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: address})
	proxy.ErrorHandler = func(w http.ResponseWriter, _ *http.Request, _ error) { w.WriteHeader(http.StatusBadGateway) }
	s.handler = proxy
	s.Post("sys/mounts/transit", `{"type":"transit"}`)
	s.Post("sys/mounts/kv", `{"type":"kv"}`)
	s.Post("transit/keys/weir", "{}")
}

// Post sends JSON to a path as the root user. It retries while a real server starts.
func (s *Server) Post(path, body string) {
	s.t.Helper()
	wait.For(s.t, "Vault accepts "+path, func() error {
		r, w := httptest.NewRequestWithContext(s.t.Context(), http.MethodPost, "/v1/"+path, strings.NewReader(body)), httptest.NewRecorder()
		r.Header.Set("X-Vault-Token", s.token)
		s.handler.ServeHTTP(w, r)
		if w.Code >= http.StatusMultipleChoices {
			return fmt.Errorf("%d %s", w.Code, w.Body)
		}
		return nil
	})
}
