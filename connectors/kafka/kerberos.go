package kafka

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"

	"github.com/jcmturner/gokrb5/v8/client"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/kerberos"

	"github.com/weirstream/weir/internal/krblogin"
)

// logins has the Kerberos client of each login. All connections of the process share its tickets, which spares the KDC.
var logins struct {
	// mu guards all.
	mu  sync.Mutex
	all map[krblogin.Login]loggedIn
}

type loggedIn struct {
	*client.Client
	file []byte // the keytab or ticket cache that it was made from
}

// errKerberos is wrapped by the errors of a login that trying again cannot fix.
var errKerberos = errors.New("cannot log in with Kerberos")

// clientFor returns the shared client of a login. It makes a new one when the keytab or the ticket cache has changed.
func clientFor(l krblogin.Login) (*client.Client, error) {
	logins.mu.Lock()
	defer logins.mu.Unlock()
	file, _ := os.ReadFile(l.File()) // Client reports the error
	old, ok := logins.all[l]
	if ok && bytes.Equal(old.file, file) {
		return old.Client, nil
	}
	c, err := l.Client()
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errKerberos, err)
	}
	if ok {
		old.Destroy()
	} else if logins.all == nil {
		logins.all = map[krblogin.Login]loggedIn{}
	}
	logins.all[l] = loggedIn{c, file}
	return c, nil
}

// gssapi is the SASL mechanism of Kerberos. It reads the files where it connects, which need not be where a job is planned.
type gssapi struct {
	login   krblogin.Login
	service string
}

func (gssapi) Name() string { return "GSSAPI" }

func (g gssapi) Authenticate(ctx context.Context, host string) (sasl.Session, []byte, error) {
	c, err := clientFor(g.login.OrDefault())
	if err != nil {
		return nil, nil, err
	}
	session, first, err := kerberos.Auth{Client: c, Service: cmp.Or(g.service, "kafka")}.AsMechanism().Authenticate(ctx, host)
	if err != nil && !strings.Contains(err.Error(), "Networking_Error") { // the library's errors have no types
		err = fmt.Errorf("%w: %w", errKerberos, err)
	}
	return session, first, err
}
