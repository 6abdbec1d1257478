package vaulttest

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
)

type fake struct {
	token string

	// mu guards what follows.
	mu                  sync.Mutex
	stored              map[string]string // JSON by path, and plaintexts by ciphertext
	version, minVersion int
}

func (f *fake) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	f.mu.Lock()
	defer f.mu.Unlock()
	body, _ := io.ReadAll(r.Body) // a broken request is answered as an empty one
	status, answer := http.StatusForbidden, `{"errors":["permission denied"]}`
	if r.Header.Get("X-Vault-Token") == f.token {
		status, answer = f.answer(r.Method, strings.TrimPrefix(r.URL.Path, "/v1/"), body)
	}
	w.WriteHeader(status)
	_, _ = io.WriteString(w, answer) // the client may have gone
}

func (f *fake) answer(method, path string, body []byte) (status int, answer string) {
	var in struct {
		Plaintext, Ciphertext string
		Data                  json.RawMessage
		MinVersion            int `json:"min_decryption_version"`
	}
	_ = json.Unmarshal(body, &in) // a GET has no body
	switch {
	case path == "transit/encrypt/weir":
		ciphertext := fmt.Sprintf("vault:v%d:%s", f.version, rand.Text())
		f.stored[ciphertext] = in.Plaintext
		return http.StatusOK, fmt.Sprintf(`{"data":{"ciphertext":%q}}`, ciphertext)
	case path == "transit/decrypt/weir":
		var version int
		if _, err := fmt.Sscanf(in.Ciphertext, "vault:v%d:", &version); err != nil || version < f.minVersion || f.stored[in.Ciphertext] == "" {
			return http.StatusBadRequest, `{"errors":["ciphertext or signature version is disallowed by policy (too old)"]}`
		}
		return http.StatusOK, fmt.Sprintf(`{"data":{"plaintext":%q}}`, f.stored[in.Ciphertext])
	case path == "transit/keys/weir/rotate":
		f.version++
	case path == "transit/keys/weir/config":
		f.minVersion = in.MinVersion
	case method == http.MethodPost && strings.HasPrefix(path, "secret/data/"):
		f.stored[path] = fmt.Sprintf(`{"data":%s,"metadata":{"version":1}}`, in.Data)
	case method == http.MethodPost:
		f.stored[path] = string(body)
	case f.stored[path] == "":
		return http.StatusNotFound, `{"errors":[]}`
	default:
		return http.StatusOK, `{"data":` + f.stored[path] + `}`
	}
	return http.StatusNoContent, ""
}
