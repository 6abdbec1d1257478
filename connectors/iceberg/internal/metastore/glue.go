package metastore

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/tlsconfig"
	"github.com/weirstream/weir/internal/awslogin"
	"github.com/weirstream/weir/timeservice"
)

// Glue is the Data Catalog of AWS Glue. It uses the SDK's credentials and signer, but not its very large Glue client.
type Glue struct {
	// Properties are glue.id, glue.endpoint and glue.skip-archive.
	Properties map[string]string
	Login      awslogin.Login
	Region     string
	Warehouse  string
	TLS        *tls.Config

	signer   *awslogin.Signer
	endpoint string
	client   *http.Client
}

// maxGlueResponse bounds one page of a listing, in bytes.
const maxGlueResponse = 256 << 20

type object = map[string]any

// Close implements Store.
func (g *Glue) Close() {
	if g.client != nil {
		g.client.CloseIdleConnections()
	}
}

func (g *Glue) open() (err error) {
	if g.client != nil {
		return nil
	}
	g.signer, err = g.Login.Signer("glue", g.Region)
	if errors.Is(err, awslogin.ErrNoRegion) {
		return connectors.Permanent(errors.New("Glue needs a region such as eu-west-1: set 'client.region' or AWS_REGION"))
	} else if err != nil {
		return fmt.Errorf("Glue: %w", err)
	}
	g.endpoint = "https://glue." + g.signer.Region + ".amazonaws.com"
	if strings.HasPrefix(g.signer.Region, "cn-") {
		g.endpoint += ".cn"
	}
	g.endpoint = cmp.Or(g.Properties["glue.endpoint"], os.Getenv("AWS_ENDPOINT_URL_GLUE"), os.Getenv("AWS_ENDPOINT_URL"), g.endpoint)
	g.client = tlsconfig.HTTPClient(g.TLS.Clone())
	g.client.Timeout, g.client.CheckRedirect = requestTimeout, func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	return nil
}

func (g *Glue) call(ctx context.Context, action string, in object, out any) error {
	if err := g.open(); err != nil {
		return err
	}
	if id := g.Properties["glue.id"]; id != "" {
		in["CatalogId"] = id
	}
	body, _ := json.Marshal(in) // it has only strings, and JSON that was parsed
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, g.endpoint, bytes.NewReader(body))
	if err != nil {
		return connectors.Permanent(err)
	}
	request.Header = http.Header{"Content-Type": {"application/x-amz-json-1.1"}, "X-Amz-Target": {"AWSGlue." + action}}
	if err := g.signer.Sign(request, body, timeservice.Wall{}.Now().Std()); err != nil {
		return fmt.Errorf("no credentials for Glue; set 'glue.access-key-id', AWS's variables or 'glue.machine-role': %w", err)
	}
	response, err := g.client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	switch data, err := io.ReadAll(io.LimitReader(response.Body, maxGlueResponse)); {
	case err != nil:
		return err
	case response.StatusCode != http.StatusOK:
		return glueFailure(action, response, data)
	case out != nil && json.Unmarshal(data, out) != nil:
		return fmt.Errorf("%s does not answer as Glue: %.100q", request.URL.Host, data)
	}
	return nil
}

func glueFailure(action string, response *http.Response, data []byte) error {
	var body struct {
		Type    string `json:"__type"`
		Message string
	}
	_ = json.Unmarshal(data, &body) // a proxy may answer in another form
	kind, _, _ := strings.Cut(cmp.Or(body.Type, response.Header.Get("X-Amzn-Errortype"), response.Status), ":")
	kind = kind[strings.LastIndexByte(kind, '#')+1:]
	message, _, _ := strings.Cut(body.Message, "\n") // a refused signature is followed by the request, with its token
	err := fmt.Errorf("Glue answers %s with %s: %.500s", action, kind, message)
	switch kind {
	case "EntityNotFoundException":
		return fmt.Errorf("%w: %w", ErrNotExist, err)
	case "AlreadyExistsException":
		return fmt.Errorf("%w: %w", ErrExist, err)
	case "ConcurrentModificationException":
		return fmt.Errorf("%w: %w", ErrConflict, err)
	case "AccessDeniedException", "InvalidInputException", "ValidationException", "UnrecognizedClientException":
		return connectors.Permanent(err)
	}
	return err
}

// glueItem is a database or a table.
type glueItem struct {
	Name, VersionID, LocationURI string
	Parameters                   map[string]string
}

// list returns the names of the items of all pages that keep accepts.
func (g *Glue) list(ctx context.Context, action string, in object, keep func(parameters map[string]string) bool) (names []string, _ error) {
	for {
		var page struct {
			DatabaseList, TableList []glueItem
			NextToken               string
		}
		if err := g.call(ctx, action, in, &page); err != nil {
			return nil, err
		}
		for _, item := range slices.Concat(page.DatabaseList, page.TableList) {
			if keep(item.Parameters) {
				names = append(names, item.Name)
			}
		}
		if page.NextToken == "" {
			return names, nil
		} else if in["NextToken"] == page.NextToken {
			return nil, errors.New("Glue returns the same page again")
		}
		in["NextToken"] = page.NextToken
	}
}

