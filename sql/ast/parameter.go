package ast

// Parameter is a value whose type follows from its context. Only the statements of PostgreSQL's clients have any.
type Parameter struct {
	At
	// Number is n for $n. It is 0 for a string literal that may stand for a value of another type, such as '5'.
	Number int
	// Text is that of the literal.
	Text string
}

func (*Parameter) expr() {}
