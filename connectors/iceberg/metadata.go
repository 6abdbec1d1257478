package iceberg

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/weirstream/weir/connectors"
)

const (
	mainBranch = "main"
	// The format versions that have introduced position deletes, and deletion vectors with row lineage.
	positionsVersion, vectorsVersion = 2, 3
	// newestVersion is the highest that is supported, and defaultVersion that of new tables.
	newestVersion, defaultVersion = vectorsVersion, positionsVersion
)

// metadata is the part of a table's metadata that this package uses.
type metadata struct {
	Version       int               `json:"format-version"`
	UUID          string            `json:"table-uuid"`
	Location      string            `json:"location"`
	LastSequence  int64             `json:"last-sequence-number"`
	LastUpdated   int64             `json:"last-updated-ms"`
	LastColumn    int               `json:"last-column-id"`
	Schemas       []schema          `json:"schemas"`
	CurrentSchema int               `json:"current-schema-id"`
	Specs         []partitionSpec   `json:"partition-specs"`
	DefaultSpec   int               `json:"default-spec-id"`
	Properties    map[string]string `json:"properties"`
	Current       *int64            `json:"current-snapshot-id"`
	Snapshots     []snapshot        `json:"snapshots"`
	Log           []logEntry        `json:"snapshot-log"`
	Refs          map[string]ref    `json:"refs"`
	NextRow       int64             `json:"next-row-id"`
	SortOrders    []sortOrder       `json:"sort-orders"`
	// Other engines add these.
	Statistics          []statisticsFile `json:"statistics"`
	PartitionStatistics []statisticsFile `json:"partition-statistics"`
	// Early writers of version 1 have only these.
	OnlySchema *schema          `json:"schema"`
	OnlySpec   []partitionField `json:"partition-spec"`

	byID map[int64]*snapshot
}

type statisticsFile struct {
	Snapshot int64  `json:"snapshot-id"`
	Path     string `json:"statistics-path"`
}

type sortOrder struct {
	Fields []struct {
		Source int `json:"source-id"`
	}
}

type snapshot struct {
	ID           int64             `json:"snapshot-id"`
	Parent       *int64            `json:"parent-snapshot-id,omitempty"`
	Sequence     int64             `json:"sequence-number,omitempty"`
	Time         int64             `json:"timestamp-ms"`
	ManifestList string            `json:"manifest-list"`
	Summary      map[string]string `json:"summary"`
	Schema       int               `json:"schema-id"`
	// From version 3 on, the snapshot has assigned AddedRows row ids from FirstRow on.
	FirstRow  *int64 `json:"first-row-id,omitempty"`
	AddedRows *int64 `json:"added-rows,omitempty"`
}

type logEntry struct {
	Time     int64 `json:"timestamp-ms"`
	Snapshot int64 `json:"snapshot-id"`
}

// ref is a branch or a tag.
type ref struct {
	Snapshot       int64  `json:"snapshot-id"`
	Type           string `json:"type"`
	MinSnapshots   *int64 `json:"min-snapshots-to-keep,omitempty"`
	MaxSnapshotAge *int64 `json:"max-snapshot-age-ms,omitempty"`
	MaxAge         *int64 `json:"max-ref-age-ms,omitempty"`
}

// permanentf returns an error that a restart cannot fix.
func permanentf(format string, args ...any) error {
	return connectors.Permanent(fmt.Errorf(format, args...))
}

