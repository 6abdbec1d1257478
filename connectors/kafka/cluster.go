package kafka

import (
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// DefaultGiveUp is how long all brokers may be unreachable before a source or sink fails. It is longer than a broker
// restart or a leader election takes.
const DefaultGiveUp = 2 * time.Minute

// Cluster describes how to connect to a Kafka cluster.
type Cluster struct {
	// Brokers are the bootstrap servers, as HOST:PORT. The port defaults to 9092.
	Brokers []string
	// ClientID identifies the client in the brokers' logs and quotas. The default is "weir".
	ClientID string
	// TLS configures encryption; nil disables it. Put a client certificate into its Certificates.
	TLS *tls.Config
	// SASL configures authentication; nil disables it.
	SASL *SASL
	// GiveUp is how long all brokers may be unreachable before the job fails; 0 means DefaultGiveUp.
	GiveUp time.Duration

	tuning tuning // by ClusterOf
}

func (c *Cluster) check() error {
	if len(c.Brokers) == 0 {
		return errors.New("kafka: no Brokers were given: at least one address, such as 127.0.0.1:9092")
	}
	for _, b := range c.Brokers {
		if strings.TrimSpace(b) != b || b == "" || strings.ContainsAny(b, ",/") {
			return fmt.Errorf("kafka: broker %q is not HOST:PORT", b)
		}
		if _, _, err := net.SplitHostPort(b); err != nil && strings.Contains(b, ":") && net.ParseIP(b) == nil {
			return fmt.Errorf("kafka: broker %q is not HOST:PORT: %w", b, err)
		}
	}
	if c.SASL != nil {
		if _, err := c.SASL.mechanism(); err != nil {
			return err
		}
	}
	if c.GiveUp < 0 {
		return fmt.Errorf("kafka: GiveUp %v is negative", c.GiveUp)
	}
	return nil
}

func (c *Cluster) giveUp() time.Duration {
	if c.GiveUp == 0 {
		return DefaultGiveUp
	}
	return c.GiveUp
}

// client connects when it is first used.
func (c *Cluster) client(log *slog.Logger, more ...kgo.Opt) (*kgo.Client, error) {
	return c.pacedClient(log, nil, more...)
}

// pacedClient is client for a reader. p may be nil.
func (c *Cluster) pacedClient(log *slog.Logger, p *pacer, more ...kgo.Opt) (*kgo.Client, error) {
	id := c.ClientID
	if id == "" {
		id = "weir"
	}
	opts := []kgo.Opt{kgo.SeedBrokers(c.Brokers...), kgo.ClientID(id), kgo.WithLogger(logger{log})}
	if p != nil {
		opts = append(opts, kgo.Dialer(p.dialer(c)), kgo.WithHooks(p))
	} else {
		opts = append(opts, kgo.Dialer(c.dial))
	}
	if c.SASL != nil {
		m, err := c.SASL.mechanism()
		if err != nil {
			return nil, err
		}
		opts = append(opts, kgo.SASL(m))
	}
	cl, err := kgo.NewClient(slices.Concat(opts, more, c.tuning.all)...) // the last word is that of people
	if err != nil {
		return nil, fmt.Errorf("kafka: %w", err)
	}
	return cl, nil
}

// logger hands the client's warnings on.
type logger struct{ log *slog.Logger }

func (l logger) Level() kgo.LogLevel {
	if l.log == nil {
		return kgo.LogLevelNone
	}
	return kgo.LogLevelWarn
}

func (l logger) Log(level kgo.LogLevel, msg string, keyvals ...any) {
	if level == kgo.LogLevelError {
		l.log.Error("kafka: "+msg, keyvals...)
		return
	}
	l.log.Warn("kafka: "+msg, keyvals...)
}
