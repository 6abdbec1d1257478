package logging

import (
	"io"

	"gopkg.in/natefinch/lumberjack.v2"
)

// OpenFile opens a log file for appending, and creates it and its directory if necessary. When the file reaches
// maxBytes, rounded up to whole MiB, it is renamed with the time in its name. The newest keep such files remain.
func OpenFile(path string, maxBytes int64, keep int) (io.WriteCloser, error) {
	const mib = 1 << 20
	f := &lumberjack.Logger{Filename: path, MaxSize: int((maxBytes + mib - 1) / mib), MaxBackups: keep}
	_, err := f.Write(nil) // opens it, so that a wrong path is reported now
	return f, err
}
