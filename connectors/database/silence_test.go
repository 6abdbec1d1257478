package database_test

import (
	"bytes"
	"io"
	"net"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/database"
)

// muting passes on what a client sends, up to a word.
type muting struct {
	server io.Writer
	word   string
}

func (m *muting) Write(b []byte) (int, error) {
	if bytes.Contains(bytes.ToUpper(b), []byte(m.word)) {
		m.server = io.Discard
	}
	return m.server.Write(b)
}

// silentFrom is the URL of a proxy of s. Each connection stays open but falls silent when its client has sent a word.
func silentFrom(t *testing.T, s *server, word string) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	u, _ := url.Parse(s.config.URL)
	pass := func(client net.Conn) {
		defer client.Close()
		if to, err := net.Dial("tcp", u.Host); err == nil {
			defer to.Close()
			go func() { _, _ = io.Copy(client, to) }() // ends with the client
			_, _ = io.Copy(&muting{to, word}, client)
		}
	}
	go func() { // ends with the listener
		for client, err := l.Accept(); err == nil; client, err = l.Accept() {
			go pass(client) // ends with the client
		}
	}()
	return strings.Replace(s.config.URL, u.Host, l.Addr().String(), 1)
}

// A write gives up on a server that falls silent, at each step of its transaction. The job may try again.
func TestSilentServer(t *testing.T) {
	database.AllowShortSilence(t)
	each(t, func(t *testing.T, s *server) {
		s.exec("CREATE TABLE notes (id INT)")
		for word, table := range map[string]string{"": "notes", "START": "notes", "INSERT": "notes", "COMMIT": "notes", "ROLLBACK": "missing"} {
			db, err := database.Server{URL: silentFrom(t, s, word), GiveUp: 300 * time.Millisecond}.Open()
			if err != nil {
				t.Fatal(err)
			}
			rows, done := db.NewBatch(table, []string{"id"}, nil), make(chan error, 1)
			rows.Add([]any{1}, false)
			go func() { // ends with the server at the latest
				defer db.Close()
				done <- rows.Write(t.Context())
			}()
			select {
			case err := <-done:
				if err == nil || connectors.IsPermanent(err) || !strings.Contains(err.Error(), "has not answered") {
					t.Errorf("silent from %q on: %v", word, err)
				}
			case <-time.After(2 * time.Minute):
				t.Errorf("silent from %q on: the write does not end", word)
			}
		}
	})
}
