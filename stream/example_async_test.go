package stream_test

import (
	"context"
	"errors"
	"fmt"

	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/stream"
)

func ExampleAsync() {
	prices := map[string]int{"tea": 3, "ink": 12}
	job := stream.NewJob("prices")
	items := stream.From(job, memory.Source([]string{"ink", "tea", "sand", "ink"}, nil), stream.NoWatermarks[string]())
	priced := stream.Async(items, stream.AsyncSpec[string, string]{
		// The slow call is typically a request. ctx cancels it when it times out.
		Call: func(ctx context.Context, item *string, emit func(string)) error {
			price, ok := prices[*item]
			if !ok {
				return errors.New("no price")
			}
			emit(fmt.Sprintf("%s costs %d", *item, price))
			return ctx.Err()
		},
		Failed: func(item *string, err error, emit func(string)) error {
			emit(fmt.Sprintf("%s: %v", *item, err))
			return nil
		},
	})
	collected := memory.Collect[string]()
	priced.To(collected)
	if _, err := local.Run(context.Background(), job, local.Config{}); err != nil {
		fmt.Println(err)
	}
	for _, line := range collected.Values() {
		fmt.Println(line)
	}
	// Output:
	// ink costs 12
	// tea costs 3
	// sand: no price
	// ink costs 12
}
