package sqlapi

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/security"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/session"
	"github.com/weirstream/weir/web"
)

// The leader refreshes the tables with REFRESH_MODE = FULL, as the user who wrote their query.
// Clients write the catalog's texts, so the leader names that user itself, in a signed comment.

const (
	// scheduleTick is how often the leader looks for tables that are due.
	scheduleTick = time.Second
	// retryPause follows a refresh that has failed, unless the table's freshness is shorter.
	retryPause = 5 * time.Minute
	// authorPrefix begins the first line of a signed text. The user and the signature follow.
	authorPrefix = "-- refreshed as "
)

func sign(token string, u security.User, key, text string) string {
	user, _ := json.Marshal(u) // strings always encode
	mac := hmac.New(sha256.New, []byte(token))
	fmt.Fprintf(mac, "%s%q%q%q", authorPrefix, user, key, text)
	return fmt.Sprintf("%s%x %x\n%s", authorPrefix, user, mac.Sum(nil), text)
}

// authorOf returns the user of a text that one of the tokens has signed.
func authorOf(tokens []string, key, signed string) (u security.User, ok bool) {
	line, text, _ := strings.Cut(strings.TrimPrefix(signed, authorPrefix), "\n")
	encoded, _, _ := strings.Cut(line, " ")
	if user, err := hex.DecodeString(encoded); err != nil || json.Unmarshal(user, &u) != nil {
		return u, false
	}
	return u, slices.ContainsFunc(tokens, func(token string) bool { return hmac.Equal([]byte(sign(token, u, key, text)), []byte(signed)) })
}

// asAuthor returns a context with the user for whom the leader has signed a text. In a cluster without users it has none.
func (a *Cluster) asAuthor(key, text string) (context.Context, error) {
	if a.Access.Guard == nil {
		return a.Ctx, nil
	}
	token, others, err := a.Access.Credentials.HTTPTokens()
	u, ok := authorOf(append(others, token), key, text)
	if err != nil || !ok {
		return nil, errors.Join(err, errors.New("it was defined without users, or with another cluster secret"))
	}
	return security.WithUser(a.Ctx, u), nil
}

// PutObject implements web.Catalog.
func (a *Cluster) PutObject(ctx context.Context, c web.ObjectChange) (err error) {
	if e := catalog.Queued(c.Key, c.Text); e != nil && c.Text != c.Old {
		if err := a.checkQueueRoom(ctx, e); err != nil {
			return err
		}
	}
	c.Text, err = a.Signed(ctx, c)
	if err != nil {
		return err
	}
	return a.API.PutObject(ctx, c)
}

// Signed implements api.TableChanger. It signs the definitions of scheduled tables, and of those in a dataflow or its queue.
func (a *Cluster) Signed(ctx context.Context, c web.ObjectChange) (string, error) {
	u, known := security.UserOf(ctx)
	if !known || c.Text == c.Old { // an equal text only checks the right to alter
		return c.Text, nil
	}
	e := catalog.Scheduled(c.Key, c.Text)
	if e == nil && !inDataflow(c.Key, c.Text) {
		return c.Text, nil
	}
	token, others, err := a.Access.Credentials.HTTPTokens()
	if err != nil {
		return "", err
	}
	author, ok := authorOf(append(others, token), c.Key, c.Old)
	if ok && e != nil && e.SameRefresh(catalog.Scheduled(c.Key, c.Old)) && !a.takesOver(u, author, e, c) {
		u = author // an administrator's REFRESH or RESUME lends the table no rights
	}
	return sign(token, u, c.Key, c.Text), nil
}

func inDataflow(key, text string) bool {
	e := catalog.Continuous(key, text)
	return e != nil && e.Materialized.Dataflow != nil || catalog.Queued(key, text) != nil
}

// attempt is a refresh of the table with this text, and the pause after it.
type attempt struct {
	text   string
	ctx    context.Context
	cancel context.CancelFunc
}

