package kafka

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/weirstream/weir/timeservice"
)

// contact knows since when no broker has answered. The client calls its hooks from goroutines of its own.
type contact struct {
	clock timeservice.Clock
	// mu guards what is below.
	mu    sync.Mutex
	since int64 // reading of the clock at the first failure after the last answer; 0 for none
	why   error
}

func newContact() *contact { return &contact{clock: timeservice.Wall{}} }

func (c *contact) failed(err error) {
	c.mu.Lock()
	if c.why = err; c.since == 0 {
		c.since = max(c.clock.Nanos(), 1)
	}
	c.mu.Unlock()
}

// OnBrokerConnect implements kgo.HookBrokerConnect.
func (c *contact) OnBrokerConnect(_ kgo.BrokerMetadata, _ time.Duration, _ net.Conn, err error) {
	if err != nil && !errors.Is(err, context.Canceled) {
		c.failed(err)
	}
}

// OnBrokerRead implements kgo.HookBrokerRead.
func (c *contact) OnBrokerRead(_ kgo.BrokerMetadata, _ int16, _ int, _, _ time.Duration, err error) {
	if err == nil {
		c.reset()
	}
}

// reset notes that a broker has answered.
func (c *contact) reset() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.since, c.why = 0, nil
}

var errSilent = errors.New("they are reachable, but report no error")

// reason returns the last connection error, or errSilent if no connection has failed since a broker last answered.
func (c *contact) reason() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.why == nil {
		return errSilent
	}
	return c.why
}

// refused reports whether a broker has turned the client's login down.
func refused(err error) bool {
	return errors.Is(err, errKerberos) || errors.Is(err, kerr.SaslAuthenticationFailed) || errors.Is(err, kerr.UnsupportedSaslMechanism) ||
		errors.Is(err, kerr.IllegalSaslState)
}

// lost returns an error if the brokers refuse the login, or if a connection has failed and no broker has answered for the given time since.
func (c *contact) lost(after time.Duration) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if refused(c.why) {
		return fmt.Errorf("kafka: the brokers refuse the client: %w", c.why)
	}
	if c.since == 0 || time.Duration(c.clock.Nanos()-c.since) < after {
		return nil
	}
	return fmt.Errorf("kafka: no broker has answered for %v: %w", after, c.why)
}
