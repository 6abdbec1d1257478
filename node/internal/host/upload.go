package host

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/jars"
	"github.com/weirstream/weir/node/internal/proc"
	"github.com/weirstream/weir/node/programs"
	"github.com/weirstream/weir/web"
)

// ProgramError gives what package programs says the status that it has for clients.
func ProgramError(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, programs.ErrNotFound):
		return web.NotFoundf("%v", err)
	case errors.Is(err, programs.ErrDamaged), errors.Is(err, checkpoint.ErrDamaged), errors.As(err, new(programs.PlatformError)):
		return web.Invalidf("%v", err)
	}
	return web.Unavailablef("%v", err) // the store or the node's disk has failed
}

// Look checks a file that was uploaded: that it is what was sent, a program of Weir, and one that this node can run. It
// asks it for its jobs, unless it is only for nodes of another platform. What is wrong is removed from the store: it
// would be wrong for ever.
func (h *Host) Look(ctx context.Context, digest, name string, other bool) (programs.Executable, error) {
	e := programs.Executable{Digest: digest, Name: name}
	path, done, err := h.Copies.Use(digest)
	if errors.Is(err, programs.ErrDamaged) {
		err = errors.Join(err, h.Library.Delete(digest))
	}
	if err != nil {
		return e, ProgramError(err)
	}
	defer done()
	refuse := func(err error) (programs.Executable, error) {
		if ctx.Err() != nil || errors.Is(err, ErrFetch) { // the file is not to blame, and the client may be asking again through another node
			return e, web.Unavailablef("%v", err)
		}
		if _, missing := h.Library.Get(digest); !errors.Is(missing, programs.ErrNotFound) { // for nodes of another platform it is right
			return e, web.Invalidf("%v", err)
		}
		if gone := h.Library.Delete(digest); gone != nil {
			h.Log.Warn("an invalid program could not be removed from the store", "digest", digest, "error", gone)
		}
		return e, web.Invalidf("%v", err)
	}
	f, err := os.Open(path)
	if err != nil {
		return e, err
	}
	defer func() { _ = f.Close() }() // it was only read
	info, err := f.Stat()
	if err != nil {
		return e, err
	}
	e.Size = info.Size()
	// Otherwise it is examined as an executable.
	if archive, err := jars.ReadArchive(path); err == nil && strings.HasSuffix(name, ".jar") {
		e.Platform, e.Jobs = web.JarPlatform, []programs.Job{{
			Name: cmp.Or(archive.MainClass, name), Doc: "a Flink job jar", Params: []programs.Param{
				{Name: web.JarClass, Default: archive.MainClass, Doc: "the class with the main method"},
				{Name: web.JarArguments, Doc: "the program's arguments; quote those with spaces"},
			},
		}}
		return e, nil
	}
	if e.About, err = programs.Look(name, f); err != nil {
		return refuse(err)
	}
	if other {
		return e, nil
	}
	if e.Platform != proc.Platform {
		return refuse(fmt.Errorf("%s was built for %s, and this node is %s: build it with GOOS=%s GOARCH=%s; pass builds for other nodes "+
			"with --also", name, e.Platform, proc.Platform,
			strings.Split(proc.Platform, "/")[0], strings.Split(proc.Platform, "/")[1]))
	}
	if e.Jobs, err = h.prepare(ctx, digest); err != nil {
		return refuse(fmt.Errorf("%s: %w", name, err))
	}
	return e, nil
}

// Others checks what is to be the same program as e for other platforms. Of those before it keeps what has no
// successor.
func (h *Host) Others(e programs.Executable, digests, before []string) ([]string, error) {
	platforms := map[string]bool{}
	for _, d := range digests {
		o, err := h.Library.Get(d)
		switch {
		case err != nil:
			return nil, ProgramError(err)
		case o.Package != e.Package || o.Weir != e.Weir:
			return nil, web.Invalidf("%s is package %s with Weir %s, and %s is %s with %s: build all from the same sources", o.Name,
				o.Package, o.Weir, e.Name, e.Package, e.Weir)
		}
		platforms[o.Platform] = true
	}
	all := slices.Clone(digests)
	for _, d := range before {
		switch o, err := h.Library.Get(d); {
		case errors.Is(err, programs.ErrNotFound):
		case err != nil:
			return nil, ProgramError(err)
		case !platforms[o.Platform]:
			all = append(all, d)
		}
	}
	return all, nil
}

// Executables are the digests of a program, one for each platform; none for "". With an error, only the
// program's own digest is known.
func (h *Host) Executables(program string) ([]string, error) {
	if program == "" {
		return nil, nil
	}
	e, err := h.Library.Get(program)
	if programs.Incomplete(err) {
		err = nil
	}
	return append([]string{program}, e.Others...), err
}
