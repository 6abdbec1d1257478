package kafka

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/weirstream/weir/connectors/kafka/embedded"
)

// kafka-clients 3.4 closes the connection to a broker that supports a feature from level 0.
func TestEmbeddedBrokerSuitsOlderJavaClients(t *testing.T) {
	b, err := embedded.Start(embedded.Config{})
	if err != nil {
		t.Fatal(err)
	}
	defer b.Close()
	client, err := kgo.NewClient(kgo.SeedBrokers(b.Address()))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	versions, err := kmsg.NewPtrApiVersionsRequest().RequestWith(t.Context(), client)
	if err != nil || len(versions.FinalizedFeatures) == 0 {
		t.Fatalf("got %+v, %v", versions, err)
	}
	for _, f := range versions.SupportedFeatures {
		if f.MinVersion < 1 {
			t.Errorf("%s begins at level %d", f.Name, f.MinVersion)
		}
	}
}
