package web

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/security"
)

// Flink's routes for jars, by which its dashboard and scripts upload and start jobs. They also take Weir's executables.
// The id of a jar is the digest of the file and its name.

func init() {
	declareFlink(
		route{
			method: get, path: "/jars", answer: getFlinkJars, out: flinkJars{},
			doc: "The uploaded jars and executables.",
		},
		route{
			method: post, path: "/jars/upload", upload: postFlinkJar, needs: onProgram(security.Upload), in: jarForm,
			out: flinkUploaded{},
			doc: "Upload a job jar or a Weir executable as multipart form data. It stays until it is deleted.",
		},
		route{
			method: get, path: "/jars/{jarid}/plan", leader: true, answer: getFlinkJarPlan, needs: onProgram(security.Submit),
			out: flinkPlanInfo{},
			doc: "The graph of a job of an executable. The query parameters are the fields of the POST body.",
		},
		route{
			method: post, path: "/jars/{jarid}/plan", leader: true, answer: getFlinkJarPlan, needs: onProgram(security.Submit),
			in: flinkRunBody{}, out: flinkPlanInfo{},
			doc: "The graph of a job of an executable.",
		},
		route{
			method: post, path: "/jars/{jarid}/run", leader: true, answer: postFlinkRun, needs: onProgram(security.Submit),
			in: flinkRunBody{}, out: flinkRun{},
			doc: "Start a job of an executable.",
		},
		route{
			method: del, path: "/jars/{jarid}", leader: true, answer: deleteFlinkJar, needs: onProgram(security.Delete), out: empty{},
			doc: "Delete an executable that no running job needs.",
		},
	)
	declare(
		route{
			method: post, path: "/weir/v1/graph", leader: true, answer: postGraph, needs: submitPermission, in: Submission{},
			out: Graph{},
			doc: "What a submission would run, without starting it.",
		},
	)
}

type flinkJars struct {
	Address string     `json:"address"`
	Files   []flinkJar `json:"files"`
}

type flinkJar struct {
	ID       string          `json:"id"`
	Name     string          `json:"name"`
	Uploaded flow.Time       `json:"uploaded"`
	Entry    []flinkJarEntry `json:"entry"`
}

// flinkJarEntry is a job of the executable.
type flinkJarEntry struct {
	Name        string  `json:"name"`
	Description *string `json:"description" schema:"nullable"`
}

type flinkUploaded struct {
	Filename string `json:"filename"` // the id of the executable, after a slash
	Status   string `json:"status"`
}

type flinkRun struct {
	JobID string `json:"jobid" schema:"hexID"`
}

// flinkRunBody is the body of run and plan. What is in the query counts where the body says nothing.
type flinkRunBody struct {
	// The main class of a jar, or the name of an executable's job. Optional if there is only one.
	EntryClass       string            `json:"entryClass,omitempty"`
	ProgramArgs      string            `json:"programArgs,omitempty"`
	ProgramArgsList  []string          `json:"programArgsList,omitempty"`
	Parallelism      int               `json:"parallelism,omitempty"`
	JobID            string            `json:"jobId,omitempty"`
	AllowNonRestored bool              `json:"allowNonRestoredState,omitempty"`
	SavepointPath    string            `json:"savepointPath,omitempty"`
	Configuration    map[string]string `json:"flinkConfiguration,omitempty"` // settings for this job only
}

func jarID(e Executable) string { return e.Digest + "_" + e.Name }

// jarDigest is the digest in the id of a jar.
func (r *request) jarDigest() string {
	digest, _, _ := strings.Cut(r.PathValue("jarid"), "_")
	return digest
}

func getFlinkJars(r *request) (reply, error) {
	all, err := r.cluster().Executables(r.Context())
	if err != nil {
		return reply{}, err
	}
	scheme := "http"
	if r.TLS != nil {
		scheme = "https"
	}
	out := flinkJars{Address: scheme + "://" + r.Host, Files: []flinkJar{}}
	for _, e := range all {
		f := flinkJar{ID: jarID(e), Name: e.Name, Uploaded: e.Uploaded, Entry: []flinkJarEntry{}}
		for _, j := range e.Jobs {
			entry := flinkJarEntry{Name: j.Name}
			if j.Doc != "" {
				entry.Description = &j.Doc
			}
			f.Entry = append(f.Entry, entry)
		}
		out.Files = append(out.Files, f)
	}
	return ok(out)
}

// postFlinkJar takes a file as a browser or curl -F sends it.
func postFlinkJar(s *Server, r *http.Request) (reply, error) {
	parts, err := r.MultipartReader()
	if err != nil {
		return reply{}, Invalidf("send the file as a form does: curl -F jarfile=@./orders (%v)", err)
	}
	for {
		part, err := parts.NextPart()
		if errors.Is(err, io.EOF) {
			return reply{}, Invalidf("there is no file in the form: curl -F jarfile=@./orders")
		}
		if err != nil {
			return reply{}, Invalidf("the upload broke off: %v: send it again", err)
		}
		if part.FileName() == "" {
			continue
		}
		e, err := s.takeFile(r, filepath.Base(part.FileName()), part)
		if err != nil {
			return reply{}, err
		}
		return ok(flinkUploaded{Filename: "/" + jarID(e), Status: "success"})
	}
}

