// Package cep finds patterns in a keyed stream: complex event processing, with the semantics of FlinkCEP.
//
//	fraud := cep.Begin[Payment]("probe").Where(isSmall).OneOrMore().Consecutive().
//		Next("cashout").Where(isLarge).
//		Within(time.Minute).AfterMatch(cep.SkipPastLastEvent())
//	alerts := cep.Select(stream.KeyBy(payments, cardOf), fraud, func(card string, m cep.Match[Payment]) Alert {
//		return Alert{Card: card, Probes: m.Count("probe"), Amount: m.Last("cashout").Amount}
//	}, stream.UID("fraud"))
//
// Events are matched in the order of their event times, once the watermark has passed them. Process also reports
// partial matches that time out, and can match in processing time. ProcessRules matches patterns that are added and
// replaced while the job runs. docs/go/cep.md describes the pattern language.
//
// The operator queues the events of each key until they are due, and then passes them to the pattern's automaton. The
// queue and the partial matches are keyed state, and timers end the matches that exceed their time.
//
// Reading order: pattern.go, conditions.go, skip.go, process.go, operator.go, queue.go, inbox.go; then rules.go and
// ruleset.go. The automaton is in internal/nfa. Patterns are built in the user's program; their conditions run in
// subtasks, possibly several at once.
//
//	I1  A Pattern is immutable: each method returns a new one, so a prefix can be shared.
//	I2  The results in event time depend only on the events that are not late, their times, and the order of arrival
//	    of those with equal times.
//	I3  A key without waiting events and partial matches has no state.
package cep
