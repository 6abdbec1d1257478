package sqlapi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/jars"
	"github.com/weirstream/weir/node/internal/leader"
	"github.com/weirstream/weir/node/programs"
	"github.com/weirstream/weir/node/registry"
	"github.com/weirstream/weir/node/sqlengine"
	sql "github.com/weirstream/weir/sql/session"
	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

// maxScript, in bytes, is the size of a SQL file whose submission still fits into a request.
const maxScript = leader.MaxParamBytes

// Prepare implements web.Preparer.
func (a *Cluster) Prepare(ctx context.Context, p web.Preparation) (out web.Prepared, err error) {
	if p.Kind != web.BuiltInJob {
		if err := a.Access.MaySubmit(); err != nil {
			return out, err
		}
		// Planning runs the job's code, and reads files and the catalog, with the rights of the node.
		if a.Access.AuthorizeFunction(ctx, "prepare") != nil {
			return out, &web.Forbidden{Text: "preparing a job needs the right to upload programs"}
		}
	}
	own, err := a.self()
	if err != nil {
		return out, err
	}
	dir, err := os.MkdirTemp("", "weir-prepare-")
	if err != nil {
		return out, err
	}
	defer func() { _ = os.RemoveAll(dir) }() // it holds only copies
	if out, err = a.submissionOf(ctx, own, p, dir); err != nil {
		if ctx.Err() != nil {
			return out, web.Invalidf("the job was not prepared within the time limit of a request (%v): download large files in advance", err)
		}
		return out, web.Invalidf("%v", err)
	}
	s := &out.Submission
	s.AllowNonRestored = s.AllowNonRestored || p.Submission.AllowNonRestored
	isSQL := s.Program == registry.SQL && s.Executable == ""
	if isSQL && p.Previous != nil {
		notes, err := a.takeOver(ctx, s, p)
		if err != nil {
			return out, err
		}
		out.Notes = append(out.Notes, notes...)
	}
	trial := *s
	trial.FromSavepoint = cmp.Or(p.Submission.FromSavepoint, s.FromSavepoint)
	g, err := a.Graph(ctx, trial)
	if err != nil {
		return out, err
	}
	if _, err := a.Current().ForJob(s.Settings); err != nil {
		return out, web.Invalidf("%v", err)
	}
	if p.FindCommitters {
		if out.Committers, err = a.Committers(ctx, *s); err != nil {
			return out, web.Invalidf("cannot tell which sinks commit with checkpoints: %v", err)
		}
	}
	if out.Restore = g.Restore; isSQL {
		out.Description = g.Description
	}
	return out, nil
}

// takeOver gives the operators of a SQL job the UIDs of their predecessors. The notes name state that does not fit the new query.
func (a *Cluster) takeOver(ctx context.Context, s *web.Submission, p web.Preparation) (notes []string, _ error) {
	changes, err := sqlengine.CompareWith(p.Previous, s, func(sub web.Submission) (web.Graph, error) { return a.Graph(ctx, sub) })
	if err != nil {
		return nil, err
	}
	notes = changes.Mismatches()
	for _, name := range changes.Unsound() {
		notes = append(notes, "updates and deletes of earlier rows may give wrong results in "+name+": run the job from scratch")
	}
	if notes != nil && !s.AllowNonRestored {
		return nil, web.Invalidf("%v, or accept that with allowNonRestoredState", sqlengine.RefuseUnsound(changes))
	}
	return notes, nil
}

