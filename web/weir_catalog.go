package web

import (
	"context"
	"encoding/json"
	"maps"
	"strings"

	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/security"
)

func init() {
	declare(
		route{
			method: get, path: "/weir/v1/catalog", leader: true, answer: getCatalog, out: ObjectList{}, query: []param{underParam},
			doc: "The tables, views and databases of SQL. Secrets are asterisks, unless a SQL client asks: it sends the header " +
				"`Weir-Secrets: include`.",
		},
		route{
			method: post, path: "/weir/v1/catalog", leader: true, answer: postCatalog, needs: alterPermission, in: ObjectChange{},
			out: ObjectList{}, query: []param{underParam, renamesParam},
			doc: "Define, change or drop a catalog object, provided that it has not changed since the client read it.",
		},
	)
}

var underParam = param{name: "under", kind: "string", doc: "Limits the answer to the object with this key, and those whose keys extend " +
	"it by further parts. NUL separates the parts. The prefix `materialized-` selects only the materialized tables among them."}

var renamesParam = param{name: "renames", kind: "string", doc: "The key of an object that the new one replaces, and whose owner it gets. " +
	"It is empty for none. Without it, a copy of an object is refused if it would have other rules or another owner."}

// Catalog keeps the tables, views and databases of SQL in the cluster's replicated record, as the texts of their definitions. Leader
// only. A Cluster may have it.
type Catalog interface {
	// ObjectsUnder returns definitions by their keys: that of key, and all whose keys begin with key and a NUL. "" returns all.
	// It may return a refusal for an object that it cannot read: see RefusedPrefix.
	ObjectsUnder(ctx context.Context, key string) (map[string]string, error)
	// PutObject replaces a definition. Conflict when it is not Old any more.
	PutObject(ctx context.Context, c ObjectChange) error
}

var optionalCatalog = declareOptional[Catalog]("this node has no catalog")

// ObjectChange replaces a definition that is still Old by Text; empty texts stand for none.
type ObjectChange struct {
	Key  string `json:"key"`
	Old  string `json:"old"`
	Text string `json:"text"`
	// Renames is a parameter of the URL, because earlier releases refuse unknown fields.
	Renames string `json:"-"`
	// MayRename says that the parameter is missing, as in all requests of release 0.5.
	MayRename bool `json:"-"`
}

// ObjectList is the answer to GET and POST /weir/v1/catalog.
type ObjectList struct {
	Objects map[string]string `json:"objects"`
}

// objects returns those under a key on which the user may do an action.
func (r *request) objects(under string, action security.Action) (map[string]string, error) {
	c, err := optionalCatalog.require(r)
	if err != nil {
		return nil, err
	}
	under, onlyMaterialized := strings.CutPrefix(under, "materialized-")
	all, err := c.ObjectsUnder(r.Context(), strings.TrimPrefix(under, withheldPrefix))
	if err != nil {
		return nil, err
	}
	if onlyMaterialized {
		maps.DeleteFunc(all, func(_, text string) bool { return !isMaterialized(text) })
	}
	if action != security.Use {
		maps.DeleteFunc(all, func(key, _ string) bool { return strings.HasPrefix(key, RefusedPrefix) })
	}
	permitted, refused, err := r.permitted(all, action)
	if err != nil || action != security.Use {
		return permitted, err
	}
	for key, why := range refused {
		permitted[RefusedPrefix+strings.TrimPrefix(key, RefusedPrefix)] = why
	}
	return permitted, r.markWithheld(c, permitted, all)
}

// RefusedPrefix precedes the key of an object whose text is replaced by a refusal, which a SQL client shows in place of "there is no
// table". Earlier clients ignore such keys.
const RefusedPrefix = "refused-"

func isMaterialized(text string) bool { return strings.Contains(text, "'connector' = 'materialized'") }

func withoutSecrets(objects map[string]string) map[string]string {
	shown := map[string]string{}
	for key, text := range objects {
		shown[key] = secret.Hide("", text)
	}
	return shown
}

// useSecrets is the text in the audit log for a read of the passwords of tables.
var useSecrets = security.Permission{Action: security.Use, Kind: security.Table, Name: "*"}

