package metastore

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/url"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/connectors"
)

// Hive is a Hive Metastore of version 2.3 or newer, without SASL.
type Hive struct {
	// Addresses are tried in turn.
	Addresses []string
	Warehouse string
	TLS       *tls.Config

	conn net.Conn
	next int // of Addresses
}

// HiveAddresses parses thrift://HOST:PORT, or several of them with commas.
func HiveAddresses(uris string) (addresses []string, err error) {
	for uri := range strings.SplitSeq(uris, ",") {
		u, err := url.Parse(strings.TrimSpace(uri))
		if err != nil || u.Scheme != "thrift" || u.Hostname() == "" || u.User != nil {
			return nil, errors.New("the URI must be like thrift://metastore:9083, or several of those with commas")
		}
		addresses = append(addresses, net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), "9083")))
	}
	return addresses, nil
}

// Field IDs of hive_metastore.thrift. Arguments, and the fields of small requests, are numbered where they are used.
const (
	databaseName, databaseComment, databaseLocation, databaseParameters, databaseOwner, databaseOwnerType = 1, 2, 3, 4, 6, 7

	tableName, tableDatabase, tableOwner, tableStorage, tablePartitionKeys, tableParameters, tableType = 1, 2, 3, 7, 8, 9, 12

	storageColumns, storageLocation, storageInput, storageOutput, storageSerDe = 1, 2, 3, 4, 7

	returned, exceptionMessage = 0, 1
)

// exceptions says what those of a method mean, by field ID. Others, such as MetaException, may pass.
var exceptions = map[string]map[int16]error{
	"get_database":    {1: ErrNotExist},
	"create_database": {1: ErrExist, 2: errInvalid},
	"drop_database":   {1: ErrNotExist, 2: errInvalid},
	"get_table_req":   {2: ErrNotExist},
	"create_table":    {1: ErrExist, 2: errInvalid, 4: ErrNotExist},
	"drop_table":      {1: ErrNotExist},
}

var errInvalid = connectors.Permanent(errors.New("the request is invalid"))

func hiveUser() string { return cmp.Or(os.Getenv("HADOOP_USER_NAME"), os.Getenv("USER"), "weir") }

// Close implements Store.
func (h *Hive) Close() {
	if h.conn != nil {
		_ = h.conn.Close() // nothing is pending
		h.conn = nil
	}
}

func (h *Hive) connect(ctx context.Context) (err error) {
	const timeout = 20 * time.Second
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	address, dial := h.Addresses[h.next], new(net.Dialer).DialContext
	if h.next = (h.next + 1) % len(h.Addresses); h.TLS != nil {
		dial = (&tls.Dialer{Config: h.TLS}).DialContext
	}
	if h.conn, err = dial(ctx, "tcp", address); err != nil {
		return err
	}
	// The server creates directories as this user.
	if _, err := roundTrip(ctx, h.conn, "set_ugi", fields{1: hiveUser(), 2: listOf[string]()}); err != nil {
		h.Close()
		return fmt.Errorf("%s does not answer as a metastore with Thrift's binary protocol and without Kerberos: %w", address, err)
	}
	return nil
}

func (h *Hive) call(ctx context.Context, method string, args fields) (result fields, err error) {
	for i := 0; h.conn == nil && i < len(h.Addresses); i++ {
		err = h.connect(ctx)
	}
	if err == nil {
		result, err = roundTrip(ctx, h.conn, method, args)
	}
	if err != nil {
		h.Close()
		return nil, fmt.Errorf("Hive Metastore, %s: %w", method, err)
	}
	for id := range result { // there is at most one
		if id == returned {
			continue
		}
		err = fmt.Errorf("Hive Metastore refuses %s: %.500s", method, get[string](get[fields](result, id), exceptionMessage))
		if meaning := exceptions[method][id]; meaning != nil {
			err = fmt.Errorf("%w: %w", meaning, err)
		}
	}
	return result, err
}

func (h *Hive) do(ctx context.Context, method string, args fields) error {
	_, err := h.call(ctx, method, args)
	return err
}

// ask calls a method that takes one argument and returns a struct.
func (h *Hive) ask(ctx context.Context, method string, argument any) (fields, error) {
	result, err := h.call(ctx, method, fields{1: argument})
	return get[fields](result, returned), err
}

// Databases implements Store.
func (h *Hive) Databases(ctx context.Context) ([]string, error) {
	result, err := h.call(ctx, "get_all_databases", fields{})
	return itemsOf[string](result, returned), err
}

// CreateDatabase implements Store.
func (h *Hive) CreateDatabase(ctx context.Context, name string, properties map[string]string) error {
	const ownerIsUser = int32(1)
	d := fields{
		databaseName: name, databaseComment: properties["comment"], databaseParameters: mapOf(otherProperties(properties)),
		databaseLocation: cmp.Or(properties["location"], below(h.Warehouse, name+".db")),
		databaseOwner:    hiveUser(), databaseOwnerType: ownerIsUser,
	}
	maps.DeleteFunc(d, func(_ int16, v any) bool { return v == "" })
	return h.do(ctx, "create_database", fields{1: d})
}

// DropDatabase implements Store.
func (h *Hive) DropDatabase(ctx context.Context, name string) error {
	const deleteData, cascade = 2, 3
	return h.do(ctx, "drop_database", fields{1: name, deleteData: false, cascade: false})
}

// Directory implements Store.
func (h *Hive) Directory(ctx context.Context, database string) (string, error) {
	d, err := h.ask(ctx, "get_database", database)
	return cmp.Or(get[string](d, databaseLocation), below(h.Warehouse, database+".db")), err
}

