package elasticsearch

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/internal/journal"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/connectors/kit"
	"github.com/weirstream/weir/sql/types"
)

// Tables returns a cluster as the target of a pipeline. It is for package pipeline. maxDocument is the size of the largest document, in
// bytes. b.Interval is not used.
func Tables(c Cluster, b Batching, maxDocument int) (journal.Server, error) {
	s := Sink(SinkConfig[struct{}]{Cluster: c, Batching: b, Index: journal.Table}).(*sink[struct{}])
	return &tablesServer{Cluster: s.Cluster, batching: s.Batching, maxDocument: maxDocument}, s.Check()
}

// tablesServer is a journal.Server. The names that it places have no Database.
type tablesServer struct {
	Cluster
	batching    Batching
	maxDocument int
}

func (s *tablesServer) String() string { return "Elasticsearch, " + s.Cluster.String() }

var (
	// notInNames matches what the server refuses in the name of an index, or takes for a pattern or a list.
	notInNames = regexp.MustCompile(`[\\/*?"<>| ,#:]`)
	// ownIndex matches the end of the name of an index that stands behind the alias of a target.
	ownIndex = regexp.MustCompile(`-weir-[0-9a-f]+$`)
)

func (s *tablesServer) Place(name replica.Name) replica.Name {
	index := notInNames.ReplaceAllString(strings.ToLower(name.String()), "_")
	if strings.ContainsAny(index[:1], "_-+.") {
		index = "x" + index
	}
	return replica.Name{Table: index}
}

func (s *tablesServer) Beside(name replica.Name, id uint64) replica.Name {
	return replica.Name{Table: fmt.Sprintf("%s-weir-%x", ownIndex.ReplaceAllString(name.Table, ""), id)}
}

func (s *tablesServer) Open(ctx connectors.WriterContext) (journal.Store, error) {
	b := bulk{cluster: &s.Cluster, writer: &ctx, maxActions: s.batching.MaxActions, limit: s.batching.MaxBytes, dataStreams: map[string]bool{}}
	b.reportsBlocks = true
	return &store{tablesServer: s, bulk: b}, nil
}

// store is a journal.Store. A step can be repeated because its documents have the same IDs each time.
type store struct {
	*tablesServer
	bulk  bulk
	ready bool // the index of entries exists
}

func (s *store) Close() error          { return nil }
func (s *store) Transactional() bool   { return false }
func (s *store) Keeps(types.Type) bool { return true }

func (s *store) Do(ctx context.Context, _ string, work func(ctx context.Context) error) error {
	for r := (kit.Retry{GiveUp: s.GiveUp, Log: s.bulk.writer.Log}); ; s.bulk.host++ {
		if err := s.bulk.writer.AwaitLease(); err != nil {
			return err
		}
		err := work(ctx)
		if err == nil {
			return nil
		}
		if err = r.Failed(ctx, err); err != nil {
			return fmt.Errorf("elasticsearch: %w", err)
		}
	}
}

func (*store) Obstacle(err error) journal.Obstacle {
	if errors.Is(err, errBlocked) {
		return journal.Forbidden
	}
	return journal.NoObstacle
}

// object is an object of JSON.
type object = map[string]any

var errNotFound = errors.New("404 Not Found")

// request sends body and decodes the answer, both of which may be nil. The status 400 is a journal.Refusal.
func (s *store) request(ctx context.Context, method, path string, body, answer any) (err error) {
	var encoded []byte
	if body != nil {
		encoded, err = json.Marshal(body)
	}
	if err = cmp.Or(err, s.bulk.writer.AwaitLease()); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	req, err := s.bulk.newRequest(ctx, method, path, encoded)
	if err != nil {
		return err
	}
	req.Header.Set("Content-Type", "application/json")
	resp, err := s.Client.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode/100 == 2 && answer != nil {
		return json.NewDecoder(resp.Body).Decode(answer)
	}
	text, err := io.ReadAll(io.LimitReader(resp.Body, maxAnswer))
	if err != nil || resp.StatusCode/100 == 2 {
		return err
	}
	err = fmt.Errorf("%s answers %s %s with %s: %.500s", req.URL.Host, method, path, resp.Status, text)
	switch {
	case resp.StatusCode == http.StatusNotFound:
		return errors.Join(errNotFound, err)
	case isBlock(resp.StatusCode, text):
		return fmt.Errorf("%w: %w", errBlocked, err)
	case transient(resp.StatusCode):
		return err
	case resp.StatusCode == http.StatusBadRequest:
		return journal.Refusef("%w", err)
	}
	return connectors.Permanent(err)
}

