package logical

import (
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// Plans and operators share these terms. Packages opspec and rowdata document them.
type (
	Aggregate   = opspec.Aggregate
	Band        = opspec.Band
	Conflict    = opspec.Conflict
	Edge        = opspec.Edge
	Expansion   = opspec.Expansion
	JoinKind    = opspec.JoinKind
	LookupRetry = opspec.LookupRetry
	MatchExpr   = opspec.MatchExpr
	MatchRead   = opspec.MatchRead
	OpCode      = opspec.OpCode
	OpCodes     = opspec.OpCodes
	Order       = rowdata.Order
	Pattern     = opspec.Pattern
	Side        = opspec.Side
	Skip        = opspec.Skip
	Span        = opspec.Span
	WindowKind  = opspec.WindowKind
)

// The kinds of joins, windows and set operations.
const (
	Inner, LeftOuter, RightOuter, FullOuter = opspec.Inner, opspec.LeftOuter, opspec.RightOuter, opspec.FullOuter
	Semi, Anti                              = opspec.Semi, opspec.Anti
	Tumble, Hop, Cumulate, Session          = opspec.Tumble, opspec.Hop, opspec.Cumulate, opspec.Session
	Intersect, Except                       = opspec.Intersect, opspec.Except
)

// When OVER emits a row, where MATCH_RECOGNIZE looks for the next match, and which row of a key a sink gets.
const (
	ByWatermark, ByArrival, OnEveryChange, AtTheEnd = opspec.ByWatermark, opspec.ByArrival, opspec.OnEveryChange, opspec.AtTheEnd
	PastLastRow, ToNextRow, ToFirst, ToLast         = opspec.PastLastRow, opspec.ToNextRow, opspec.ToFirst, opspec.ToLast
	KeepNewest, KeepOldest, Refuse                  = opspec.KeepNewest, opspec.KeepOldest, opspec.FailOnConflict
)
