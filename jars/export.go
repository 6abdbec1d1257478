package jars

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/checkpoint/inspect"
	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/keyed"
)

// Exporter converts one savepoint of a jar's job into Flink's canonical format. It has a JVM with the job's jars, because
// only their serializers can tell the elements of a list or map apart: see Export.java.
type Exporter struct {
	plan    *plan
	session *session
	to      checkpoint.Store
	file    checkpoint.Writer // nil between files
}

// NewExporter does all that can fail without the savepoint, so it should be called before the job is stopped. It finds the
// job's jars by their digests, among paths or where they were at submission. java has the settings of the JVM, and
// stderr takes what that prints. The caller must close the Exporter.
func NewExporter(ctx context.Context, planText string, paths []string, java map[string]string, stderr io.Writer) (*Exporter, error) {
	if hasQueries(planText) {
		return nil, errors.New("the job uses the Table API, whose operators on Weir have state that Flink cannot read")
	}
	p, err := parsePlan(planText)
	if err != nil {
		return nil, err
	}
	if err := p.checkExport(); err != nil {
		return nil, err
	}
	files := append([]File{p.Jar}, p.Libraries...)
	for i, f := range files {
		places := append([]string{f.Path}, paths...)
		at := slices.IndexFunc(places, func(path string) bool { return hasDigest(path, f.Digest) })
		if at < 0 {
			return nil, fmt.Errorf("the conversion needs the job's jar with the SHA-256 %s, which is not at %s: name it with --jar",
				f.Digest, f.Path)
		}
		files[i].Path = places[at]
	}
	e := &Exporter{plan: p, session: newSession(ctx)}
	err = e.session.connect(&launch{
		release: p.Release, jar: files[0], libraries: files[1:], settings: clientSettings(java), stderr: stderr, progress: stderr,
		log: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		e.Close()
		return nil, err
	}
	return e, nil
}

func (p *plan) checkExport() error {
	switch {
	case p.Batch:
		return errors.New("a job in the BATCH mode has no savepoints")
	case slices.ContainsFunc(p.Vertices, func(v vertex) bool { return v.Operators == nil }):
		return errors.New("an earlier release has submitted the job: upgrade it with node run --replace JOB FILE.jar first")
	}
	for _, v := range p.Vertices {
		if slices.ContainsFunc(v.Operators, func(id string) bool { return p.OnFlink[id].GlobalCommitter }) {
			return fmt.Errorf("%q has a global committer, whose state Flink cannot resume: on Weir its sink commits in one subtask", v.Name)
		}
	}
	return nil
}

// Close ends the JVM, and discards a file that is not complete.
func (e *Exporter) Close() {
	e.session.Stop()
	if e.file != nil {
		e.file.Abort()
	}
}

// Export writes the files of Flink's savepoint, the metadata last. It returns the names of the states whose kind it had to
// guess, because release 0.4 did not store it.
func (e *Exporter) Export(from *inspect.Checkpoint, to checkpoint.Store) (guessed []string, err error) {
	e.to = to
	saved, err := readSaved(from, e.plan, e)
	if err != nil {
		return nil, err
	}
	reply, err := e.call(new(frame).begin(opExport).int8(exportMetadata).message(saved.forFlink()), nil)
	if err != nil {
		return nil, err
	}
	guessed = readMessage[[]string](reply)
	return guessed, reply.err
}

func (e *Exporter) entry(subtask int, entry []byte) error {
	_, err := e.call(new(frame).begin(opExport).int8(exportEntry).int32(subtask).bytes(entry), nil)
	return err
}

// table has one key group in memory at a time. It restores that as a subtask does, and so reads the files of any backend.
func (e *Exporter) table(t exportedTable, f *state.SnapshotFile, s state.Section) error {
	key, err := entryKey(t.Groups)
	if err != nil {
		return err
	}
	served := tableServer{key: key, tables: make([]*state.Table[string, string], 1)}
	_, err = e.call(new(frame).begin(opExport).int8(exportTable).message(t), func(op byte, b *body) (err error) {
		first := *b
		first.int16() // the table
		if group := groupOf(string(first.bytes())); !served.groups.Contains(group) {
			served.groups = flow.KeyGroupRange{From: group, To: group + 1}
			store := keyed.NewStore(keyed.Config{
				Operator: s.Operator, Groups: served.groups, MaxGroups: t.Groups, Restore: &state.Restore{Files: []*state.SnapshotFile{f}},
			})
			if served.tables[0], err = keyed.OpenTable(store, s.Name, key, codec.MustFor[string]()); err != nil {
				return err
			}
		}
		answer := new(frame).begin(opAnswer)
		served.answer(op, b, answer)
		return e.session.send(*answer)
	})
	return err
}

// call stores the files that the JVM sends, and leaves its reads to serve, which may be nil.
func (e *Exporter) call(request *frame, serve func(op byte, b *body) error) (*body, error) {
	return e.session.call(*request, func(op byte, b *body) {
		err := errDamaged
		if op == replyOutput {
			err = e.write(readMessage[filePart](b))
		} else if serve != nil {
			err = serve(op, b)
		}
		b.err = cmp.Or(b.err, err)
	})
}

func (e *Exporter) write(part filePart) error {
	if e.file == nil {
		created, err := e.to.Create(part.Name)
		if err != nil {
			return err
		}
		e.file = created
	}
	if _, err := e.file.Write(part.Bytes); err != nil || !part.Last {
		return err
	}
	defer func() { e.file = nil }()
	return e.file.Commit()
}
