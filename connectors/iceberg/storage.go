package iceberg

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/filesystem"
	"github.com/weirstream/weir/filesystem/s3/s3config"
	"github.com/weirstream/weir/internal/confine"
)

// storage reaches files by the locations in Iceberg's metadata.
type storage struct {
	s3 s3config.Options // the zero value stands for the node's settings
	// unused names the means of access that the catalog offers and Weir cannot use, or is "".
	unused string
}

// unusedAccess names what the properties offer for access to the storage, other than S3 keys.
func unusedAccess(p map[string]string) string {
	var names []string
	for key, value := range p {
		switch {
		case key == "s3.remote-signing-enabled" && strings.EqualFold(value, "true") && p["s3.access-key-id"] == "":
			names = append(names, "remote signing for S3")
		case key == "gcs.oauth2.token":
			names = append(names, "a token for Google Cloud Storage")
		case strings.HasPrefix(key, "adls.sas-token."), key == "adls.token", key == "adls.auth.shared-key.account.key":
			names = append(names, "credentials for Azure Storage")
		}
	}
	slices.Sort(names)
	return strings.Join(slices.Compact(names), " and ")
}

func (s storage) unusedNote() string {
	return "the catalog offers " + s.unused + ", which Weir cannot use; it uses the node's own settings for the storage"
}

// report tells the log of access that the catalog offers in vain.
func (s storage) report(log *slog.Logger, name Table) {
	if s.unused != "" && log != nil {
		log.Warn(s.unusedNote(), "table", name.String())
	}
}

// explain adds the likely cause to a failure of the storage.
func (s storage) explain(err error) error {
	if err == nil || s.unused == "" {
		return err
	}
	return fmt.Errorf("%w (%s)", err, s.unusedNote())
}

// storageOf reads the properties of a catalog, and those that its server adds. Only the first can name a role, and a key from the
// server is used without it.
func storageOf(own map[string]string, served ...map[string]string) storage {
	p := merged(own, merged(served...))
	o := s3config.Options{
		Endpoint: p["s3.endpoint"], AccessKey: p["s3.access-key-id"], SecretKey: p["s3.secret-access-key"], SessionToken: p["s3.session-token"],
	}
	if login := loginOf(own, "s3."); login.AccessKey == o.AccessKey {
		r := login.Role
		o.MachineRole, o.Role, o.RoleSession, o.RoleExternalID, o.RoleDuration = login.MachineRole, r.ARN, r.SessionName, r.ExternalID, r.Duration
	}
	if o != (s3config.Options{}) {
		o.Region, o.PathStyle = regionOf(p, "s3.region"), strings.EqualFold(p["s3.path-style-access"], "true")
	}
	if o.Role != "" || o.MachineRole {
		o.Region = cmp.Or(o.Region, own["rest.signing-region"], own["glue.region"])
	}
	return storage{o, unusedAccess(p)}
}

// maxBuckets bounds the connections that are kept. Credentials that a catalog hands out change, and each makes a new one.
const maxBuckets = 64

// buckets has the connections with a catalog's own S3 properties.
var buckets = struct {
	// Guards open: subtasks of all jobs use it.
	sync.Mutex
	open map[s3config.Options]filesystem.FS
}{open: map[s3config.Options]filesystem.FS{}}

// resolve returns the file system of a location, and the name that it has there. Table metadata may name any location, so each is checked.
func (s storage) resolve(location string) (filesystem.FS, string, error) {
	in, name, err := s.systemOf(location)
	denied := confine.CheckURL(name)
	if _, disk := in.(filesystem.Disk); disk {
		denied = confine.Check(name)
	}
	if denied != nil {
		return nil, "", connectors.Permanent(denied)
	}
	return in, name, err
}

