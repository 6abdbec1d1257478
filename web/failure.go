package web

import (
	"context"
	"errors"
	"fmt"
	"net/http"
)

// NotFound is what does not exist: 404.
type NotFound struct{ Text string }

// Invalid is a request that can never be carried out: 400.
type Invalid struct{ Text string }

// Conflict is what the present state does not allow: 409.
type Conflict struct{ Text string }

// Forbidden is what the settings of the cluster do not allow: 403.
type Forbidden struct{ Text string }

// Unavailable is what may be possible later: 503.
type Unavailable struct{ Text string }

// NotLeader says that another process must answer. The API forwards the request there.
type NotLeader struct {
	// Leader is the URL of the leader's API, such as http://10.0.0.1:8081; "" when nobody leads.
	Leader string
}

func (e *NotFound) Error() string    { return e.Text }
func (e *Invalid) Error() string     { return e.Text }
func (e *Conflict) Error() string    { return e.Text }
func (e *Forbidden) Error() string   { return e.Text }
func (e *Unavailable) Error() string { return e.Text }

func (e *NotLeader) Error() string {
	if e.Leader == "" {
		return "the cluster has no leader right now: it elects one within seconds if more than half of its jobmanager nodes live; ask again"
	}
	return "this node does not lead: ask " + e.Leader
}

// NotFoundf makes a NotFound.
func NotFoundf(format string, args ...any) error { return &NotFound{fmt.Sprintf(format, args...)} }

// Invalidf makes an Invalid.
func Invalidf(format string, args ...any) error { return &Invalid{fmt.Sprintf(format, args...)} }

// Conflictf makes a Conflict.
func Conflictf(format string, args ...any) error { return &Conflict{fmt.Sprintf(format, args...)} }

// Unavailablef makes an Unavailable.
func Unavailablef(format string, args ...any) error {
	return &Unavailable{fmt.Sprintf(format, args...)}
}

// WithStatus makes the error that another node has answered.
func WithStatus(status int, text string) error { return &answered{status, text} }

type answered struct {
	status int
	text   string
}

func (e *answered) Error() string { return e.text }

// status is that of an answer with err.
func status(err error) int {
	var (
		notFound    *NotFound
		invalid     *Invalid
		conflict    *Conflict
		forbidden   *Forbidden
		unavailable *Unavailable
		notLeader   *NotLeader
		tooLarge    *http.MaxBytesError
		relayed     *answered
	)
	switch {
	case errors.As(err, &relayed):
		return relayed.status
	case errors.As(err, &notFound):
		return http.StatusNotFound
	case errors.As(err, &invalid):
		return http.StatusBadRequest
	case errors.As(err, &conflict):
		return http.StatusConflict
	case errors.As(err, &forbidden):
		return http.StatusForbidden
	case errors.As(err, &unavailable), errors.As(err, &notLeader):
		return http.StatusServiceUnavailable
	case errors.As(err, &tooLarge):
		return http.StatusRequestEntityTooLarge
	case errors.Is(err, errPeerQueryTooLong):
		return http.StatusRequestURITooLong
	case errors.Is(err, context.DeadlineExceeded):
		return http.StatusGatewayTimeout
	}
	return http.StatusInternalServerError
}

// failures is Flink's form of an error.
type failures struct {
	Errors []string `json:"errors"`
}
