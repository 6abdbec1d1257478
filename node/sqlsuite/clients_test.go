package sqlsuite

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/weirstream/weir/internal/portblock"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/sql/formats"
	"github.com/weirstream/weir/sql/types"
)

// planned returns an empty result with the query's types, by which a client's values are decoded. The names of the
// columns are left to the server. The result has no fields if the query cannot be planned.
func (r *run) planned() *result {
	got := &result{}
	_ = r.execute(&localJob{planOnly: true}, r.query, got) // the server must report that error too
	return got
}

func (r *run) nameColumns(got *result, names []string) {
	if len(names) != len(got.fields) {
		r.fatalf("the server has sent the columns %q, and the query has %d", names, len(got.fields))
	}
	for i, name := range names {
		got.fields[i].Name = name
	}
}

// throughPostgres uses the extended protocol with results as text, on a node that is not the leader.
func throughPostgres(r *run) (*result, error) {
	conn, err := pgconn.Connect(r.ctx, "postgres://weir@"+portblock.Address(r.cluster().postgresPort)+"/weir?sslmode=disable")
	r.must(err)
	defer conn.Close(r.ctx)
	_, err = conn.Exec(r.ctx, strings.Join(r.temporaryStatements(), ";\n")).ReadAll()
	r.must(err)
	got, reader := r.planned(), conn.ExecParams(r.ctx, r.query, nil, nil, nil, nil)
	var names []string
	for _, f := range reader.FieldDescriptions() {
		names = append(names, f.Name)
	}
	answer := reader.Read()
	if answer.Err != nil {
		return nil, answer.Err
	}
	r.nameColumns(got, names)
	for _, row := range answer.Rows {
		values := make([]types.Value, len(row))
		for i, text := range row {
			values[i], err = postgresValue(got.fields[i].Type, text)
			r.must(err)
		}
		got.apply(values, false)
	}
	return got, nil
}

func postgresValue(t types.Type, text []byte) (types.Value, error) {
	d := decoder{bytes: func(s string) ([]byte, error) { return hex.DecodeString(strings.TrimPrefix(s, `\x`)) }}
	switch {
	case text == nil:
		return nil, nil
	case t.Kind == types.Boolean:
		return map[string]types.Value{"t": true, "f": false}[string(text)], nil
	case t.Elem != nil || t.Kind == types.Row:
		var v any
		if err := decodeJSON(text, &v); err != nil {
			return nil, err
		}
		return d.value(t, v)
	}
	return d.scalar(t, string(text))
}

// decodeJSON keeps the digits of numbers.
func decodeJSON(text []byte, into any) error {
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	return d.Decode(into)
}

// decoder reads the values that a server sends as JSON or as text.
type decoder struct{ bytes func(string) ([]byte, error) }

func (d decoder) value(t types.Type, v any) (_ types.Value, err error) {
	switch v := v.(type) {
	case nil:
		return nil, nil
	case []any:
		list := make([]types.Value, len(v))
		for i := 0; i < len(v) && err == nil; i++ {
			list[i], err = d.value(elementType(t, i), v[i])
		}
		return list, err
	case map[string]any:
		if t.Kind != types.Row {
			return d.entries(t, v)
		}
		var fields []any
		for _, f := range t.Fields {
			fields = append(fields, v[f.Name])
		}
		return d.value(t, fields)
	}
	return d.scalar(t, fmt.Sprint(v))
}

func (d decoder) entries(t types.Type, object map[string]any) (types.Value, error) {
	keyType, valueType := entryTypes(t)
	entries := []types.Entry{}
	for name, v := range object {
		var e types.Entry
		var keyErr, valueErr error
		if name != "null" {
			e.Key, keyErr = d.scalar(keyType, name)
		}
		e.Value, valueErr = d.value(valueType, v)
		if err := errors.Join(keyErr, valueErr); err != nil {
			return nil, err
		}
		entries = append(entries, e)
	}
	return entries, nil
}