// scheduleService refreshes the tables that are due while this node leads. Attempts outlive a restart of the service.
func (a *Cluster) scheduleService() actors.Service {
	attempts := map[string]attempt{} // by the keys of tables; steps never overlap
	return actors.Service{Name: "table-refresher", Every: scheduleTick, Start: func(spawn func(func())) func() {
		return func() { a.startRefreshes(attempts, spawn) }
	}}
}

func (a *Cluster) startRefreshes(attempts map[string]attempt, spawn func(func())) {
	var objects map[string]string
	if a.Leading() == nil {
		objects, _ = a.Objects(a.Ctx) // every SQL statement reports that failure
	}
	for key, at := range attempts {
		if objects[key] != at.text || at.ctx.Err() != nil || a.IsComputed(key) { // a refresh that succeeds changes the text too
			at.cancel()
			delete(attempts, key)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(objects)) {
		if _, running := attempts[key]; running {
			continue
		}
		// The attempt is noted first, so that a definition which panics is left alone, and the other tables have their turn.
		ctx, cancel := context.WithCancel(a.Ctx)
		attempts[key] = attempt{objects[key], ctx, cancel}
		e := catalog.Scheduled(key, objects[key])
		if e == nil || e.Materialized.Suspended || time.Since(e.Materialized.Refreshed) < e.Materialized.Freshness || a.IsComputed(key) {
			cancel()
			continue
		}
		spawn(func() { a.attemptRefresh(ctx, cancel, key, e) })
	}
}

// attemptRefresh refreshes a table. After an error or a panic, it calls again when the next attempt is due.
func (a *Cluster) attemptRefresh(ctx context.Context, again func(), key string, e *catalog.Entry) {
	err := errors.New("it has panicked")
	defer func() {
		if err != nil && ctx.Err() == nil {
			a.Log.Warn("cannot refresh a materialized table", "table", strings.Join(e.Path, "."), "error", secret.Scrub(err.Error()))
			a.survey.refreshErrors.Store(key, refreshError{e.Materialized.Refreshed, secret.Scrub(err.Error())})
			time.AfterFunc(min(retryPause, e.Materialized.Freshness), again)
		}
	}()
	if err = a.awaitOtherRefresh(ctx, e); err == nil {
		err = a.refresh(ctx, key, e)
	}
}

// awaitOtherRefresh waits while a job computes a table for a client of 0.5, or for an earlier leader. It fails when the table
// has missed a whole refresh.
func (a *Cluster) awaitOtherRefresh(ctx context.Context, e *catalog.Entry) error {
	for began := time.Now(); ; {
		err := a.checkNotRefreshed(ctx, e.Name())
		if err == nil || time.Since(began) > e.Materialized.Freshness {
			return err
		}
		select {
		case <-time.After(scheduleTick):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func (a *Cluster) refresh(statement context.Context, key string, e *catalog.Entry) error {
	own, err := a.self()
	if err != nil {
		return err
	}
	ctx, err := a.asAuthor(key, e.Text)
	if err != nil {
		return fmt.Errorf("%w: REFRESH it once by hand", err)
	}
	cfg := a.sqlSession(ctx, own)
	cfg.Store = pinned{cfg.Store, key, e.Text}
	return session.New(cfg).RefreshScheduled(statement, e.Path)
}

// pinned is a catalog that fails once an object is not the one whose author was checked.
type pinned struct {
	catalog.Store
	key, text string
}

func (p pinned) Load(under string) (map[string]string, error) {
	all, err := p.Store.Load(under)
	if err != nil {
		return nil, err
	}
	own := all
	if under != "" && !strings.HasPrefix(p.key+"\x00", under+"\x00") {
		own, err = p.Store.Load(p.key)
	}
	if err == nil && own[p.key] != p.text {
		return nil, errors.New("it has just been changed, or its author may no longer use it")
	}
	return all, err
}
