package lint

import (
	"go/token"
	"strings"
)

// owners says which packages may import a dependency: one package owns one, but for the actor system. The client
// library of a single connector needs no entry.
var owners = map[string][]string{
	"github.com/vmihailenco/msgpack":    {"codec"},
	"github.com/golang/snappy":          {"state"},
	"github.com/klauspost/compress":     {"connectors/framing", "connectors/format/parquet"},
	"github.com/pierrec/lz4":            {"connectors/framing"},
	"github.com/ulikunitz/xz":           {"connectors/framing"},
	"github.com/parquet-go/parquet-go":  {"connectors/format/parquet", "bench/connectors"},
	"github.com/twmb/avro":              {"connectors/format/avro", "bench/connectors"},
	"github.com/linkedin/goavro":        {"connectors/format/avro"},
	"github.com/twmb/franz-go/pkg/sr":   {"connectors/internal/schemaregistry", "tests"},
	"github.com/bufbuild/protocompile":  {"connectors/format/protobuf/table"},
	"golang.org/x/text":                 {"connectors/framing"},
	"github.com/asynkron/protoactor-go": {"actors", "node", "local", "sim", "cmd"},
	"github.com/orcaman/concurrent-map": {"actors"},
	"github.com/spf13/cobra":            {"node/cli", "cmd"},
	"github.com/spf13/pflag":            {"node/cli", "cmd"},
	"github.com/jedib0t/go-pretty":      {"node/cli", "cmd"},
	"golang.org/x/sys":                  {"node", "internal/timerwake", "internal/bytescan", "internal/numtext"},
	"golang.org/x/term":                 {"node/cli"},
	"github.com/hashicorp/memberlist":   {"cluster"},
	"github.com/hashicorp/go-sockaddr":  {"cluster"},
	"github.com/hashicorp/raft":         {"cluster"},
	"go.etcd.io/bbolt":                  {"cluster"},
	"github.com/hashicorp/go-hclog":     {"cluster"},
	"github.com/cockroachdb/pebble":     {"state/disk", "bench/state"},
	"github.com/brianvoe/gofakeit":      {"connectors/generator/table"},
	"go.yaml.in/yaml":                   {"node", "web", "security", "connectors/pipeline"},
	"github.com/google/pprof":           {"node"},
	"go.opentelemetry.io/proto":         forTests,
	"go.opentelemetry.io/otel":          {"metrics/export", "metrics/spancontext", "cmd/e2e-node", "tests"},
	"google.golang.org/grpc":            {"metrics/export"},
	"google.golang.org/genproto":        {"connectors/format/protobuf/table", "tests"},
	"google.golang.org/protobuf":        {"metrics/export", "connectors/format/protobuf", "connectors/kinesis", "internal/hadooprpc"},
	"github.com/prometheus":             {"metrics/report"},
	"github.com/aws/aws-sdk-go-v2":      {"filesystem/s3", "connectors/kinesis", "internal/awslogin"},
	"github.com/aws/smithy-go":          {"filesystem/s3", "connectors/kinesis"},
	"github.com/colinmarc/hdfs":         {"filesystem/hdfs"},
	"github.com/jcmturner/gokrb5":       {"internal/krblogin", "internal/hadooprpc", "security/kerberos", "connectors/kafka"},
	"github.com/tink-crypto/tink-go":    {"security/encryption"},
	"github.com/coreos/go-oidc":         {"security/oidc"},
	"golang.org/x/oauth2":               {"security/oidc", "connectors/kafka", "connectors/iceberg", "filesystem/gcs"},
	"github.com/Azure/azure-sdk-for-go": {"filesystem/azure", "tests"},
	"gonum.org/v1/gonum":                {"ml", "tests"},
	"github.com/twmb/murmur3":           {"connectors/iceberg"},
	"software.sslmate.com/src":          {"connectors/tlsconfig"},
	"github.com/pavlo-v-chernykh":       {"connectors/tlsconfig"},
	"github.com/go-mysql-org/go-mysql":  {"connectors/internal/capture"},
	"github.com/jackc/pgx":              append([]string{"node/internal/pgwire", "bench/sharing", "tests"}, databaseClients...),
	"go.mongodb.org/mongo-driver":       {"connectors/mongodb", "tests"},
	"github.com/go-sql-driver/mysql":    databaseClients,
	"github.com/cockroachdb/datadriven": forTests,
	"modernc.org/sqlite":                forTests,
	"github.com/google/go-cmp":          forTests,
	"go.uber.org/goleak":                forTests,
	"pgregory.net/rapid":                forTests,

	"github.com/twmb/franz-go": {
		"connectors/kafka", "connectors/pipeline", "bench/connectors", "bench/sharing", "bench/smalljobs", "bench/steady", "tests",
	},
}

