package filesystem

// Setting declares one node setting of a file system. The node parses, validates and documents it from this declaration.
type Setting struct {
	Key, Description string
	// Value points to the field that is set: a *string, *bool, *int (a size in bytes) or *time.Duration.
	Value any
	// Text restricts a *string.
	Text TextKind
	// Min and Max bound a size in bytes, or a duration in nanoseconds.
	Min, Max int64
	// AtLeast is the key of another duration that this one must not be shorter than, or "".
	AtLeast string
	// Default describes the default in words, if it is not the initial value of the field.
	Default string
}

// TextKind says what a string setting holds.
type TextKind uint8

// The kinds of string settings.
const (
	AnyText TextKind = iota
	// FilePath is the path of a local file.
	FilePath
	// SecretFile is a FilePath that other users should not be able to read.
	SecretFile
	// ServerURL is an http or https URL. A wrong one is not printed, because it may contain a password.
	ServerURL
)