// anyTables are capabilities of a client. Without the one for insert-only tables, asking for such a table fails.
var anyTables = fields{1: listOf[int32](2)}

// Tables implements Store.
func (h *Hive) Tables(ctx context.Context, database string) (names []string, err error) {
	const tablesPerRequest = 100
	all, err := h.call(ctx, "get_all_tables", fields{1: database})
	for some := range slices.Chunk(itemsOf[string](all, returned), tablesPerRequest) {
		found, err := h.ask(ctx, "get_table_objects_by_name_req", fields{1: database, 2: listOf(some...), 3: anyTables})
		if err != nil {
			return nil, err
		}
		for _, t := range itemsOf[fields](found, 1) {
			if isIceberg(stringMap(t, tableParameters)) {
				names = append(names, get[string](t, tableName))
			}
		}
	}
	return names, err
}

func (h *Hive) table(ctx context.Context, n Name) (t fields, parameters map[string]string, err error) {
	found, err := h.ask(ctx, "get_table_req", fields{1: n.Database, 2: n.Table, 3: anyTables}) // Hive 4.0.1 has no get_table
	t = get[fields](found, 1)
	if parameters = stringMap(t, tableParameters); err == nil && !isIceberg(parameters) {
		err = errNotIceberg
	}
	return t, parameters, err
}

// Metadata implements Store.
func (h *Hive) Metadata(ctx context.Context, n Name) (string, error) {
	_, parameters, err := h.table(ctx, n)
	return parameters[metadataKey], err
}

// mirror adds e to the parameters of a table. EXTERNAL keeps Hive from moving or deleting its files.
func (e *Entry) mirror(parameters map[string]string) collection {
	const longestValue = 4000 // in older schemas of the metastore's database
	for key, value := range e.Parameters {
		if parameters[key] = value; value == "" || len(value) > longestValue {
			delete(parameters, key)
		}
	}
	parameters["EXTERNAL"] = "TRUE"
	return mapOf(e.point(parameters))
}

// noStatistics keeps the server from listing all files of the table.
const noStatistics = "DO_NOT_UPDATE_STATS"

// Create implements Store.
func (h *Hive) Create(ctx context.Context, e Entry) error {
	var columns []fields
	for _, c := range e.Columns {
		columns = append(columns, fields{1: c.Name, 2: c.Type, 3: c.Comment})
	}
	parameters := map[string]string{}
	formatPrefix, serDe := "org.apache.hadoop.mapred.File", "org.apache.hadoop.hive.serde2.lazy.LazySimpleSerDe"
	if strings.EqualFold(e.Parameters["engine.hive.enabled"], "true") {
		formatPrefix = "org.apache.iceberg.mr.hive.HiveIceberg"
		serDe, parameters["storage_handler"] = formatPrefix+"SerDe", formatPrefix+"StorageHandler"
	}
	return h.do(ctx, "create_table", fields{1: fields{
		tableName: e.Table, tableDatabase: e.Database, tableOwner: hiveUser(), tableType: externalTable,
		tablePartitionKeys: listOf[fields](), tableParameters: e.mirror(parameters),
		tableStorage: fields{
			storageColumns: listOf(columns...), storageLocation: e.Location, storageSerDe: fields{2: serDe, 3: mapOf(nil)},
			storageInput: formatPrefix + "InputFormat", storageOutput: formatPrefix + "OutputFormat",
		},
	}})
}

// alter changes a table under its lock, or else has the server compare the location (HIVE-26882). Like Iceberg's Java
// library it never asks for both: Hive 4.0 on Derby fails at that comparison.
func (h *Hive) alter(ctx context.Context, n Name, lockFree bool, change func(t fields, parameters map[string]string) error) error {
	var held *hiveLock
	if !lockFree {
		held = newHiveLock(h, n)
		defer held.release(ctx)
		if err := held.acquire(ctx); err != nil {
			return err
		}
	}
	t, parameters, err := h.table(ctx, n)
	if err != nil {
		return err
	}
	environment := map[string]string{noStatistics: "true"}
	if lockFree {
		environment["expected_parameter_key"], environment["expected_parameter_value"] = metadataKey, parameters[metadataKey]
	}
	if err = change(t, parameters); err == nil && held != nil {
		err = held.confirm(ctx)
	}
	if err == nil {
		err = h.do(ctx, "alter_table_with_environment_context", fields{1: n.Database, 2: n.Table, 3: t, 4: fields{1: mapOf(environment)}})
	}
	if err != nil && strings.Contains(err.Error(), "The table has been modified") {
		return fmt.Errorf("%w: %w", ErrConflict, err)
	}
	return err
}

// Swap implements Store.
func (h *Hive) Swap(ctx context.Context, e Entry) error {
	return h.alter(ctx, e.Name, e.LockFree, func(t fields, parameters map[string]string) error {
		if parameters[metadataKey] != e.Previous {
			return ErrConflict
		}
		t[tableParameters] = e.mirror(parameters)
		return nil
	})
}

// Rename implements Store.
func (h *Hive) Rename(ctx context.Context, from, to Name, lockFree bool) error {
	return h.alter(ctx, from, lockFree, func(t fields, _ map[string]string) error {
		t[tableDatabase], t[tableName] = to.Database, to.Table
		return nil
	})
}

// Drop implements Store.
func (h *Hive) Drop(ctx context.Context, n Name) error {
	const deleteData = 3
	if _, _, err := h.table(ctx, n); err != nil {
		return err
	}
	return h.do(ctx, "drop_table", fields{1: n.Database, 2: n.Table, deleteData: false})
}