func pathOf(index string) string { return "/" + url.PathEscape(index) }

// entry is a document of the index of entries.
type entry struct {
	Key   string `json:"key"`
	Value []byte `json:"value"`
}

func (s *store) prepare(ctx context.Context) (err error) {
	if !s.ready {
		err = s.createIndex(ctx, journal.Table, object{
			"settings": object{"number_of_shards": 1, "auto_expand_replicas": "0-1"},
			"mappings": object{"dynamic": false, "properties": object{"key": object{"type": "keyword"}}},
		})
	}
	s.ready = err == nil
	return err
}

func (s *store) Load(ctx context.Context, key string) ([]byte, error) {
	var found struct {
		Source entry `json:"_source"`
	}
	err := s.prepare(ctx)
	if err == nil {
		err = s.request(ctx, http.MethodGet, pathOf(journal.Table)+"/_doc"+pathOf(entryID(key)), nil, &found)
	}
	if errors.Is(err, errNotFound) {
		return nil, nil
	}
	return found.Source.Value, err
}

// entryID has no slash, which proxies unescape.
func entryID(key string) string { return strings.ReplaceAll(key, "/", "-") }

func (s *store) Save(ctx context.Context, key string, value []byte) error {
	if err := s.prepare(ctx); err != nil {
		return err
	}
	return s.request(ctx, http.MethodPut, pathOf(journal.Table)+"/_doc"+pathOf(entryID(key)), entry{key, value}, nil)
}

func (s *store) Discard(ctx context.Context, from, to string) error {
	search := object{"_source": false, "query": object{"range": object{"key": object{"gte": from, "lt": to}}}}
	return s.scroll(ctx, journal.Table, search, func(hits []hit) (err error) {
		batch := make([]operation, len(hits))
		for i := 0; err == nil && i < len(hits); i++ {
			batch[i].main, err = newItem(Action{Op: Delete, Index: journal.Table, ID: hits[i].ID}, nil)
		}
		return cmp.Or(err, s.send(ctx, batch))
	})
}

func (s *store) send(ctx context.Context, batch []operation) error {
	return s.bulk.send(ctx, batch, func(why error) error { return journal.Refusef("%w", why) })
}

// hit is a document that a search has found.
type hit struct {
	ID     string                     `json:"_id"`
	Source map[string]json.RawMessage `json:"_source"`
}

// scrollPage is the number of documents in one answer.
const scrollPage = 500

// scroll calls each with the pages of a search, which sees all that was written before.
func (s *store) scroll(ctx context.Context, index string, search object, each func([]hit) error) error {
	search["size"], search["sort"] = scrollPage, "_doc"
	path := pathOf(index) + "/_search?scroll=5m&allow_partial_search_results=false"
	var page struct {
		ID     string               `json:"_scroll_id"`
		Shards struct{ Failed int } `json:"_shards"`
		Hits   struct{ Hits []hit }
	}
	if err := s.request(ctx, http.MethodPost, pathOf(index)+"/_refresh", nil, &page); err != nil {
		return err
	}
	defer func() {
		if page.ID != "" {
			_ = s.request(ctx, http.MethodDelete, "/_search/scroll", object{"scroll_id": page.ID}, nil) // it expires by itself
		}
	}()
	for page.Shards.Failed == 0 {
		page.Hits.Hits = nil
		if err := s.request(ctx, http.MethodPost, path, search, &page); err != nil || len(page.Hits.Hits)+page.Shards.Failed == 0 {
			return err
		}
		if err := each(page.Hits.Hits); err != nil {
			return err
		}
		path, search = "/_search/scroll", object{"scroll": "5m", "scroll_id": page.ID}
	}
	return fmt.Errorf("%d shards of %s have failed", page.Shards.Failed, index)
}

