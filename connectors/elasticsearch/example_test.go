package elasticsearch_test

import (
	"fmt"

	"github.com/weirstream/weir/connectors/elasticsearch"
)

func ExampleSink() {
	type Stock struct {
		Item string `json:"item"`
		Left int    `json:"left"`
	}
	sink := elasticsearch.Sink(elasticsearch.SinkConfig[Stock]{
		Cluster: elasticsearch.Cluster{Hosts: []string{"http://127.0.0.1:9200"}},
		Index:   "stock",
		Action: func(s *Stock, a *elasticsearch.Action) {
			if a.ID = s.Item; s.Left == 0 {
				a.Op = elasticsearch.Delete
			}
		},
	})
	fmt.Println(sink.Check()) // it does not connect
	// Output: <nil>
}