func (s storage) systemOf(location string) (filesystem.FS, string, error) {
	name := canonical(location)
	if strings.HasPrefix(location, "file:") {
		return filesystem.Disk{}, name, nil
	}
	if s.s3 == (s3config.Options{}) || !strings.HasPrefix(name, s3config.Scheme+"://") {
		in, err := filesystem.For(name)
		if errors.Is(err, filesystem.ErrUnknownScheme) {
			err = connectors.Permanent(err)
		}
		return in, name, err
	}
	scheme, err := filesystem.SchemeOf(name)
	if err != nil {
		return nil, "", connectors.Permanent(err)
	}
	s.s3.URL, _ = filesystem.SplitURL(name)
	buckets.Lock()
	defer buckets.Unlock()
	in := buckets.open[s.s3]
	if in == nil {
		if in, err = scheme.Connect(s.s3.URL, s.s3); err != nil {
			return nil, "", connectors.Permanent(err)
		}
		if len(buckets.open) == maxBuckets {
			clear(buckets.open) // their idle connections time out
		}
		buckets.open[s.s3] = in
	}
	return in, name, nil
}

func (s storage) open(location string) (f filesystem.File, size int64, err error) {
	in, name, err := s.resolve(location)
	if err == nil {
		f, err = in.Open(name)
	}
	if err != nil {
		return nil, 0, s.explain(err)
	}
	info, err := f.Stat()
	if err != nil {
		return nil, 0, errors.Join(err, f.Close())
	}
	return f, info.Size(), nil
}

func (s storage) read(location string) ([]byte, error) {
	f, size, err := s.open(location)
	if err != nil {
		return nil, err
	}
	data := make([]byte, size)
	_, err = io.ReadFull(io.NewSectionReader(f, 0, size), data)
	return data, errors.Join(err, f.Close())
}

func (s storage) create(location string) (filesystem.Writer, error) {
	in, name, err := s.resolve(location)
	if err != nil {
		return nil, s.explain(err)
	}
	w, err := in.Create(name)
	return w, s.explain(err)
}

func (s storage) write(location string, data []byte) error {
	w, err := s.create(location)
	if err != nil {
		return err
	}
	if _, err := w.Write(data); err != nil {
		w.Abort()
		return err
	}
	return s.explain(w.Commit())
}

func (s storage) stat(location string) error {
	in, name, err := s.resolve(location)
	if err == nil {
		_, err = in.Stat(name)
	}
	return err
}

// discard deletes files that nothing refers to. A failure only wastes space.
func (s storage) discard(locations ...string) {
	for _, location := range locations {
		if in, name, err := s.resolve(location); err == nil { // a failure only wastes space
			_ = in.Delete(name) // a failure only wastes space
		}
	}
}

func newUUID() string {
	var b [16]byte
	_, _ = rand.Read(b[:]) // it never fails
	b[6], b[8] = b[6]&0x0f|0x40, b[8]&0x3f|0x80
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:])
}

// absolute completes a relative path, because metadata has whole ones.
func absolute(location string) string {
	// Without a working directory, opening the path fails too.
	if abs, err := filepath.Abs(location); err == nil && location != "" && !strings.Contains(location, ":/") {
		return abs
	}
	return location
}

var errFolderName = errors.New("cannot be the name of a directory")

func checkFolderNames(names ...string) error {
	for _, n := range names {
		if n == "" || n == "." || n == ".." || strings.ContainsAny(n, "/\x00") {
			return permanentf("%q %w", n, errFolderName)
		}
	}
	return nil
}

// canonical returns one name for all spellings of a location, such as file:/a and /a, or s3a://b/c and s3://b/c.
// Expiry deletes by these names, so they must not depend on whether the storage can be reached.
func canonical(location string) string {
	if path, local := strings.CutPrefix(location, "file:"); local {
		return "/" + strings.TrimLeft(path, "/")
	}
	if path, ok := strings.CutPrefix(location, "hdfs:/"); ok && !strings.HasPrefix(path, "/") { // as Hadoop prints hdfs:///path
		location = "hdfs:///" + path
	}
	return filesystem.Canonical(location)
}
