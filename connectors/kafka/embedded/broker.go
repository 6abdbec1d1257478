package embedded

import (
	"fmt"
	"io"
	"net"
	"os"
	"strconv"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"
)

// DefaultPartitions is how many partitions a topic gets that is made by writing to it.
const DefaultPartitions = 4

// Config says how a broker runs. The zero Config is one on a free port that keeps nothing.
type Config struct {
	// Address is where it listens, as HOST:PORT; "" is a free port of 127.0.0.1.
	Address string
	// Dir keeps the topics; "" keeps them in memory. One process at a time may use it.
	Dir string
	// Partitions is how many partitions a topic gets that is made by writing to it; DefaultPartitions for 0.
	Partitions int
	// Log gets the broker's warnings, a line each; nil for nobody.
	Log io.Writer
	// Broker are broker settings, such as "transaction.max.timeout.ms".
	Broker map[string]string
}

// Broker is a running broker.
type Broker struct {
	cluster *kfake.Cluster
	address string
}

// Start starts a broker.
func Start(c Config) (*Broker, error) {
	if c.Address == "" {
		c.Address = "127.0.0.1:0"
	}
	host, port, err := net.SplitHostPort(c.Address)
	if err != nil {
		return nil, fmt.Errorf("kafka: the broker's address %q is not HOST:PORT: %w", c.Address, err)
	}
	n, err := strconv.ParseUint(port, 10, 16)
	if err != nil {
		return nil, fmt.Errorf("kafka: the broker's port %q is invalid", port)
	}
	if c.Partitions < 0 {
		return nil, fmt.Errorf("kafka: %d partitions are too few", c.Partitions)
	}
	if c.Partitions == 0 {
		c.Partitions = DefaultPartitions
	}
	listen := func(network, _ string) (net.Listener, error) { return net.Listen(network, c.Address) }
	opts := []kfake.Opt{
		kfake.Ports(int(n)), kfake.ListenFn(listen), kfake.AllowAutoTopicCreation(), kfake.DefaultNumPartitions(c.Partitions),
		kfake.ClusterID("weir"), kfake.BrokerConfigs(c.Broker), kfake.MaxVersions(versions()),
	}
	if c.Dir != "" {
		if err := os.MkdirAll(c.Dir, 0o777); err != nil {
			return nil, fmt.Errorf("kafka: the broker's directory: %w", err)
		}
		opts = append(opts, kfake.DataDir(c.Dir))
	}
	if c.Log != nil {
		opts = append(opts, kfake.WithLogger(kfake.BasicLogger(c.Log, kfake.LogLevelWarn)))
	}
	cluster, err := kfake.NewCluster(opts...)
	if err != nil {
		return nil, fmt.Errorf("kafka: the broker does not start: %w", err)
	}
	answerUnknownGroups(cluster)
	b := &Broker{cluster: cluster, address: net.JoinHostPort(host, port)}
	if all := cluster.ListenAddrs(); len(all) > 0 {
		b.address = all[0]
	}
	return b, nil
}

// versions are the requests that the broker offers. DescribeTopicPartitions is not among them: kfake answers it with null
// lists, on which Java's admin client fails. Without it, that client describes topics by Metadata requests.
// For the same reason CreateTopics ends at the last version whose response has no settings.
func versions() *kversion.Versions {
	v := kversion.Stable()
	v.SetMaxKeyVersion(kmsg.DescribeTopicPartitions.Int16(), -1)
	v.SetMaxKeyVersion(kmsg.CreateTopics.Int16(), 4)
	return withoutOptionalFeatures(v)
}

// withoutOptionalFeatures leaves out the ranges of features that begin at level 0, which older Java clients reject.
// Apache Kafka does the same for those clients. The levels in force stay.
func withoutOptionalFeatures(v *kversion.Versions) *kversion.Versions {
	var r kmsg.ApiVersionsResponse
	v.EachMaxKeyVersion(func(key, version int16) {
		r.ApiKeys = append(r.ApiKeys, kmsg.ApiVersionsResponseApiKey{ApiKey: key, MaxVersion: version})
	})
	v.EachSupportedFeature(func(name string, low, high int16) {
		if low > 0 {
			feature := kmsg.ApiVersionsResponseSupportedFeature{Name: name, MinVersion: low, MaxVersion: high}
			r.SupportedFeatures = append(r.SupportedFeatures, feature)
		}
	})
	v.EachFinalizedFeature(func(name string, level int16) {
		r.FinalizedFeatures = append(r.FinalizedFeatures, kmsg.ApiVersionsResponseFinalizedFeature{Name: name, MaxVersionLevel: level})
	})
	return kversion.FromApiVersionsResponse(&r)
}

// Address is where clients reach it.
func (b *Broker) Address() string { return b.address }

// Close stops it, and writes out what it keeps.
func (b *Broker) Close() { b.cluster.Close() }
