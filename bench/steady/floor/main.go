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
	if len(os.Args) < 4 {
		log.Fatal("usage: floor BROKER INPUT OUTPUT [PARTITION...]")
	}
	input, offsets := kgo.ConsumeTopics(os.Args[2]), map[int32]kgo.Offset{}
	for _, arg := range os.Args[4:] {
		n, err := strconv.ParseInt(arg, 10, 32)
		if err != nil {
			log.Fatal(err)
		}
		offsets[int32(n)] = kgo.NewOffset().AtStart()
	}
	if len(offsets) > 0 {
		input = kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{os.Args[2]: offsets})
	}
	log.Fatal(filter(context.Background(), os.Args[1], input, os.Args[3]))
}

// filter returns only with an error.
func filter(ctx context.Context, broker string, input kgo.Opt, output string) error {
	client, err := kgo.NewClient(kgo.SeedBrokers(broker), input, kgo.FetchMaxWait(period), kgo.FetchMinBytes(fullFetch),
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
