package rabbitmq

import (
	"crypto/tls"
	"log/slog"
	"net"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors"
)

type panickingCache struct{ tls.ClientSessionCache }

func (panickingCache) Get(string) (*tls.ClientSessionState, bool) { panic("in the loop") }

func TestAPanicOfAConsumerFailsItsReader(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	c := &consumer{
		broker: &Broker{URLs: []string{"amqp://" + l.Addr().String()}, TLS: &tls.Config{ClientSessionCache: panickingCache{}}},
		reader: &connectors.ReaderContext{Log: slog.Default(), Wake: func() {}},
	}
	ctx := c.start()
	defer c.close()
	expect := func(text string) {
		t.Helper()
		if d := <-c.out; !connectors.IsPermanent(d.err) || !strings.Contains(d.err.Error(), text) {
			t.Errorf("%v, want %q", d.err, text)
		}
	}
	expect("panic: in the loop")
	c.background(ctx, func() { panic("beside it") })
	expect("panic: beside it")
}
