package crashguard

import (
	"errors"
	"io"
	"os"
	"regexp"
	"strconv"
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/internal/units"
)

const (
	// maxTrace, in bytes, is read of a trace. The goroutine that has crashed comes first, with at most 100 frames.
	maxTrace = 1 << 20
	// largeAllocation, in bytes, is too much for a job that merely ran when the memory was gone.
	largeAllocation = 64 << 20
)

var (
	// goroutineHeader has the state of a goroutine, and its labels.
	goroutineHeader = regexp.MustCompile(`(?m)^goroutine \d+ [^\[\n]*\[(.*):$`)
	// labelPair is a label and its value. Go 1.27 quotes them only if necessary, and the trace of an earlier release has all quoted.
	labelPair = regexp.MustCompile(`("(?:[^"\\]|\\.)*"|[\w./]+): ("(?:[^"\\]|\\.)*"|[\w./]*)`)
	// allocation is a frame that allocates, with its size if the trace shows that reliably.
	allocation = regexp.MustCompile(`(?m)^runtime\.mallocgc\((?:0x([0-9a-f]+),)?`)
	// function is the name in a frame.
	function = regexp.MustCompile(`(?m)^([^\s(]+(?:\(\*[^)]+\))?[^\s(]*)\(`)
)

func readTrace(path string) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	text, err := io.ReadAll(io.LimitReader(f, maxTrace))
	return string(text), errors.Join(err, f.Close())
}

// crash summarizes a trace. job is "" if no goroutine of a job has crashed.
type crash struct {
	job                flow.JobID
	cause              string
	outOfMemory, large bool
}

// parseCrash reads the trace of a process that has crashed. It lacks the message of a fatal error, so the frames must tell.
func parseCrash(trace, label string) (c crash) {
	header := goroutineHeader.FindStringSubmatchIndex(trace)
	if header == nil || strings.HasPrefix(trace, "SIGQUIT") || strings.HasPrefix(trace, "SIGABRT") { // somebody has sent these
		return c
	}
	before, state := trace[:header[0]], trace[header[2]:header[3]]
	frames, _, _ := strings.Cut(trace[header[1]:], "\n\n")
	if strings.HasPrefix(state, "running") {
		c.job = jobOf(state, label)
	}
	switch size := allocation.FindStringSubmatch(frames); {
	case strings.HasPrefix(before, "panic: "):
		line, _, _ := strings.Cut(before, "\n")
		line = secret.Scrub(line)
		c.cause = strings.ToValidUTF8(line[:min(len(line), 200)], "")
	case strings.Contains(before, "runtime.newstack"):
		c.cause = "stack overflow"
	case size != nil:
		c.cause, c.outOfMemory = "out of memory", true
		if bytes, err := strconv.ParseInt(size[1], 16, 64); err == nil && bytes >= largeAllocation { // the size only improves the message
			c.cause, c.large = "out of memory while allocating "+units.Size(bytes), true
		}
	default:
		c.cause = "a fatal error of Go's runtime"
	}
	c.cause += place(frames)
	return c
}

// place names the innermost function that is not Go's own, or is "".
func place(frames string) string {
	for _, f := range function.FindAllStringSubmatch(frames, -1) {
		if host, _, nested := strings.Cut(f[1], "/"); nested && strings.Contains(host, ".") || strings.HasPrefix(f[1], "main.") {
			return ", in " + f[1][strings.LastIndexByte(f[1], '/')+1:]
		}
	}
	return ""
}

// jobOf returns the job among the labels in a goroutine's header, or "".
func jobOf(state, label string) flow.JobID {
	for _, pair := range labelPair.FindAllStringSubmatch(state, -1) {
		if unquote(pair[1]) == label {
			return flow.JobID(unquote(pair[2]))
		}
	}
	return ""
}

func unquote(s string) string {
	if text, err := strconv.Unquote(s); err == nil { // otherwise it has no quotes
		return text
	}
	return s
}