func anything(map[string]string) bool { return true }

// Databases implements Store.
func (g *Glue) Databases(ctx context.Context) ([]string, error) {
	return g.list(ctx, "GetDatabases", object{}, anything)
}

// Tables implements Store.
func (g *Glue) Tables(ctx context.Context, database string) ([]string, error) {
	return g.list(ctx, "GetTables", object{"DatabaseName": database}, isIceberg)
}

// withoutEmpty removes the empty strings, which Glue refuses.
func withoutEmpty(o object) object {
	maps.DeleteFunc(o, func(_ string, v any) bool { return v == "" })
	return o
}

// CreateDatabase implements Store.
func (g *Glue) CreateDatabase(ctx context.Context, name string, properties map[string]string) error {
	return g.call(ctx, "CreateDatabase", object{"DatabaseInput": withoutEmpty(object{
		"Name": name, "Description": properties["comment"], "LocationUri": properties["location"], "Parameters": otherProperties(properties),
	})}, nil)
}

// DropDatabase implements Store. Glue itself would drop the tables too.
func (g *Glue) DropDatabase(ctx context.Context, name string) error {
	if left, err := g.list(ctx, "GetTables", object{"DatabaseName": name}, anything); err != nil {
		return err
	} else if len(left) > 0 {
		return fmt.Errorf("it is not empty: it has %s", left[0])
	}
	return g.call(ctx, "DeleteDatabase", object{"Name": name}, nil)
}

// Directory implements Store.
func (g *Glue) Directory(ctx context.Context, database string) (string, error) {
	var out struct{ Database glueItem }
	err := g.call(ctx, "GetDatabase", object{"Name": database}, &out)
	return cmp.Or(out.Database.LocationURI, below(g.Warehouse, database+".db")), err
}

// table returns an Iceberg table, and all its members.
func (g *Glue) table(ctx context.Context, n Name) (t glueItem, members map[string]json.RawMessage, err error) {
	var out struct{ Table json.RawMessage }
	if err := g.call(ctx, "GetTable", object{"DatabaseName": n.Database, "Name": n.Table}, &out); err != nil {
		return t, nil, err
	}
	if err = errors.Join(json.Unmarshal(out.Table, &t), json.Unmarshal(out.Table, &members)); err == nil && !isIceberg(t.Parameters) {
		err = errNotIceberg
	}
	return t, members, err
}

// Metadata implements Store.
func (g *Glue) Metadata(ctx context.Context, n Name) (string, error) {
	t, _, err := g.table(ctx, n)
	return t.Parameters[metadataKey], err
}

// Create implements Store.
func (g *Glue) Create(ctx context.Context, e Entry) error {
	var columns []object
	for _, c := range e.Columns {
		columns = append(columns, withoutEmpty(object{"Name": c.Name, "Type": c.Type, "Comment": c.Comment, "Parameters": object{
			"iceberg.field.id": strconv.Itoa(c.ID), "iceberg.field.optional": strconv.FormatBool(!c.Required), "iceberg.field.current": "true",
		}}))
	}
	return g.call(ctx, "CreateTable", object{"DatabaseName": e.Database, "TableInput": withoutEmpty(object{
		"Name": e.Table, "TableType": externalTable, "Description": e.Parameters["comment"], "Parameters": e.point(map[string]string{}),
		"StorageDescriptor": object{"Location": e.Location, "Columns": columns},
	})}, nil)
}

// Swap implements Store.
func (g *Glue) Swap(ctx context.Context, e Entry) error {
	t, members, err := g.table(ctx, e.Name)
	if err != nil || t.Parameters[metadataKey] != e.Previous {
		return cmp.Or(err, ErrConflict)
	}
	if t.VersionID == "" {
		return connectors.Permanent(errors.New("Glue returns no VersionId, so a commit could overwrite that of another writer"))
	}
	input := object{"Parameters": e.point(t.Parameters)}
	for _, name := range []string{"Name", "Description", "Owner", "Retention", "StorageDescriptor", "PartitionKeys", "TableType"} {
		if value, ok := members[name]; ok {
			input[name] = value
		}
	}
	// A version for each checkpoint would soon reach the account's limit on archived versions.
	skipArchive := !strings.EqualFold(g.Properties["glue.skip-archive"], "false")
	update := object{"DatabaseName": e.Database, "TableInput": input, "VersionId": t.VersionID, "SkipArchive": skipArchive}
	return g.call(ctx, "UpdateTable", update, nil)
}

// Rename implements Store.
func (*Glue) Rename(context.Context, Name, Name, bool) error {
	return errors.New("Glue cannot rename a table in one step, so a concurrent commit could be lost")
}

// Drop implements Store.
func (g *Glue) Drop(ctx context.Context, n Name) error {
	if _, _, err := g.table(ctx, n); err != nil {
		return err
	}
	return g.call(ctx, "DeleteTable", object{"DatabaseName": n.Database, "Name": n.Table}, nil)
}
