package metadata

import (
	"bytes"
	"compress/flate"
	"errors"
	"fmt"
	"io"
)

// A command is compressed from compressFrom bytes on, and may then expand to maxExpanded.
const compressFrom, maxExpanded = 64 << 10, 64 << 20

// The first byte of the body of a command that may be compressed.
const plainBody, deflatedBody = 0, 1

// compressed wraps the encoding w, so that large commands are deflated. Such commands are repetitive, because the catalog entries of a
// job's tables all list each other. Their size matters, because Raft limits only the number of the commands that it keeps and sends.
func compressed(w wire) wire {
	return wire{
		write: func(buf []byte, c Command) ([]byte, error) {
			body, err := w.write(nil, c)
			if err != nil || len(body) < compressFrom {
				return append(append(buf, plainBody), body...), err
			} else if len(body) > maxExpanded {
				return nil, fmt.Errorf("a command of %d bytes, the limit is %d", len(body), maxExpanded)
			}
			out := bytes.NewBuffer(append(buf, deflatedBody))
			z, _ := flate.NewWriter(out, flate.BestSpeed) // the level is valid
			_, err = z.Write(body)
			err = errors.Join(err, z.Close())
			return out.Bytes(), err
		},
		read: func(b []byte) (Command, error) {
			if len(b) == 0 || b[0] > deflatedBody {
				return nil, errors.New("its compression is unknown")
			} else if b[0] == plainBody {
				return w.read(b[1:])
			}
			body, err := io.ReadAll(io.LimitReader(flate.NewReader(bytes.NewReader(b[1:])), maxExpanded))
			if err != nil {
				return nil, err
			}
			return w.read(body)
		},
	}
}
