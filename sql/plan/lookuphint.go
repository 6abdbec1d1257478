package plan

import (
	"slices"
	"strconv"
	"strings"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/types"
)

// lookupRetry reads the retry options of the current SELECT's hint LOOKUP for a table, which has one of these names.
func (p *planner) lookupRetry(names ...string) (retry exec.LookupRetry, _ error) {
	if p.alive == nil {
		return retry, nil
	}
	for i, h := range p.alive.lookups {
		o := map[string]string{}
		for _, option := range h.Options {
			o[option.Key] = option.Value
		}
		if !slices.Contains(names, o["table"]) {
			continue
		}
		p.alive.lookups = slices.Delete(p.alive.lookups, i, i+1)
		delay, err := types.ParseDuration(o["fixed-delay"])
		attempts, _ := strconv.Atoi(o["max-attempts"])
		if !strings.EqualFold(o["retry-predicate"], "lookup_miss") || !strings.EqualFold(o["retry-strategy"], "fixed_delay") ||
			err != nil || delay < 0 || attempts < 1 {
			return retry, at(h, "a LOOKUP hint with retries needs all of 'retry-predicate' = 'lookup_miss', 'retry-strategy' = 'fixed_delay', "+
				"'fixed-delay' = a duration such as '10s', and 'max-attempts' = a positive integer")
		}
		return exec.LookupRetry{Attempts: attempts, Delay: delay}, nil
	}
	return retry, nil
}

// asksForRetries reports whether a hint is a LOOKUP with any of the retry options.
func asksForRetries(h ast.Hint) bool {
	return h.Name == "LOOKUP" && slices.ContainsFunc(h.Options, func(o ast.Option) bool {
		return strings.HasPrefix(o.Key, "retry-") || o.Key == "fixed-delay" || o.Key == "max-attempts"
	})
}
