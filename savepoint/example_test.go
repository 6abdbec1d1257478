package savepoint_test

import (
	"context"
	"fmt"
	"log"
	"maps"
	"os"

	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/savepoint"
	"github.com/weirstream/weir/stream"
)

// A new job starts with the balances from an older system.
func ExampleFillAccumulators() {
	type Payment struct {
		Account string
		Cents   int64
	}
	dir, err := os.MkdirTemp("", "balances")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)

	s := savepoint.New("bank")
	if err := savepoint.FillAccumulators(s, "balances", maps.All(map[string]int64{"ada": 1000, "bob": 50})); err != nil {
		log.Fatal(err)
	}
	if err := s.Write(dir); err != nil {
		log.Fatal(err)
	}

	job, out := stream.NewJob("bank"), memory.Collect[Payment]()
	payments := stream.From(job, memory.Source([]Payment{{"ada", 5}, {"eve", 7}}, nil), stream.NoWatermarks[Payment]())
	stream.Fold(stream.KeyBy(payments, func(p *Payment) string { return p.Account }),
		stream.Aggregate[Payment, int64]{Add: func(sum *int64, p *Payment) { *sum += p.Cents }},
		func(account string, sum *int64) Payment { return Payment{account, *sum} }, stream.UID("balances")).To(out)
	if _, err := local.Run(context.Background(), job, local.Config{Restore: dir}); err != nil {
		log.Fatal(err)
	}
	fmt.Println(out.Values())
	// Output: [{ada 1005} {eve 7}]
}

// A struct needs to declare only the fields of interest.
func ExampleRead() {
	s, err := savepoint.Open("../local/testdata/released/savepoint")
	if err != nil {
		log.Fatal(err)
	}
	for e, err := range savepoint.Read[int64, []struct{ Price float64 }](s, "process-1ced77a72fd2", "last") {
		if err != nil {
			log.Fatal(err)
		}
		if e.Key == 3 {
			fmt.Println(e.Value[:3])
		}
	}
	// Output: [{3} {10} {4}]
}
