package table

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors/format"
	"github.com/weirstream/weir/connectors/internal/schemaformat"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/connector"
	"github.com/weirstream/weir/sql/formats"
	"github.com/weirstream/weir/sql/parser"
	"github.com/weirstream/weir/sql/types"
)

// A registry is reached by TLS, with a certificate of the client. A handshake that fails is an outage, and makes no message a bad record.
func TestRegistryOverTLS(t *testing.T) {
	fake := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, password, _ := r.BasicAuth(); password != "sesame" {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		fmt.Fprintf(w, `{"schema":%q}`, `{"type":"record","name":"r","fields":[{"name":"n","type":"int"}]}`)
	}))
	fake.TLS = &tls.Config{ClientAuth: tls.RequireAnyClientCert}
	fake.StartTLS()
	defer fake.Close()
	key, _ := x509.MarshalPKCS8PrivateKey(fake.TLS.Certificates[0].PrivateKey)
	store, text := filepath.Join(t.TempDir(), "store.pem"), pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: fake.Certificate().Raw})
	if err := os.WriteFile(store, append(text, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})...), 0o600); err != nil {
		t.Fatal(err)
	}
	for stores, works := range map[string]bool{
		"ssl.truststore ssl.keystore": true, "properties.schema.registry.ssl.truststore properties.schema.registry.ssl.keystore": true,
		"ssl.truststore": false, "ssl.keystore": false, "": false,
	} {
		create := `CREATE TABLE t (n INT) WITH ('connector' = 'probe',
			'format' = 'avro-confluent', 'avro-confluent.url' = '` + strings.Replace(fake.URL, "//", "//ali:sesame@", 1) + `'`
		for name := range strings.FieldsSeq(stores) {
			create += fmt.Sprintf(", 'avro-confluent.%s.location' = '%s'", name, store)
		}
		_, c, err := connect(t, create+")")
		if err != nil {
			t.Fatal(err)
		}
		table := c.(*probe)
		decode, err := table.value.Decoder(formats.Schema{Fields: table.fields})
		if err != nil {
			t.Fatal(err)
		}
		rows := formats.NewRows(connector.TypesOf(table.fields))
		switch err := decode([]byte{0, 0, 0, 0, 1, 14}, rows); {
		case works && (err != nil || rows.Take().Columns[0].Ints[0] != 7):
			t.Errorf("with %q no 7 is read: %v", stores, err)
		case !works && (!format.IsUnavailable(err) || strings.Contains(err.Error(), "sesame")):
			t.Errorf("with %q: %v", stores, err)
		}
	}
}

// probe is a connector that only makes its format.
type probe struct {
	connector.Connector
	value  *formats.Format
	fields []types.Field
}

func init() {
	options := append([]connector.Option{{Key: "topic"}, {Key: "topic-pattern"}}, connector.MessageOptions...)
	connector.Register(connector.Spec{Name: "probe", Options: options, New: func(t *connector.Table) (connector.Connector, error) {
		value, err := t.Format("format", "")
		return &probe{value: value, fields: t.Physical()}, err
	}})
}

// connect makes the connector of a CREATE TABLE.
func connect(t *testing.T, create string) (*ast.CreateTable, connector.Connector, error) {
	t.Helper()
	parsed, err := parser.Parse(create)
	if err != nil {
		t.Fatal(err)
	}
	def := parsed[0].Statement.(*ast.CreateTable)
	c, err := connector.New([]string{"t"}, def, connector.Env{})
	return def, c, err
}

// As in Flink, the subject has a default only with exactly one topic. Reading needs none.
func TestSubjectNeedsOneTopic(t *testing.T) {
	for options, writes := range map[string]bool{
		"'topic' = 'a'": true, "'topic' = 'a;b'": false, "'topic-pattern' = 'a.*'": false, "'topic' = 'a;b', 'avro-confluent.subject' = 's'": true,
	} {
		_, c, err := connect(t, `CREATE TABLE t (n INT) WITH ('connector' = 'probe', 'format' = 'avro-confluent',
			'avro-confluent.url' = 'http://127.0.0.1:1', `+options+")")
		if err != nil {
			t.Fatal(err)
		}
		table := c.(*probe)
		if _, err := table.value.Decoder(formats.Schema{Fields: table.fields}); err != nil {
			t.Errorf("%s: %v", options, err)
		}
		_, err = table.value.Encoder(formats.Schema{Fields: table.fields})
		if (err == nil) != writes || err != nil && !strings.Contains(err.Error(), "'avro-confluent.subject'") {
			t.Errorf("%s: %v", options, err)
		}
	}
}

// Confluent's serializers write a value of the schema "bytes" without its length, but not a string or a union.
func TestBareBytes(t *testing.T) {
	for _, c := range []struct {
		schema         string
		kind           types.Kind
		value, message string
	}{
		{`"bytes"`, types.Varbinary, "hello", "hello"}, {`"bytes"`, types.Varbinary, "", ""},
		{`{"type": "bytes"}`, types.Varbinary, strings.Repeat("x", 200), strings.Repeat("x", 200)},
		{`"string"`, types.Varchar, "abc", "\x06abc"}, {`["null", "bytes"]`, types.Varbinary, "abc", "\x02\x06abc"},
	} {
		schema, columns := &schemaformat.Schema{Text: c.schema}, formats.Schema{Fields: []types.Field{{Name: "v", Type: types.Of(c.kind)}}}
		decode, err := registryDecoder(schema, nil, columns)
		rows := formats.NewRows(connector.TypesOf(columns.Fields))
		if err == nil {
			err = decode([]byte(c.message), rows)
		}
		encode, refused := registryEncoder(schema, columns)
		if err != nil || refused != nil {
			t.Fatal(c.schema, err, refused)
		}
		b := rows.Take()
		if got, err := encode([]byte("head"), &b, 0); b.Columns[0].Texts[0] != c.value || string(got) != "head"+c.message {
			t.Errorf("%s: %q is read as %q, and written as %q, %v", c.schema, c.message, b.Columns[0].Texts[0], got, err)
		}
	}
}
