package session

import (
	"fmt"
	"maps"
	"strings"

	"github.com/weirstream/weir/internal/jobconfig"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/connector"
	"github.com/weirstream/weir/sql/plan"
)

// The settings for rows whose expressions fail. They mirror the table options 'scan.on-error' and 'scan.dead-letter.path'.
const (
	keyOnError    = "table.exec.on-error"
	keyDeadLetter = "table.exec.dead-letter.path"
)

// onError is fail, skip or dead-letter.
func (s Settings) onError() string {
	switch {
	case s[keyOnError] != "":
		return strings.ToLower(strings.TrimSpace(s[keyOnError]))
	case s[keyDeadLetter] != "":
		return "dead-letter"
	}
	return "fail"
}

// errorPolicy reads the settings for failing expressions into p.
func (s Settings) errorPolicy(p *plan.Settings) (err error) {
	p.SkipErrors = s.onError() != "fail"
	if p.SkipErrors && s[keyDeadLetter] != "" {
		if p.DeadLetters, err = connector.DeadLetterDirectory(s[keyDeadLetter]); err != nil {
			return fmt.Errorf("%s: %w", keyDeadLetter, err)
		}
	}
	return nil
}

// checkErrorPolicy is for a job that is about to start. SET cannot check this, because it takes one setting at a time.
func (s Settings) checkErrorPolicy() error {
	if s.onError() == "dead-letter" && s[keyDeadLetter] == "" {
		return fmt.Errorf("'%s' = 'dead-letter' needs a directory: SET '%s'", keyOnError, keyDeadLetter)
	}
	var p plan.Settings
	if err := s.errorPolicy(&p); err != nil || p.DeadLetters == nil {
		return err
	}
	if err := p.DeadLetters.Check(); err != nil {
		return fmt.Errorf("%s: %w", keyDeadLetter, err)
	}
	return nil
}

// withErrorPolicy returns a materialized table with the session's settings for failing expressions, if it has any. The
// table keeps all other settings from its creation, but could never pass a bad row with those alone.
func (s *Session) withErrorPolicy(e *catalog.Entry) *catalog.Entry {
	if s.Settings[keyOnError] == "" && s.Settings[keyDeadLetter] == "" {
		return e
	}
	changed, m := *e, *e.Materialized
	changed.Materialized, m.Settings = &m, maps.Clone(m.Settings)
	for _, key := range []string{keyOnError, keyDeadLetter} {
		delete(m.Settings, key)
		if value := s.Settings[key]; value != "" {
			m.Settings[key] = value
		}
	}
	if Settings(e.Materialized.Settings).skipsErrors() && !Settings(m.Settings).skipsErrors() {
		m.Settings[jobconfig.RetractErrors] = "false" // it has not counted the rows that it has skipped, and may get their retractions
	}
	return &changed
}

func (s Settings) skipsErrors() bool { return s.onError() != "fail" }

// withRetractedErrors returns the settings of a table with a new query. Tables of release 0.5 lack the key, and keep failing their job.
func withRetractedErrors(own Settings) Settings {
	if own.skipsErrors() {
		return own
	}
	set := Settings{jobconfig.RetractErrors: "true"}
	maps.Copy(set, own)
	return set
}

// warnOfFailingRows is for RESUME of a table whose job runs, and whose query fails for some rows.
func (s *Session) warnOfFailingRows(e *catalog.Entry) {
	if s.Settings.skipsErrors() {
		s.warn("the rows for which " + e.Path[2] + " fails now are left out, but are not counted or written as dead letters")
	} else {
		s.warn("materialized table " + e.Path[2] + " needs no RESUME: it recovers when its failing rows are corrected or deleted")
	}
}
