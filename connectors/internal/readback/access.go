package readback

// Access describes whether a writer may write to a topic, and how large its messages may be.
type Access struct {
	// Problem says why the brokers would refuse all messages. It is empty if they would not, or do not tell.
	Problem  string
	Identity Identity
	MaxBytes int // its max.message.bytes; 0 if that is not known
	// Granted says that the brokers have listed the right Write. Those before Kafka 2.3 list no rights.
	Granted bool
}

// Identity tells a topic from an earlier one of the same name.
type Identity struct {
	Cluster string `json:"cluster"`
	ID      string `json:"id"` // empty if the brokers do not tell
	Absent  bool   `json:"absent,omitempty"`
}

// Succeeds reports whether an earlier topic seems deleted. A topic of another cluster may be its replica. The caller must confirm an
// absence, because a broker that lags or has just started does not know all topics.
func (i Identity) Succeeds(earlier Identity) bool {
	return earlier.ID != "" && i.Cluster == earlier.Cluster && (i.Absent || i.ID != "" && i.ID != earlier.ID)
}