func getCatalog(r *request) (reply, error) {
	action := security.View
	if r.connectsToTables() {
		action = security.Use
		if queue, ok := r.server.cfg.Cluster.(TableQueue); ok && r.Header.Get(QueuedHeader) == "" {
			queue.AwaitQueued(r.Context())
		}
	}
	all, err := r.objects(r.URL.Query().Get(underParam.name), action)
	if err != nil {
		return reply{}, err
	}
	shown := withoutSecrets(all)
	if maps.Equal(shown, all) {
		return ok(ObjectList{shown})
	}
	if !r.connectsToTables() {
		if r.Method == get && r.mayBeOldClient() {
			r.server.noise.Warn("passwords of tables were masked for a client without the header "+SecretsHeader+
				": if it is an old SQL client, upgrade it or set weir.http.strict-secrets to false", "from", r.RemoteAddr)
		}
		return ok(ObjectList{shown})
	}
	if r.Header.Get(SecretsHeader) == "" {
		r.server.noise.Warn("passwords of tables went to what seems an old SQL client: upgrade it, and set weir.http.strict-secrets to true",
			"from", r.RemoteAddr)
	}
	r.event().Permission = useSecrets
	return ok(ObjectList{all})
}

// withheldPrefix precedes the keys that markWithheld adds.
const withheldPrefix = "withheld-"

// markWithheld adds to permitted the name of each materialized table that it lacks in its external catalogs. A SQL
// client sees the table in that catalog anyway, and would otherwise drop it as an ordinary one. The key has a
// kind of its own, which earlier clients ignore.
func (r *request) markWithheld(c Catalog, permitted, all map[string]string) error {
	for key, text := range all {
		if permitted[key] != "" || !isMaterialized(text) || !strings.Contains(text, "'external' = 'true'") {
			continue
		}
		path := strings.Split(key, "\x00")
		if len(path) < 2 {
			continue
		}
		catalog, err := c.ObjectsUnder(r.Context(), "catalog\x00"+path[1])
		if err == nil {
			catalog, _, err = r.permitted(catalog, security.Use)
		}
		if err != nil {
			return err
		}
		if len(catalog) > 0 {
			permitted[withheldPrefix+key] = path[len(path)-1]
		}
	}
	return nil
}

// SecretsHeader with the value "include" asks GET /weir/v1/catalog for definitions with their passwords. A SQL client needs them,
// because its queries connect to the tables from its own process.
const SecretsHeader = "Weir-Secrets"

// QueuedHeader, with any value, says that a SQL client knows queued materialized tables. One of release 0.5 does not, so it gets the
// catalog only when they have joined their jobs.
const QueuedHeader = "Weir-Queued-Tables"

// TableQueue is a Cluster that queues materialized tables.
type TableQueue interface {
	// AwaitQueued has the tables that are queued now added to their jobs, and waits for that for a limited time.
	AwaitQueued(ctx context.Context)
}

// connectsToTables reports whether a SQL client asks. A browser is known by Sec-Fetch-Dest, which a script cannot remove.
func (r *request) connectsToTables() bool {
	earlier := !r.server.cfg.StrictSecrets && r.mayBeOldClient()
	return r.Method == get && r.Header.Get("Sec-Fetch-Dest") == "" && (r.Header.Get(SecretsHeader) == "include" || earlier)
}

// mayBeOldClient reports whether the request has the headers of a SQL client that predates SecretsHeader. Any plain Go
// program has them too.
func (r *request) mayBeOldClient() bool {
	return strings.HasPrefix(r.UserAgent(), "Go-http-client/") && r.Header.Get("Accept") == ""
}

// alterPermission is to alter the object in the body.
func alterPermission(r *request) security.Permission {
	var change ObjectChange
	_ = json.Unmarshal(r.body, &change) // the handler refuses a malformed body
	_, name := objectName(change.Key)
	return security.Permission{Action: security.Alter, Kind: security.Table, Name: name}
}

func postCatalog(r *request) (reply, error) {
	c, err := optionalCatalog.require(r)
	if err != nil {
		return reply{}, err
	}
	var change ObjectChange
	if err := r.decode(&change, true); err != nil {
		return reply{}, err
	}
	if change.Key == "" {
		return reply{}, Invalidf("the key is missing")
	}
	all, err := c.ObjectsUnder(r.Context(), change.Key)
	if err != nil {
		return reply{}, err
	}
	if now := all[change.Key]; change.Old != now && change.Old == secret.Hide("", now) {
		if strings.Contains(change.Text, secret.Mask) {
			return reply{}, Invalidf("the new text of %.128q has %s in the place of a secret: write the secret there", change.Key, secret.Mask)
		}
		change.Old = now
	}
	change.Renames, change.MayRename = r.URL.Query().Get(renamesParam.name), !r.URL.Query().Has(renamesParam.name)
	if err := c.PutObject(r.Context(), change); err != nil {
		return reply{}, err
	}
	return getCatalog(r)
}
