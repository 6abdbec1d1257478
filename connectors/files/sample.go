package files

import (
	"context"
	"errors"
	"io"
)

// Sample calls visit for at most n of the files that a source with the same path and options would read, evenly spread
// over their names. It returns the size of all files and that of the visited ones, in bytes. Empty files are not visited.
func Sample(ctx context.Context, path string, n int, visit func(at io.ReaderAt, size int64) error, opts ...Option) (
	total, sampled int64, _ error,
) {
	var o options
	for _, apply := range opts {
		apply(&o)
	}
	listed, err := find(ctx, path, &o)
	if err != nil {
		return 0, 0, err
	}
	system, err := systemOf(path)
	if err != nil {
		return 0, 0, err
	}
	var filled []found
	for _, f := range listed {
		if total += f.info.Size(); f.info.Size() > 0 {
			filled = append(filled, f)
		}
	}
	n = min(n, len(filled))
	for i := range n {
		f := filled[i*(len(filled)-1)/max(1, n-1)]
		file, err := system.Open(f.name)
		if err != nil {
			return 0, 0, err
		}
		if err := errors.Join(visit(file, f.info.Size()), file.Close(), ctx.Err()); err != nil {
			return 0, 0, err
		}
		sampled += f.info.Size()
	}
	return total, sampled, nil
}
