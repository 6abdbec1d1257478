package session

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/weirstream/weir/sql/plan"
)

// The settings of the optimizer. All but the first two are Flink's.
const (
	keyDisabledRules    = "table.optimizer.disabled-rules"
	keyStatistics       = "table.optimizer.statistics"
	keySourceStatistics = "table.optimizer.source.report-statistics-enabled"
	keyJoinReorder      = "table.optimizer.join-reorder-enabled"
	keyBroadcast        = "table.optimizer.join.broadcast-threshold"
	keyAggPhases        = "table.optimizer.agg-phase-strategy"
)

// optimizer reads the settings of the optimizer into p.
func (s Settings) optimizer(p *plan.Settings) (err error) {
	if p.Disabled, err = plan.ParseRules(s[keyDisabledRules]); err != nil {
		return fmt.Errorf("%s: %w", keyDisabledRules, err)
	}
	p.NoSourceStatistics = strings.EqualFold(s[keySourceStatistics], "false")
	if strings.EqualFold(s[keyJoinReorder], "false") {
		p.Disabled = append(p.Disabled, plan.JoinReordering)
	}
	switch strings.ToUpper(s[keyAggPhases]) {
	case "", "AUTO":
	case "TWO_PHASE":
		p.TwoPhase = true
	case "ONE_PHASE":
		p.Disabled = append(p.Disabled, plan.TwoPhaseAggregation)
	default:
		return fmt.Errorf("%s is %q, but must be AUTO, ONE_PHASE or TWO_PHASE", keyAggPhases, s[keyAggPhases])
	}
	if text := s[keyBroadcast]; text != "" {
		if _, err := fmt.Sscanf(text+"\n", "%d\n", &p.BroadcastThreshold); err != nil {
			return fmt.Errorf("%s is %q, but must be a number of bytes, or -1 for no broadcasts", keyBroadcast, text)
		}
		if p.BroadcastThreshold == 0 { // which would be the default
			p.BroadcastThreshold = -1
		}
	}
	if text := s[keyStatistics]; text != "" {
		d := json.NewDecoder(strings.NewReader(text))
		d.DisallowUnknownFields()
		if err := d.Decode(&p.Statistics); err != nil {
			return fmt.Errorf(`%s must be like {"orders": {"rows": 1000, "columns": {"id": {"distinct": 1000}}}}: %w`, keyStatistics, err)
		}
	}
	return nil
}

// pinnedStatistics returns the statements that make another process, or a recovery, optimize a job by the same statistics.
// Its tables may have grown by then, and other statistics could give another plan.
func pinnedStatistics(j *plan.Job) []string {
	if !j.Optimized() {
		return nil
	}
	text, _ := json.Marshal(j.Statistics()) // whose numbers are finite
	return []string{
		fmt.Sprintf("SET '%s' = '%s'", keyStatistics, strings.ReplaceAll(string(text), "'", "''")),
		fmt.Sprintf("SET '%s' = 'false'", keySourceStatistics),
	}
}
