package programs

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"
)

// Env is set in a process that a node has started: its main is to serve the node. Its value is the release of this protocol.
const (
	Env     = "WEIR_WORKER"
	release = "1"
)

const (
	// helloTime is how long a program may take from its start until its main calls node.Main.
	helloTime = 20 * time.Second
	// maxLogLine, in bytes, of what a program prints; the rest of a longer line is dropped.
	maxLogLine = 64 << 10
	// tailTime is how long the output of a process that has ended is read: what it has started may hold it open.
	tailTime = 500 * time.Millisecond
	// maxBusyPause is the longest pause between two starts of a file that is still open. A fork takes far less.
	maxBusyPause = 3 * time.Second
)

// Hello is the first thing a program says.
type Hello struct {
	// Protocol names the formats of what worker processes and nodes send each other.
	Protocol string `json:"protocol"`
	Jobs     []Job  `json:"jobs"`
	// HasRuns is false for programs of the releases in which the state backend runs was called pebble.
	HasRuns bool `json:"has-runs,omitempty"`
	// Encrypts is false for programs of the releases that would ignore the settings weir.encryption.*.
	Encrypts bool `json:"encrypts,omitempty"`
	// DownloadsFirst is false for programs of the releases that ignore weir.state-recovery.download-first.
	DownloadsFirst bool `json:"downloads-first,omitempty"`
}

// Options say how a process is started.
type Options struct {
	Path string
	// Env is added to the environment of the node.
	Env []string
	// Line is given what the program prints, line by line, from other goroutines.
	Line func(text string)
}

// Process is a running program.
type Process struct {
	Hello Hello
	cmd   *exec.Cmd
	to    *os.File
	gone  chan struct{} // closed when the process has ended
	err   error         // why, once gone is closed

	writing sync.Mutex // one message after the other

	mu    sync.Mutex // guards what follows
	calls map[int64]chan message
	last  int64
	said  string // by the program, of why it ends
}

// message is a line in either direction: a call, a cancelled call, or an answer.
type message struct {
	ID     int64           `json:"id"`
	Op     string          `json:"op,omitempty"`
	Body   json.RawMessage `json:"body,omitempty"`
	Error  string          `json:"error,omitempty"`
	Cancel bool            `json:"cancel,omitempty"`
}

// startWhenClosed starts a command, and tries again for some seconds while its file is open for writing. A child that
// was forked while the node wrote that file keeps it open until its own exec (https://go.dev/issue/22315).
func startWhenClosed(command func() *exec.Cmd) (*exec.Cmd, error) {
	for pause := time.Millisecond; ; pause *= 2 {
		c := command()
		err := c.Start()
		if !errors.Is(err, syscall.ETXTBSY) || pause > maxBusyPause {
			return c, err
		}
		time.Sleep(pause)
	}
}

// Start starts a program, and returns when it has said hello.
func Start(ctx context.Context, o Options) (*Process, error) {
	fromNode, to, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	from, toNode, err := os.Pipe()
	if err != nil {
		return nil, errors.Join(err, fromNode.Close(), to.Close())
	}
	p := &Process{to: to, gone: make(chan struct{}), calls: map[int64]chan message{}}
	lines := &lineWriter{line: func(text string) {
		p.heard(text)
		if o.Line != nil {
			o.Line(text)
		}
	}}
	p.cmd, err = startWhenClosed(func() *exec.Cmd {
		c := exec.Command(o.Path)
		c.Env = slices.Concat(os.Environ(), o.Env, []string{Env + "=" + release})
		c.ExtraFiles, c.WaitDelay = []*os.File{fromNode, toNode}, tailTime
		c.Stdout, c.Stderr = lines, lines
		apart(c)
		return c
	})
	_, _ = fromNode.Close(), toNode.Close() // the process has its own
	if err != nil {
		return nil, errors.Join(fmt.Errorf("the program cannot be started: %w", err), to.Close(), from.Close())
	}
	hello := make(chan error, 1)
	go func() { // ends with the process
		answers := json.NewDecoder(from)
		err := answers.Decode(&p.Hello)
		hello <- err
		if err == nil {
			p.read(answers)
		}
		_ = from.Close() // it was only read
	}()
	go p.wait(lines) // ends with the process
	timer := time.NewTimer(helloTime)
	defer timer.Stop()
	select {
	case err = <-hello:
		if err == nil {
			return p, nil
		}
		select { // it closes its files a moment before it has ended
		case <-p.gone:
			err = fmt.Errorf("the program exited without contacting the node: its main must call node.Main with its jobs (%w)", p.err)
		case <-time.After(tailTime):
			err = fmt.Errorf("the program does not speak Weir's protocol: its main must call node.Main with its jobs (%w)", err)
		}
	case <-timer.C:
		err = fmt.Errorf("the program has not called node.Main within %v of its start: move slow initialization into a job", helloTime)
	case <-ctx.Done():
		err = ctx.Err()
	}
	p.Kill()
	return nil, err
}

