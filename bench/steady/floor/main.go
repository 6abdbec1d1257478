package main

import (
	"bytes"
	"context"
	"log"
	"os"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	// period is that of Weir's waves. The broker keeps each fetch for so long, unless it has fullFetch bytes.
	period, fullFetch = 75 * time.Millisecond, 1 << 20
	leastCents        = 500
)

func main() {
	if len(os.Args) != 4 {
		log.Fatal("usage: floor BROKER INPUT OUTPUT")
	}
	log.Fatal(filter(context.Background(), os.Args[1], os.Args[2], os.Args[3]))
}

// filter returns only with an error.
func filter(ctx context.Context, broker, input, output string) error {
	client, err := kgo.NewClient(kgo.SeedBrokers(broker), kgo.ConsumeTopics(input), kgo.FetchMaxWait(period), kgo.FetchMinBytes(fullFetch),
		kgo.DefaultProduceTopic(output), kgo.ProducerBatchCompression(kgo.NoCompression()))
	if err != nil {
		return err
	}
	defer client.Close()
	for {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			return err
		}
		var kept []*kgo.Record
		for r := range fetches.RecordsAll() {
			row, _, _ := bytes.Cut(r.Value, []byte(`,"ms":`))
			cents, err := strconv.Atoi(string(row[bytes.LastIndexByte(row, ':')+1:]))
			if err != nil {
				return err
			}
			if cents >= leastCents {
				kept = append(kept, kgo.SliceRecord(append(bytes.ToLower(row), '}')))
			}
		}
		if err := client.ProduceSync(ctx, kept...).FirstErr(); err != nil {
			return err
		}
	}
}
