package jdbc

import (
	"context"
	"fmt"
	"regexp"
)

// This file keeps a foreign column of MySQL that has AUTO_INCREMENT. The copy has numbered its rows from 1, so its numbers collide with
// those of the table.

var nextNumberOption = regexp.MustCompile(`\n\) ENGINE=\w+ AUTO_INCREMENT=(\d+)`)

// nextNumber returns the number that the table of a Swap would give its next row. information_schema has only a cached one.
func (s *store) nextNumber(ctx context.Context, w *swapping) (string, error) {
	var shown, definition string
	err := s.tx.QueryRowContext(ctx, "SHOW CREATE TABLE "+w.table.quoted).Scan(&shown, &definition)
	option := nextNumberOption.FindStringSubmatch(definition)
	if option == nil {
		return "1", err
	}
	return option[1], err
}

// carryNumbers runs the statement carry, which writes the table's foreign values into the copy. To avoid duplicates, it first shifts the
// copy's numbers above all that the table has used. Rows that still have such a number afterwards are new, and get the table's next
// numbers.
func (s *store) carryNumbers(ctx context.Context, w *swapping, carry string) error {
	next, err := s.nextNumber(ctx, w)
	if err != nil {
		return err
	}
	name, update := s.db.Names(w.numbered), "UPDATE "+s.quoted(w.From)+" c SET "
	return s.exec(ctx,
		fmt.Sprintf("SELECT GREATEST(%s - 1, COALESCE(MAX(%s), 0)) INTO @weir_last FROM %s", next, name, w.table.quoted),
		fmt.Sprintf("SELECT GREATEST(0, CAST(@weir_last AS DECIMAL(20)) + 1 - MIN(%s)), @weir_last INTO @weir_shift, @weir_number FROM %s",
			name, s.quoted(w.From)),
		update+s.onlySetting(w, name+" = "+name+" + @weir_shift")+" ORDER BY "+name+" DESC",
		carry,
		update+s.onlySetting(w, name+" = (@weir_number := @weir_number + 1)")+" WHERE "+name+" > @weir_last ORDER BY "+name)
}

// continueNumbers gives the copy the AUTO_INCREMENT counter of the table that it will replace. The server raises the counter above the
// copy's numbers.
func (s *store) continueNumbers(ctx context.Context, w *swapping) error {
	if w.numbered == "" {
		return nil
	}
	next, err := s.nextNumber(ctx, w)
	if err != nil {
		return err
	}
	return s.exec(ctx, "ALTER TABLE "+s.quoted(w.From)+" AUTO_INCREMENT = "+next)
}