// wait follows the process to its end.
func (p *Process) wait(lines *lineWriter) {
	err := p.cmd.Wait()
	lines.flush()
	p.mu.Lock()
	defer p.mu.Unlock()
	if err == nil {
		err = errors.New("it exited")
	}
	if p.said != "" {
		err = fmt.Errorf("%w: %s", err, p.said)
	}
	p.err = err
	_ = p.to.Close() // the process has ended
	close(p.gone)
}

// heard remembers why a program says that it ends: Go's words for a panic, or else its last line.
func (p *Process) heard(text string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if strings.HasPrefix(p.said, "panic: ") || strings.HasPrefix(p.said, "fatal error: ") || strings.TrimSpace(text) == "" {
		return
	}
	p.said = text
}

func (p *Process) read(answers *json.Decoder) {
	for {
		var m message
		if err := answers.Decode(&m); err != nil {
			return
		}
		p.mu.Lock()
		answer := p.calls[m.ID]
		delete(p.calls, m.ID)
		p.mu.Unlock()
		if answer != nil {
			answer <- m
		}
	}
}

// Gone is closed when the process has ended.
func (p *Process) Gone() <-chan struct{} { return p.gone }

// Err says why the process has ended, once Gone is closed.
func (p *Process) Err() error { return p.err }

// PID is the number of the process.
func (p *Process) PID() int { return p.cmd.Process.Pid }

// Kill ends the process, with all that it has started, and returns when it is gone.
func (p *Process) Kill() {
	killGroup(p.cmd.Process)
	<-p.gone
}

// Call asks the program for something, and decodes its answer into out, unless that is nil.
func (p *Process) Call(ctx context.Context, op string, in, out any) error {
	body, err := json.Marshal(in)
	if err != nil {
		return err
	}
	answer := make(chan message, 1)
	p.mu.Lock()
	p.last++
	id := p.last
	p.calls[id] = answer
	p.mu.Unlock()
	if err := p.write(message{ID: id, Op: op, Body: body}); err != nil {
		return p.ended(err)
	}
	select {
	case m := <-answer:
		if m.Error != "" {
			return errors.New(m.Error)
		}
		if out == nil {
			return nil
		}
		return json.Unmarshal(m.Body, out)
	case <-p.gone:
		return p.ended(nil)
	case <-ctx.Done():
		_ = p.write(message{ID: id, Cancel: true}) // it may be gone
		p.mu.Lock()
		delete(p.calls, id)
		p.mu.Unlock()
		return ctx.Err()
	}
}

// Ended is an error of a call whose process has ended.
type Ended struct{ Err error }

func (e *Ended) Error() string { return "the process of the program has ended: " + e.Err.Error() }
func (e *Ended) Unwrap() error { return e.Err }

func (p *Process) ended(err error) error {
	select {
	case <-p.gone:
		return &Ended{p.err}
	case <-time.After(tailTime):
		return &Ended{errors.Join(err, errors.New("it does not respond"))}
	}
}

func (p *Process) write(m message) error {
	b, err := json.Marshal(m)
	if err != nil {
		return err
	}
	p.writing.Lock()
	defer p.writing.Unlock()
	_, err = p.to.Write(append(b, '\n'))
	return err
}

// lineWriter cuts what is written to it into lines. Two goroutines may write.
type lineWriter struct {
	mu   sync.Mutex // guards rest
	rest []byte
	line func(string)
}

// Write implements io.Writer.
func (w *lineWriter) Write(b []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, c := range b {
		switch {
		case c == '\n':
			w.line(string(w.rest))
			w.rest = w.rest[:0]
		case len(w.rest) < maxLogLine:
			w.rest = append(w.rest, c)
		}
	}
	return len(b), nil
}

func (w *lineWriter) flush() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.rest) > 0 {
		w.line(string(w.rest))
		w.rest = nil
	}
}