// takeFile stores a file whose digest is known only at its end.
func (s *Server) takeFile(r *http.Request, name string, in io.Reader) (Executable, error) {
	var none Executable
	f, err := os.CreateTemp("", "weir-upload-*")
	if err != nil {
		return none, err
	}
	defer func() { _ = errors.Join(f.Close(), os.Remove(f.Name())) }() // it is in the store, or was refused
	h := sha256.New()
	size, err := io.Copy(io.MultiWriter(f, h), in)
	if err != nil {
		return none, Invalidf("the upload broke off after %d bytes: %v: send it again", size, err)
	}
	digest := hex.EncodeToString(h.Sum(nil))
	data := make([]byte, MaxPiece)
	for n := 0; int64(n)*MaxPiece < size; n++ {
		k, err := f.ReadAt(data, int64(n)*MaxPiece)
		if err != nil && !errors.Is(err, io.EOF) {
			return none, err
		}
		if err := s.cfg.Cluster.PutPiece(r.Context(), digest, n, data[:k]); err != nil {
			return none, err
		}
	}
	return s.cfg.Cluster.Complete(r.Context(), digest, Completion{Name: name, Keep: true})
}

// jarSubmission is what a run or a plan asks for.
func (r *request) jarSubmission() (Submission, error) {
	var b flinkRunBody
	if err := r.decode(&b, false); err != nil {
		return Submission{}, err
	}
	q := r.URL.Query()
	parallelism, err := r.number("parallelism", b.Parallelism, 0, MaxParallelism)
	if err != nil {
		return Submission{}, err
	}
	allow, err := r.flag("allowNonRestoredState")
	if err != nil {
		return Submission{}, err
	}
	e, _ := r.cluster().Executable(r.Context(), r.jarDigest()) // the submission reports what is wrong with it
	args, split := b.ProgramArgsList, strings.Fields
	if e.Platform == JarPlatform {
		split = SplitJarArguments
	}
	if text := cmp.Or(b.ProgramArgs, q.Get("programArgs"), q.Get("program-args")); text != "" {
		args = append(args, split(text)...)
	}
	if text := q.Get("programArg"); text != "" {
		args = append(args, strings.Split(text, ",")...)
	}
	params, err := argsToParams(args)
	if e.Platform == JarPlatform {
		params, err = map[string]string{JarArguments: joinJarArguments(args)}, nil
	}
	return Submission{
		Program: cmp.Or(b.EntryClass, q.Get("entry-class"), q.Get("entryClass")), Executable: r.jarDigest(), Params: params, Parallelism: parallelism,
		FromSavepoint: cmp.Or(b.SavepointPath, q.Get("savepointPath")), AllowNonRestored: b.AllowNonRestored || allow, Settings: b.Configuration, Detached: true,
	}, err
}

// argsToParams reads what a Flink program would be given: --name value, --name=value, or name=value.
func argsToParams(args []string) (map[string]string, error) {
	params := map[string]string{}
	for i := 0; i < len(args); i++ {
		name, value, both := strings.Cut(strings.TrimLeft(args[i], "-"), "=")
		if !both {
			if !strings.HasPrefix(args[i], "-") || i+1 == len(args) {
				return nil, Invalidf("argument %.100q: write it as --name value", args[i])
			}
			i++
			value = args[i]
		}
		params[name] = value
	}
	return params, nil
}

func getFlinkJarPlan(r *request) (reply, error) {
	s, err := r.jarSubmission()
	if err != nil {
		return reply{}, err
	}
	g, err := r.cluster().Graph(r.Context(), s)
	if err != nil {
		return reply{}, err
	}
	j := &Job{ID: s.Executable, FlinkID: FlinkJobID(s.Executable), Name: g.Description.Job}
	for i, n := range g.Description.Nodes {
		id := strconv.Itoa(i)
		j.Vertices = append(j.Vertices, Vertex{ID: id, FlinkID: FlinkVertexID(id), Name: n.Name, Parallelism: n.Parallelism})
	}
	for _, e := range g.Description.Edges {
		j.Edges = append(j.Edges, Edge{From: strconv.Itoa(e.From), To: strconv.Itoa(e.To), Ship: e.Strategy})
	}
	return ok(flinkPlanInfo{flinkPlanOf(j)})
}

func postFlinkRun(r *request) (reply, error) {
	s, err := r.jarSubmission()
	if err != nil {
		return reply{}, err
	}
	id, err := r.cluster().Submit(r.Context(), s)
	if err != nil {
		return reply{}, err
	}
	r.event().Job = id
	return ok(flinkRun{FlinkJobID(id)})
}

func deleteFlinkJar(r *request) (reply, error) {
	if err := r.cluster().DeleteExecutable(r.Context(), r.jarDigest()); err != nil {
		return reply{}, fmt.Errorf("jar %.80s: %w", r.PathValue("jarid"), err)
	}
	return ok(empty{})
}

// postGraph says what a submission would run, without starting it.
func postGraph(r *request) (reply, error) {
	var s Submission
	if err := r.decode(&s, true); err != nil {
		return reply{}, err
	}
	g, err := r.graph(s)
	if err != nil {
		return reply{}, err
	}
	g.Params = secret.HideAll(g.Params)
	return ok(g)
}
