package web

import (
	"cmp"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strconv"

	"github.com/weirstream/weir/security"
)

func init() {
	declare(
		route{
			method: get, path: "/weir/v1/openapi.yaml", answer: getOpenAPI, out: media("application/yaml"),
			doc: "This file.",
		},
		route{
			method: get, path: "/weir/v1/health", open: true, answer: getHealth, out: Health{},
			doc: "Liveness: 200 as long as this process responds.",
		},
		route{
			method: get, path: "/weir/v1/ready", open: true, answer: getReady, out: Health{},
			doc: "Readiness: 503 until this process can do its work.",
		},
		route{
			method: get, path: "/weir/v1/overview", leader: true, answer: getOverview, out: Overview{},
			doc: "The numbers of slots and jobs.",
		},
		route{
			method: get, path: "/weir/v1/settings", answer: getSettings, out: SettingList{},
			doc: "The settings of the process that answers.",
		},
		route{
			method: get, path: "/weir/v1/taskmanagers", leader: true, answer: getTaskManagers, out: TaskManagerList{},
			doc: "All live taskmanagers.",
		},
		route{
			method: get, path: "/weir/v1/jobs/{jobid}/logs", answer: getJobLogs, out: LogList{}, query: []param{limitParam, localParam},
			doc: "Recent log lines about a job, from all members.",
		},
		route{
			method: get, path: "/weir/v1/members", answer: getMembers, out: MemberList{},
			doc: "All members that this node knows.",
		},
		route{
			method: get, path: "/weir/v1/members/{member}/logs", answer: getMemberLogs, out: LogList{}, query: []param{limitParam},
			doc: "Recent log lines of a process.",
		},
		route{
			method: get, path: "/weir/v1/keys", answer: getKeys, needs: onCluster(security.Administer), out: Keyring{},
			doc: "The gossip keys, by digest.",
		},
		route{
			method: post, path: "/weir/v1/keys", answer: postKeys, in: KeyChange{}, out: Keyring{},
			doc: "Install, use or remove a gossip key on all members.",
		},
	)
}

// Health is the answer to GET /weir/v1/health and /weir/v1/ready.
type Health struct {
	Status string `json:"status"` // ok, or what it waits for
	Self
	// Leader is the URL of the leader's API as far as this node knows; "" for none, or for itself.
	Leader  string `json:"leader"`
	Leading bool   `json:"leading"`
}

func health(r *request) Health {
	h := Health{Status: "ok", Self: r.cluster().Self()}
	err := r.cluster().Leading()
	h.Leading = err == nil
	if to := (*NotLeader)(nil); errors.As(err, &to) {
		h.Leader = to.Leader
	}
	return h
}

func getHealth(r *request) (reply, error) { return ok(health(r)) }

func getReady(r *request) (reply, error) {
	h := health(r)
	if h.Ready {
		return ok(h)
	}
	return reply{}, Unavailablef("not ready: %s", cmp.Or(h.NotReady, "still starting"))
}

func getOverview(r *request) (reply, error) {
	o, err := r.cluster().Overview(r.Context())
	if err != nil {
		return reply{}, err
	}
	return ok(o)
}

// TaskManagerList is the answer to GET /weir/v1/taskmanagers.
type TaskManagerList struct {
	TaskManagers []TaskManager `json:"taskmanagers"`
}

func getTaskManagers(r *request) (reply, error) {
	all, err := r.cluster().TaskManagers(r.Context())
	if err != nil {
		return reply{}, err
	}
	out := TaskManagerList{append([]TaskManager{}, all...)}
	for i := range out.TaskManagers {
		if out.TaskManagers[i].Allocated == nil {
			out.TaskManagers[i].Allocated = []string{}
		}
	}
	return ok(out)
}

// SettingList is the answer to GET /weir/v1/settings.
type SettingList struct {
	Settings []Setting `json:"settings"`
}

func getSettings(r *request) (reply, error) {
	all, err := r.cluster().Settings(r.Context())
	if err != nil {
		return reply{}, err
	}
	return ok(SettingList{append([]Setting{}, all...)})
}

// MemberList is the answer to GET /weir/v1/members.
type MemberList struct {
	Members []Member `json:"members"`
	// Quorum is nil if no jobmanager could tell.
	Quorum *Quorum `json:"quorum,omitempty"`
}

func getMembers(r *request) (reply, error) {
	all, err := r.cluster().Members(r.Context())
	if err != nil {
		return reply{}, err
	}
	return ok(MemberList{append([]Member{}, all...), r.quorum(all)})
}

func getKeys(r *request) (reply, error) {
	k, err := r.cluster().Keys(r.Context())
	if err != nil {
		return reply{}, err
	}
	return ok(withKeys(k))
}

func withKeys(k Keyring) Keyring {
	if k.Keys == nil {
		k.Keys = []Key{}
	}
	return k
}

