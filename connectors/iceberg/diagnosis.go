package iceberg

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"net/http"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/internal/replica"
)

// This file tells the failure of one table of a pipeline from an outage of the catalog or the storage. The error alone cannot: an
// unmounted warehouse has no tables, and an expired login is forbidden everything.
//
// Start with diagnosis.reason. It reproduces the error, checks that another table works, and reproduces the error once more. Only then
// does it blame the table.

// maxPeers is how many other tables may be broken too, before a failure counts as an outage.
const maxPeers = 16

// fileError is the failure to read a data or delete file that is missing, damaged or forbidden.
type fileError struct {
	path, state string
	err         error
}

func (e *fileError) Error() string { return e.err.Error() }
func (e *fileError) Unwrap() error { return e.err }

func missingFile(path string, err error) error { return &fileError{path, "missing", err} }
func damagedFile(path string, err error) error { return &fileError{path, "damaged", err} }

func isGone(err error) bool { return errors.Is(err, ErrNotExist) || errors.Is(err, errReplaced) }

func isUnreadable(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || isForbidden(err) || errors.As(err, new(*fileError))
}

// mayLast reports whether the state of a table may be the cause of an error. A REST catalog answers 500 if it cannot read the metadata.
func mayLast(err error) bool {
	status, ok := errors.AsType[*statusError](err)
	return isGone(err) || isUnreadable(err) || connectors.IsPermanent(err) || ok && status.status == http.StatusInternalServerError
}

// diagnosis examines the failure of one table.
type diagnosis struct {
	sink    *tablesSink
	catalog backend
	table   Table
	uuid    string // "" if the job has not written the table yet
	// mirror says that a new copy restores all rows. Any other table is stopped only if it is gone, because that copy would erase it.
	mirror bool
	// pending reports whether a file belongs to a commit that is due. It may be nil.
	pending func(path string) bool
}

// reason returns what is wrong with the table, and what to do. It is empty unless the fault lasts, and concerns only this table.
func (d diagnosis) reason(ctx context.Context, err error) string {
	if !d.sink.isolates || !mayLast(err) {
		return ""
	}
	found := d.confirm(ctx, err)
	if !mayLast(found) || !d.othersWork(ctx, found) {
		return ""
	}
	found = d.confirm(ctx, err) // an outage may have ended meanwhile
	const restore = "; repair the table with another engine, or drop it, so that a new copy creates it again"
	switch file, ok := errors.AsType[*fileError](found); {
	case !mayLast(found) || ctx.Err() != nil:
		return ""
	case !ok && (errors.Is(found, errReplaced) || isGone(found) && !d.isListed(ctx)):
		return "it was dropped or replaced"
	case !d.mirror:
		return ""
	case ok && file.state == "forbidden":
		return "its file " + file.path + " is forbidden; grant the privilege"
	case ok:
		return "its file " + file.path + " is " + file.state + "; a new copy replaces all files"
	case isForbidden(found):
		return found.Error() + "; grant the privilege"
	}
	return found.Error() + restore
}

func (d diagnosis) isListed(ctx context.Context) bool {
	names, _ := d.catalog.tables(ctx, d.table.Database) // it only selects the advice
	return slices.Contains(names, d.table.Name)
}

// confirm tries to reproduce an earlier error on the table's present state. It returns the error that it meets, or nil. An unreadable
// file counts only if the table or a pending commit still refers to it.
func (d diagnosis) confirm(ctx context.Context, earlier error) error {
	t, err := d.catalog.load(ctx, d.table.Database, d.table.Name)
	if err != nil {
		return err
	}
	files, err := t.currentFiles()
	if err := cmp.Or(sameTable(t, d.uuid), err); err != nil {
		return err
	}
	file, ok := errors.AsType[*fileError](earlier)
	switch {
	case !ok && isForbidden(earlier):
		return d.tryWriting(t)
	case !ok:
	case slices.ContainsFunc(files, func(f liveFile) bool { return f.Path == file.path }), d.pending != nil && d.pending(file.path):
		if file.state == "damaged" || t.files.tryOpening(file.path) != nil {
			return file
		}
	}
	return nil
}