// forTests are dependencies of tests: any _test.go, and packages whose name ends in "test".
var forTests = []string{"tests"}

// pure packages decide and do nothing: they import none of these.
var pure = map[string][]string{
	"flow":      {"os", "net", "log", "math/rand", "math/rand/v2"},
	"jobgraph":  {"os", "net", "time", "math/rand", "math/rand/v2"},
	"scheduler": {"os", "net", "time", "sync", "math/rand", "math/rand/v2"},
}

func checkOwners(r *Repo, report func(*File, token.Pos, string, ...any)) {
	claimed := map[string][]string{} // modules without an entry, by the first connector that imports them
	for _, f := range r.Files {
		for _, s := range f.AST.Imports {
			p := strings.Trim(s.Path.Value, `"`)
			if _, own := ours(p); own || !strings.Contains(strings.SplitN(p, "/", 2)[0], ".") {
				continue
			}
			who, known := owner(p)
			if !known && placeOf(f.Dir).layer == "connectors" {
				if claimed[moduleOf(p)] == nil {
					claimed[moduleOf(p)] = []string{"connectors/" + connectorOf(f.Dir)}
				}
				who, known = claimed[moduleOf(p)], true
			}
			switch {
			case !known:
				report(f, s.Pos(), "%s has no owner: decide which one package uses it and add it to owners in internal/lint/imports.go", p)
			case !owns(f, who):
				report(f, s.Pos(), "%s belongs to %s: use what that package offers", p, strings.Join(who, ", "))
			}
		}
	}
}

// moduleOf guesses the module of an import: a host and two more names.
func moduleOf(importPath string) string {
	names := strings.Split(importPath, "/")
	return strings.Join(names[:min(3, len(names))], "/")
}

// owner is who owns the longest entry that an import belongs to.
func owner(importPath string) (who []string, known bool) {
	longest := ""
	for dep, w := range owners {
		if (importPath == dep || strings.HasPrefix(importPath, dep+"/")) && len(dep) > len(longest) {
			longest, who, known = dep, w, true
		}
	}
	return who, known
}

func owns(f *File, who []string) bool {
	for _, w := range who {
		if w == "tests" && (f.Test || strings.HasSuffix(f.Dir, "test")) {
			return true
		}
		if within(f.Dir, w) {
			return true
		}
	}
	return false
}

func checkPure(r *Repo, report func(*File, token.Pos, string, ...any)) {
	for _, f := range r.Files {
		if f.Test {
			continue
		}
		for _, s := range f.AST.Imports {
			p := strings.Trim(s.Path.Value, `"`)
			for _, bad := range pure[f.Dir] {
				if p == bad || strings.HasPrefix(p, bad+"/") {
					report(f, s.Pos(), "%s imports %s: it decides and does nothing; pass in what was read and return what is to be done", f.Dir, p)
					break
				}
			}
		}
	}
}

// databaseClients are package database and its internal parts.
var databaseClients = []string{"connectors/database", "connectors/internal/capture", "connectors/internal/dbserver"}