func postKeys(r *request) (reply, error) {
	var c KeyChange
	if err := r.decode(&c, true); err != nil {
		return reply{}, err
	}
	if err := c.check(); err != nil {
		return reply{}, err
	}
	k, err := r.cluster().ChangeKey(r.Context(), c)
	if err != nil {
		return reply{}, err
	}
	return ok(withKeys(k))
}

// keySizes, in bytes, are those of AES.
var keySizes = []int{16, 24, 32}

// minDigest is how many hex digits of a digest name a key.
const minDigest = 8

func (c *KeyChange) check() error {
	switch c.Operation {
	case InstallKey, UseKey, RemoveKey:
	default:
		return Invalidf("operation %.32q: it must be install, use or remove", string(c.Operation))
	}
	key, err := base64.StdEncoding.DecodeString(c.Key)
	if err == nil && slices.Contains(keySizes, len(key)) {
		return nil
	}
	if c.Operation != InstallKey && len(c.Key) >= minDigest && len(c.Key) <= 64 && len(c.Key)%2 == 0 {
		if _, err := hex.DecodeString(c.Key); err == nil { // otherwise it is refused below
			return nil
		}
	}
	if c.Operation == InstallKey {
		return Invalidf("key: it must be 16, 24 or 32 bytes in base64") // never say what it was
	}
	return Invalidf("key: it must be a digest of GET /weir/v1/keys, or 16, 24 or 32 bytes in base64")
}

// LogList is the answer to calls for logs.
type LogList struct {
	Lines []LogLine `json:"lines"`
	// Errors are those of members that did not answer, by name.
	Errors map[string]string `json:"errors,omitempty"`
}

// defaultLines of a log.
const defaultLines = 200

func getMemberLogs(r *request) (reply, error) {
	limit, err := r.number("limit", defaultLines, 1, MaxLogLines)
	if err != nil {
		return reply{}, err
	}
	m, err := r.memberNamed(r.PathValue("member"))
	if err != nil {
		return reply{}, err
	}
	if err := r.at(m); err != nil {
		return reply{}, err
	}
	lines, err := r.cluster().NodeLog(r.Context(), limit)
	if err != nil {
		return reply{}, err
	}
	return ok(LogList{Lines: r.ownLines(lines)})
}

// ownLines says that lines are of this process.
func (r *request) ownLines(lines []LogLine) []LogLine {
	out := append([]LogLine{}, lines...)
	name := r.cluster().Self().Member
	for i := range out {
		out[i].Member = name
	}
	return out
}

// getJobLogs asks all members: each has what its own subtasks said.
func getJobLogs(r *request) (reply, error) {
	limit, err := r.number("limit", defaultLines, 1, MaxLogLines)
	if err != nil {
		return reply{}, err
	}
	local, err := r.flag("local")
	if err != nil {
		return reply{}, err
	}
	id := r.PathValue("jobid")
	if !local {
		if id, err = r.knownJob(); err != nil {
			return reply{}, err
		}
	}
	lines, err := r.cluster().JobLog(r.Context(), id, limit)
	if err != nil {
		return reply{}, err
	}
	out := LogList{Lines: r.ownLines(lines)}
	if local {
		return ok(out)
	}
	parts, err := r.askAllLogs("/weir/v1/jobs/" + url.PathEscape(id) + "/logs?local=true&limit=" + strconv.Itoa(limit))
	if err != nil {
		return reply{}, err
	}
	out.join(parts, limit)
	return ok(out)
}

// join adds the lines of others, by time, and leaves out the oldest above limit.
func (out *LogList) join(parts []part[LogList], limit int) {
	for i := range parts {
		for _, l := range parts[i].value.Lines {
			l.Member = parts[i].member.Name
			out.Lines = append(out.Lines, l)
		}
		out.Errors = noteError(out.Errors, parts[i].member.Name, parts[i].err)
	}
	slices.SortStableFunc(out.Lines, func(a, b LogLine) int {
		return cmp.Or(cmp.Compare(a.Time, b.Time), cmp.Compare(a.Member, b.Member))
	})
	out.Lines = out.Lines[max(0, len(out.Lines)-limit):]
}

// knownJob is the id of the job that the path names. Only the leader knows.
func (r *request) knownJob() (string, error) {
	if err := r.cluster().Leading(); err != nil {
		return "", err
	}
	j, err := r.job()
	if err != nil {
		return "", err
	}
	return j.ID, nil
}

func noteError(all map[string]string, member string, err error) map[string]string {
	if err == nil {
		return all
	}
	if all == nil {
		all = map[string]string{}
	}
	all[member] = err.Error()
	return all
}

func getOpenAPI(*request) (reply, error) {
	return reply{status: http.StatusOK, text: openAPI, kind: "application/yaml"}, nil
}