func (s *store) Describe(ctx context.Context, name replica.Name) (*journal.Stored, error) {
	if found, err := s.resolve(ctx, name.Table); err != nil || found == nil {
		return nil, err
	}
	return &journal.Stored{Schemaless: true}, nil
}

func (s *store) HasRows(ctx context.Context, name replica.Name) (bool, error) {
	var answer struct{ Count int64 }
	err := s.request(ctx, http.MethodPost, pathOf(name.Table)+"/_refresh", nil, nil)
	if err == nil {
		err = s.request(ctx, http.MethodGet, pathOf(name.Table)+"/_count", nil, &answer)
	}
	return answer.Count > 0, err
}

// idField cannot be in a document. A column with this name is the document's ID.
const idField = "_id"

var idEscapes = strings.NewReplacer(`\`, `\\`, "_", `\_`)

// documentID returns different IDs for different keys.
func documentID(step *journal.Step, n int) string {
	if len(step.Key) == 0 {
		return fmt.Sprintf("%x", step.Version+uint64(n))
	}
	parts := make([]string, len(step.Key))
	for i, at := range step.Key {
		t := step.Fields[at].Type
		parts[i] = journal.Text(t, step.Rows[n].Values[at])
		if t.Scale > 0 { // it stays the same when the scale grows
			parts[i] = strings.TrimSuffix(strings.TrimRight(parts[i], "0"), ".")
		}
		if len(parts) > 1 {
			parts[i] = idEscapes.Replace(parts[i])
		}
	}
	const hashed = "sha256:"
	id := strings.Join(parts, "_")
	if id == "" || len(id) > maxID || strings.HasPrefix(id, hashed) {
		return fmt.Sprintf("%s%x", hashed, sha256.Sum256([]byte(id)))
	}
	return id
}

func (s *store) write(ctx context.Context, step *journal.Step) (err error) {
	names, own := make([][]byte, len(step.Fields)), slices.Index(step.Names(nil), idField)
	for i, f := range step.Fields {
		if names[i], err = json.Marshal(f.Name); err != nil {
			return err
		}
	}
	batch := make([]operation, len(step.Rows))
	var document []byte
	for n, row := range step.Rows {
		a := Action{Index: step.Table.Table, ID: documentID(step, n)}
		document = append(document[:0], '{')
		for i, v := range row.Values {
			if i != own {
				document = append(journal.AppendJSON(append(append(document, names[i]...), ':'), step.Fields[i].Type, v), ',')
			}
		}
		document = append(bytes.TrimSuffix(document, []byte{','}), '}')
		switch {
		case row.Deletes && len(step.Key) == 0:
			return journal.Refusef("a row is updated or deleted, and without a key its document cannot be found; set primary-keys in a transform")
		case own >= 0 && (len(step.Key) != 1 || step.Key[0] != own || journal.Text(step.Fields[own].Type, row.Values[own]) != a.ID):
			return journal.Refusef("the column %s must be the key, and have 1 to %d bytes; rename it by a projection", idField, maxID)
		case row.Deletes:
			a.Op = Delete
		case len(document) > s.maxDocument:
			return journal.Refusef("the document %s has %d bytes; raise record.size.max.bytes", a.ID, len(document))
		}
		if batch[n].main, err = newItem(a, document); err != nil {
			return err
		}
	}
	return s.send(ctx, batch)
}

func (s *store) Read(ctx context.Context, name replica.Name, columns []types.Field, each func([]types.Value) error) error {
	if x, err := s.resolve(ctx, name.Table); err != nil {
		return err
	} else if x != nil && x.Mappings["_source"] != nil {
		return fmt.Errorf("the mapping of %s restricts _source, so its documents cannot be read back", name)
	}
	values := make([]types.Value, len(columns))
	return s.scroll(ctx, name.Table, object{}, func(hits []hit) (err error) {
		for _, h := range hits {
			for i, c := range columns {
				if c.Name == idField {
					values[i], err = journal.ParseText(c.Type, h.ID)
				} else {
					values[i], err = journal.ParseJSON(c.Type, h.Source[c.Name])
				}
				if err != nil {
					return fmt.Errorf("field %s of the document %s of %s: %w", c.Name, h.ID, name, err)
				}
			}
			if err := each(values); err != nil {
				return err
			}
		}
		return nil
	})
}