// submissionOf reads the source of a job. dir is for temporary files.
func (a *Cluster) submissionOf(ctx context.Context, own *client.Client, p web.Preparation, dir string) (out web.Prepared, err error) {
	file, err := localCopy(ctx, p.Location, dir)
	if err != nil {
		return out, err
	}
	out.Submission = p.Submission
	out.Submission.FromSavepoint = ""
	session := map[string]string{}
	maps.Copy(session, p.Submission.Settings)
	if n := p.Submission.Parallelism; n > 0 {
		session["parallelism.default"] = strconv.Itoa(n)
	}
	switch p.Kind {
	case web.BuiltInJob:
		return out, nil
	case web.ExecutableJob:
		if strings.HasSuffix(file, ".jar") {
			out.Submission, err = a.PlanJar(ctx, p.Submission, jars.Program{Jar: file, Name: filepath.Base(file), Arguments: p.Arguments})
			if p.Submission.FromSavepoint != "" {
				out.Submission.FromSavepoint = ""
			}
			return out, err
		}
		e, err := own.Upload(ctx, file, false)
		if err != nil {
			return out, err
		}
		job, err := a.ProgramJob(e.Digest, p.Submission.Program)
		out.Submission.Executable, out.Submission.Program = e.Digest, job.Name
		return out, err
	case web.SQLJob:
		if file != "" {
			if p.Text, err = readScript(file); err != nil {
				return out, err
			}
		}
		return sqlengine.PlanScriptWith(ctx, own, p.Text, sql.Config{Settings: session, Supervise: a.queryAccess(ctx).supervise})
	case web.PipelineJob:
		if file != "" {
			if p.Text, err = readScript(file); err != nil {
				return out, err
			}
		}
		return sqlengine.PlanPipeline(p.Text, p.Submission.Parallelism, p.Submission.Settings)
	case web.PythonJob:
		options := []string{"--node", a.Access.Credentials.URL(a.Access.Address)}
		if a.Access.Credentials.Secret != nil {
			options = append(options, "--secret-file", a.Set.SecretFile)
		}
		if file != "" {
			p.Arguments = append([]string{"-py", file, "--"}, p.Arguments...)
		}
		return sqlengine.PlanPython(ctx, append(options, p.Arguments...), session, dir)
	}
	return out, fmt.Errorf("kind %.40q: it must be %s, %s, %s, %s or %s", p.Kind, web.BuiltInJob, web.ExecutableJob, web.SQLJob,
		web.PythonJob, web.PipelineJob)
}

func readScript(file string) (string, error) {
	f, err := os.Open(file)
	if err != nil {
		return "", err
	}
	defer func() { _ = f.Close() }() // it was only read
	text, err := io.ReadAll(io.LimitReader(f, maxScript+1))
	if len(text) > maxScript {
		return "", fmt.Errorf("%s is larger than %d bytes, the limit of a script", file, maxScript)
	}
	return string(text), err
}

// localCopy returns the path of a location. A URL is downloaded into dir. Errors omit its password and query.
func localCopy(ctx context.Context, location, dir string) (string, error) {
	if !strings.Contains(location, "://") {
		return location, nil
	}
	u, err := url.Parse(location)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" {
		return "", errors.New("the location of a job must be a path, or an http or https URL")
	}
	file := filepath.Join(dir, path.Base("/job/"+path.Clean("/"+u.Path)))
	if err := download(ctx, location, file); err != nil {
		if asked, ok := errors.AsType[*url.Error](err); ok {
			err = asked.Err
		}
		return "", fmt.Errorf("cannot download %s://%s%s: %w", u.Scheme, u.Host, u.Path, err)
	}
	return file, nil
}

func download(ctx context.Context, from, file string) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, from, nil)
	if err != nil {
		return err
	}
	req.Close = true
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer func() { _ = resp.Body.Close() }() // it was only read
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("the server answers %s", resp.Status)
	}
	f, err := os.Create(file)
	if err != nil {
		return err
	}
	n, err := io.Copy(f, io.LimitReader(resp.Body, programs.MaxSize+1))
	if n > programs.MaxSize {
		err = fmt.Errorf("it is larger than %d bytes", int64(programs.MaxSize))
	}
	return errors.Join(err, f.Close())
}

// NewestCheckpoint implements web.Preparer. A manifest that cannot be read is an error: an older checkpoint would
// repeat output.
func (a *Cluster) NewestCheckpoint(_ context.Context, directories []string) (newest web.Newest, err error) {
	for _, dir := range directories {
		place, err := a.Storage.RestorePlace(dir)
		if err != nil || place == "" {
			return newest, web.Invalidf("directory %.200q: %v", dir, cmp.Or(err, errors.New("it is empty")))
		}
		files, err := a.Storage.Store.List(place)
		if err != nil {
			return newest, err
		}
		seen := map[string]bool{}
		for _, f := range files {
			sub, _, isDir := strings.Cut(strings.TrimPrefix(f.Name, place+"/"), "/")
			if !isDir || seen[sub] {
				continue
			}
			seen[sub] = true
			switch m, err := checkpoint.LoadAt(a.Storage.Store, place+"/"+sub); {
			case errors.Is(err, checkpoint.ErrNotFound): // incomplete, or the shared files
			case err != nil:
				return newest, err
			case int64(m.ID) >= newest.ID:
				newest = web.Newest{ID: int64(m.ID), Location: place + "/" + sub}
			}
		}
	}
	return newest, nil
}