func parseMetadata(data []byte) (*metadata, error) {
	m := &metadata{byID: map[int64]*snapshot{}}
	err := json.Unmarshal(data, m)
	if m.Version > newestVersion {
		return nil, permanentf("format version %d is not supported", m.Version)
	}
	if len(m.Schemas) == 0 && m.OnlySchema != nil {
		m.Schemas, m.CurrentSchema = []schema{*m.OnlySchema}, m.OnlySchema.ID
	}
	if len(m.Specs) == 0 {
		m.Specs = []partitionSpec{{Fields: append([]partitionField{}, m.OnlySpec...)}}
	}
	if err == nil && (m.Version < 1 || m.Location == "" || m.schema(m.CurrentSchema) == nil || m.spec(m.DefaultSpec) == nil) {
		err = errors.New("it lacks the version, the location, the current schema or the partition spec")
	}
	if err != nil {
		return nil, permanentf("the table's metadata is damaged: %w", err)
	}
	for _, s := range m.Specs {
		for i := range s.Fields {
			s.Fields[i].ID = cmp.Or(s.Fields[i].ID, firstPartitionID+i)
		}
	}
	for i := range m.Snapshots {
		m.byID[m.Snapshots[i].ID] = &m.Snapshots[i]
	}
	if m.Refs == nil {
		m.Refs = map[string]ref{}
	}
	if _, ok := m.Refs[mainBranch]; !ok && m.Current != nil && *m.Current != -1 {
		m.Refs[mainBranch] = ref{Snapshot: *m.Current, Type: "branch"}
	}
	for name, r := range m.Refs {
		if m.byID[r.Snapshot] == nil {
			return nil, permanentf("the table's metadata is damaged: it lacks the snapshot %d of %s", r.Snapshot, name)
		}
	}
	m.Location = strings.TrimSuffix(m.Location, "/")
	return m, nil
}

func (m *metadata) schema(id int) *schema {
	if i := slices.IndexFunc(m.Schemas, func(s schema) bool { return s.ID == id }); i >= 0 {
		return &m.Schemas[i]
	}
	return nil
}

func (m *metadata) spec(id int) *partitionSpec {
	if i := slices.IndexFunc(m.Specs, func(s partitionSpec) bool { return s.ID == id }); i >= 0 {
		return &m.Specs[i]
	}
	return nil
}

// find returns the newest fields that have an id, and the path to it. A dropped column still matters to old partitions and deletes.
func (m *metadata) find(id int) ([]field, []int) {
	if current := m.schema(m.CurrentSchema).Fields; pathTo(current, id) != nil {
		return current, pathTo(current, id)
	}
	for _, s := range slices.Backward(m.Schemas) {
		if path := pathTo(s.Fields, id); path != nil {
			return s.Fields, path
		}
	}
	return nil, nil
}

// transforms binds the fields of a spec.
func (m *metadata) transforms(id int) ([]transform, error) {
	spec := m.spec(id)
	if spec == nil {
		return nil, permanentf("the table has no partition spec %d", id)
	}
	all := make([]transform, len(spec.Fields))
	for i, f := range spec.Fields {
		var source *field
		if fields, path := m.find(f.Source); path != nil {
			source = fieldAt(fields, path)
		}
		all[i] = bindTransform(f, source)
	}
	return all, nil
}

// head returns the snapshot of a branch or tag, or nil.
func (m *metadata) head(name string) *snapshot {
	if r, ok := m.Refs[name]; ok {
		return m.byID[r.Snapshot]
	}
	return nil
}

// moved returns a branch with s as its head. Its retention settings stay.
func (m *metadata) moved(branch string, s *snapshot) ref {
	r := m.Refs[branch]
	r.Snapshot, r.Type = s.ID, "branch"
	return r
}

// ancestors returns s and those of its ancestors that have not expired, newest first.
func (m *metadata) ancestors(s *snapshot) (all []*snapshot) {
	for s != nil && len(all) < len(m.Snapshots) {
		if all = append(all, s); s.Parent == nil {
			break
		}
		s = m.byID[*s.Parent]
	}
	return all
}

// settings are a table's properties, with the overrides of a job.
type settings struct {
	table, job map[string]string
	err        error // about the first value that is invalid
}

func (s *settings) text(key, fallback string) string {
	return cmp.Or(s.job[key], s.table[key], fallback)
}

func (s *settings) number(key string, fallback, least int64) int64 {
	n, err := strconv.ParseInt(s.text(key, strconv.FormatInt(fallback, 10)), 10, 64)
	if err != nil || n < least {
		s.err = cmp.Or(s.err, permanentf("the property '%s' is '%s', and takes an integer from %d", key, s.text(key, ""), least))
		return fallback
	}
	return n
}

func (s *settings) flag(key string, fallback bool) bool {
	text := strings.ToLower(s.text(key, strconv.FormatBool(fallback)))
	if text != "true" && text != "false" {
		s.err = cmp.Or(s.err, permanentf("the property '%s' is '%s', and takes 'true' or 'false'", key, text))
	}
	return text == "true"
}
