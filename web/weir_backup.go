package web

import (
	"cmp"
	"context"
	"net/http"
	"strconv"
)

func init() {
	declare(
		route{
			method: post, path: "/weir/v1/backup", leader: true, answer: postBackup, out: backup{},
			doc: "Returns a backup of the jobs, the SQL catalog and the stored settings.",
			query: []param{{name: "keep", kind: "boolean", doc: "Earlier backups keep their checkpoints, until they are released. " +
				"Use it if the new one may fail to be saved."}},
		},
		route{
			method: del, path: "/weir/v1/backup", leader: true, answer: releaseBackups, out: empty{},
			doc:   "Lets the cluster delete the checkpoints and programs that only earlier backups need.",
			query: []param{{name: "before", kind: "integer", doc: "The field taken of the backup that has been saved. It is required."}},
		},
	)
}

// Backups copies the cluster's metadata. Leader only. A Cluster may have it.
type Backups interface {
	// Backup returns the content of a backup file, which is JSON. It has all that was committed before the call.
	// Unless keepEarlier is set, it releases the earlier backups.
	Backup(ctx context.Context, keepEarlier bool) ([]byte, error)
	// ReleaseBackups frees what only the backups from before a time need, in milliseconds since 1970.
	ReleaseBackups(ctx context.Context, before int64) error
}

var optionalBackups = declareOptional[Backups]("this process has no metadata to back up")

// backup is the content of a backup file. The Cluster encodes it.
type backup struct {
	Format   int64  `json:"weir-backup"` // the format
	Cluster  string `json:"cluster"`
	Term     int64  `json:"term"`
	Taken    int64  `json:"taken"`    // milliseconds since 1970
	Metadata string `json:"metadata"` // base64
	SHA256   string `json:"sha256"`
}

// postBackup is a POST so that it needs the right to administer, and is audited: the metadata includes passwords.
func postBackup(r *request) (reply, error) {
	b, err := optionalBackups.require(r)
	if err != nil {
		return reply{}, err
	}
	keep, err := strconv.ParseBool(cmp.Or(r.URL.Query().Get("keep"), "false"))
	if err != nil {
		return reply{}, Invalidf("keep must be true or false")
	}
	text, err := b.Backup(r.Context(), keep)
	return reply{status: http.StatusOK, text: text, kind: "application/json"}, err
}

func releaseBackups(r *request) (reply, error) {
	b, err := optionalBackups.require(r)
	if err != nil {
		return reply{}, err
	}
	before, err := strconv.ParseInt(r.URL.Query().Get("before"), 10, 64)
	if err != nil || before <= 0 {
		return reply{}, Invalidf("before must be the field taken of a backup, in milliseconds since 1970")
	}
	if err := b.ReleaseBackups(r.Context(), before); err != nil {
		return reply{}, err
	}
	return ok(empty{})
}
