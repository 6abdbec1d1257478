package security_test

import (
	"fmt"
	"io"
	"log"
	"log/slog"
	"os"
	"path/filepath"

	"github.com/weirstream/weir/security"
	"github.com/weirstream/weir/timeservice"
)

func ExampleGuard_Authorize() {
	dir, _ := os.MkdirTemp("", "access")
	defer func() { _ = os.RemoveAll(dir) }()
	file := filepath.Join(dir, "access.yaml")
	_ = os.WriteFile(file, []byte("roles: {operator: {groups: [payments]}}"), 0o600)
	guard, err := security.New(security.Options{
		File: file, ClusterTokens: []string{"the-token-of-the-nodes"}, Audit: io.Discard, Clock: timeservice.Wall{}, Log: slog.Default(),
	})
	if err != nil {
		log.Panic(err)
	}
	user := security.User{Name: "billing", Groups: []string{"payments"}, Method: security.ByToken}
	cancel := security.Permission{Action: security.Control, Kind: security.Job, Name: "ledger-1"}
	for _, owner := range []string{"billing", "reports"} {
		fmt.Println(guard.Authorize(user, cancel, func() (string, error) { return owner, nil }))
	}
	// Output:
	// <nil>
	// user billing may not control job ledger-1: the job belongs to reports; ask the owner or an admin to do this, or to transfer it
}
