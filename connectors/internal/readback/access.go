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

// Succeeds reports whether the topic that had the identity earlier seems to have been deleted, given its present
// identity i. That is so if the same cluster now lacks the topic, or has it with another ID. It reports false for
// another cluster, whose topic may be a replica of the earlier one.
//
// If i is Absent, the caller must confirm that, because a broker that lags or has just started does not know all
// topics.
func (i Identity) Succeeds(earlier Identity) bool {
	return earlier.ID != "" && i.Cluster == earlier.Cluster && (i.Absent || i.ID != "" && i.ID != earlier.ID)
}