func (d decoder) scalar(t types.Type, text string) (types.Value, error) {
	switch {
	case t.IsText():
		return text, nil
	case t.IsBytes():
		b, err := d.bytes(text)
		return string(b), err
	case t.Kind == types.Timestamp || t.Kind == types.TimestampLtz:
		for _, layout := range []string{time.DateTime, time.DateTime + "Z07", time.DateTime + "Z07:00"} {
			if at, err := time.Parse(layout, strings.Replace(text, "T", " ", 1)); err == nil { // otherwise it has another layout
				return t.OfStd(at), nil
			}
		}
	}
	if v, ok := formats.ParseText(t, text); ok {
		return v, nil
	}
	return nil, fmt.Errorf("cannot parse %q as %s", text, t)
}

// gatewayReply has the fields of all replies of the gateway.
type gatewayReply struct {
	SessionHandle, OperationHandle, ResultType, NextResultURI string
	Errors                                                    []string
	Results                                                   struct {
		Columns []struct{ Name string }
		Data    []struct {
			Kind   string
			Fields []any
		}
	}
}

// callGateway returns the gateway's error. Any other ends the run.
func (r *run) callGateway(port int, method, path string, body map[string]string) (reply gatewayReply, _ error) {
	text, err := json.Marshal(body)
	r.must(err)
	request, err := http.NewRequestWithContext(r.ctx, method, "http://"+portblock.Address(port)+path, bytes.NewReader(text))
	r.must(err)
	response, err := http.DefaultClient.Do(request)
	r.must(err)
	defer response.Body.Close()
	d := json.NewDecoder(response.Body)
	d.UseNumber()
	r.must(d.Decode(&reply))
	if response.StatusCode != http.StatusOK {
		return reply, errors.New(strings.Join(reply.Errors, "\n"))
	}
	return reply, nil
}

// gatewayPages runs a statement, and returns the pages of its result.
func (r *run) gatewayPages(port int, session, statement string) (pages []gatewayReply, err error) {
	page, err := r.callGateway(port, http.MethodPost, session+"/statements", map[string]string{"statement": statement})
	if err != nil {
		return nil, err
	}
	next := session + "/operations/" + page.OperationHandle + "/result/0?rowFormat=JSON"
	wait.Until(r.t, "the result has ended", func() bool {
		page, err = r.callGateway(port, http.MethodGet, next, nil)
		if next = page.NextResultURI; page.ResultType != "NOT_READY" {
			pages = append(pages, page)
		}
		return err != nil || page.ResultType == "EOS"
	})
	return pages, err
}

// throughGateway reads the changelog as Flink's JDBC driver does, on a node that is not the leader.
func throughGateway(r *run) (*result, error) {
	port := r.cluster().gatewayPort
	opened, err := r.callGateway(port, http.MethodPost, "/v2/sessions", map[string]string{})
	r.must(err)
	session := "/v2/sessions/" + opened.SessionHandle
	defer func() {
		_, err := r.callGateway(port, http.MethodDelete, session, nil)
		r.must(err)
	}()
	for _, statement := range r.temporaryStatements() {
		_, err := r.gatewayPages(port, session, statement)
		r.must(err)
	}
	pages, err := r.gatewayPages(port, session, r.query)
	if err != nil {
		return nil, err
	}
	got, d := r.planned(), decoder{bytes: base64.StdEncoding.DecodeString}
	var names []string
	for _, c := range pages[0].Results.Columns {
		names = append(names, c.Name)
	}
	r.nameColumns(got, names)
	for _, page := range pages {
		for _, row := range page.Results.Data {
			values := make([]types.Value, len(row.Fields))
			for i, v := range row.Fields {
				values[i], err = d.value(got.fields[i].Type, v)
				r.must(err)
			}
			got.apply(values, row.Kind == "UPDATE_BEFORE" || row.Kind == "DELETE")
		}
	}
	return got, nil
}
