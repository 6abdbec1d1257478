package formats

// Group is one table of the reference.
type Group struct {
	Title   string
	Formats []Format
}

// Format is a stored format, or several that belong together and have one fixture.
type Format struct {
	// What says, in Markdown, what is stored in this format.
	What string
	// Names has the versioned names that the source uses for it, with spaces between them. Version describes a format without names.
	Names, Version string
	// Constants has the source's constants for its version number, as in "checkpoint.FormatVersion=7", with spaces between them.
	Constants string
	// Since is the first release that reads it.
	Since string

	Fixture Fixture
	// Marker is a text that the fixture contains, or with which it begins if the text follows a "^". If Marker is empty, the fixture
	// contains all Names. The text may be inside a zip archive, gzip data, or a base64 string of JSON.
	Marker string
}

// Fixture is a committed example of a format.
type Fixture struct {
	// Package is the folder of the test, from the root of the repository.
	Package string
	// Path names a file or a folder, relative to the package's testdata.
	Path string
	// Test is the function that reads the fixture, and checks its content.
	Test string
}