// currentFiles reads the manifests of main.
func (t *table) currentFiles() (files []liveFile, err error) {
	if head := t.head(mainBranch); head != nil {
		files, _, err = t.liveFiles(head)
	}
	return files, err
}

func (s storage) tryOpening(location string) error {
	f, _, err := s.open(location)
	if err != nil {
		return err
	}
	return f.Close()
}

var errUnwritable = errors.New("its files cannot be written")

// tryWriting creates an empty file among the data files, and deletes it.
func (d diagnosis) tryWriting(t *table) error {
	s, err := writeSettingsOf(t.Properties, d.sink.config.Properties)
	if err != nil {
		return err
	}
	path := strings.TrimSuffix(cmp.Or(s.dataPath, t.Location+"/data"), "/") + "/weir-probe-" + newUUID()
	defer t.files.discard(path)
	if err := t.files.write(path, nil); err != nil {
		return fmt.Errorf("%w: %w", errUnwritable, err)
	}
	return nil
}

// othersWork reports whether the catalog and the storage serve another table. If there is none, it needs another sign that they are there.
func (d diagnosis) othersWork(ctx context.Context, fault error) bool {
	broken, vanished := 0, false
	for name := range d.peers(ctx) {
		// Each peer is tested with the kind of access that has failed: loading the table, writing a file, or reading its manifest list.
		// One peer that passes rules out an outage.
		t, err := d.catalog.load(ctx, name.Database, name.Table)
		_, used := d.sink.used.Load(name)
		switch {
		case errors.Is(err, ErrNotExist):
			vanished = vanished || used
			continue
		case err != nil, isGone(fault), used && errors.As(fault, new(*statusError)):
		case t.Properties[forgottenKey] == "" || t.head(mainBranch) == nil: // Weir has not written it, so it may be in another storage
			continue
		case errors.Is(fault, errUnwritable):
			err = d.tryWriting(t)
		default:
			_, err = t.manifests(t.head(mainBranch).ManifestList)
		}
		broken++
		if err == nil || broken == maxPeers {
			return err == nil
		}
	}
	// No peer has passed. That is an outage if a peer has failed, or if the fault could be that of a login, a server or a mount.
	_, inFolders := d.catalog.(*hadoop) // a writer may have created the folder of a database where the warehouse is unmounted
	if broken > 0 || vanished && inFolders || isForbidden(fault) || errors.As(fault, new(*statusError)) && !isGone(fault) {
		return false
	}
	// There is no peer to test. The table's own metadata folder then shows that the storage is there.
	if t, err := d.catalog.load(ctx, d.table.Database, d.table.Name); err == nil { // otherwise the catalog must answer, below
		return t.files.stat(strings.TrimSuffix(t.metadataPath(""), "/")) == nil
	}
	databases, err := d.catalog.databases(ctx)
	return err == nil && len(databases) > 0 && !errors.Is(fault, fs.ErrNotExist)
}

// peers yields other tables: first those that the job has used in this process, and then those that the catalog lists.
func (d diagnosis) peers(ctx context.Context) iter.Seq[replica.Name] {
	return func(yield func(replica.Name) bool) {
		seen := map[replica.Name]bool{{Database: d.table.Database, Table: d.table.Name}: true}
		once := func(name replica.Name) bool {
			repeated := seen[name]
			seen[name] = true
			return repeated || yield(name)
		}
		for name := range d.sink.used.Range {
			if !once(name.(replica.Name)) {
				return
			}
		}
		databases, _ := d.catalog.databases(ctx) // not everybody may list them
		for _, database := range append([]string{d.table.Database}, databases...) {
			names, _ := d.catalog.tables(ctx, database) // nor these
			for _, name := range names {
				if !once(replica.Name{Database: database, Table: name}) {
					return
				}
			}
		}
	}
}
