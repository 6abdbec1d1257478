package replica

// TraceNote returns the note for a traced row of a stopped table, and "" for any other table.
func (s *Stops) TraceNote(table uint64) string {
	if s.Stopped(table) {
		return "its table is stopped; weir pipeline status says why"
	}
	return ""
}
