package security

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"
)

// Browser login is the authorization code flow with PKCE. Its state, and then the session, are in cookies that the cluster's token
// signs, so any node can continue what another began.

// The paths of the browser login.
const (
	LoginPath    = "/login"
	CallbackPath = "/login/callback"
	LogoutPath   = "/logout"
)

const (
	sessionCookie, loginCookie = "weir-session", "weir-login"
	// sessionTime is how long a browser stays logged in, and loginTime how long it may take at the provider.
	sessionTime, loginTime = 8 * time.Hour, 10 * time.Minute
	// maxCookie is the size in bytes that all browsers keep.
	maxCookie = 4000
	// maxParts is over how many cookies a value may be spread. Each but the last ends with continued.
	maxParts, continued = 4, "~"
)

func (r *rules) canLogIn() bool { return r.provider != nil && r.OIDC.URL != "" }
func (r *rules) page() string   { return strings.TrimSuffix(r.OIDC.URL, "/") }

// ServeLogin answers a request for one of the login's paths, and reports whether r was one.
func (g *Guard) ServeLogin(w http.ResponseWriter, r *http.Request) bool {
	rules := g.rules.Load()
	if !rules.canLogIn() || r.Method != http.MethodGet {
		return false
	}
	next, err := rules.page()+"/", error(nil)
	switch r.URL.Path {
	case LoginPath:
		l := Login{State: rand.Text(), Nonce: rand.Text(), Verifier: rand.Text() + rand.Text()}
		if next, err = rules.provider.LoginURL(r.Context(), rules.page()+CallbackPath, l); err == nil {
			err = g.setCookie(w, rules, loginCookie, l, loginTime, 1)
		}
	case CallbackPath:
		var u User
		u, err = g.finishLogin(w, r, rules)
		e := EventOf(r, u)
		e.Permission, e.Status = Permission{Action: "login", Kind: Cluster}, http.StatusSeeOther
		if err != nil {
			e.Status, e.Reason = http.StatusUnauthorized, err.Error()
		}
		g.Record(e)
	case LogoutPath:
		for part := range maxParts {
			http.SetCookie(w, &http.Cookie{Name: partName(sessionCookie, part), Path: "/", MaxAge: -1})
		}
	default:
		return false
	}
	w.Header().Set("Cache-Control", "no-store")
	if err != nil {
		http.Error(w, "The login has failed: "+err.Error(), http.StatusUnauthorized)
	} else {
		http.Redirect(w, r, next, http.StatusSeeOther)
	}
	return true
}

func (g *Guard) finishLogin(w http.ResponseWriter, r *http.Request, rules *rules) (User, error) {
	var l Login
	q := r.URL.Query()
	if g.openCookie(r, rules, loginCookie, &l) != nil || !hmac.Equal([]byte(l.State), []byte(q.Get("state"))) {
		return User{}, errors.New("it did not start in this browser, or took too long: start again at " + rules.page())
	}
	http.SetCookie(w, &http.Cookie{Name: loginCookie, Path: "/", MaxAge: -1})
	if q.Has("error") {
		return User{}, fmt.Errorf("the identity provider says %.100q: %.300q", q.Get("error"), q.Get("error_description"))
	}
	u, err := rules.provider.FinishLogin(r.Context(), rules.page()+CallbackPath, q.Get("code"), l)
	if err == nil {
		err = checkName(u.Name)
	}
	if err != nil {
		return User{}, err
	}
	if g.setCookie(w, rules, sessionCookie, u, sessionTime, 1) == nil {
		return u, nil
	}
	if rules.policies == nil { // a later policy could deny something to a group that was left out
		all := rules.namedGroups()
		u.Groups = slices.DeleteFunc(u.Groups, func(group string) bool { return !slices.Contains(all, group) })
	}
	return u, g.setCookie(w, rules, sessionCookie, u, sessionTime, maxParts)
}

func (g *Guard) sessionUser(r *http.Request, rules *rules) (u User, err error) {
	if g.openCookie(r, rules, sessionCookie, &u) != nil {
		return User{}, errors.New("the session has expired: log in again")
	}
	return u, nil
}

// sealed is the content of a cookie.
type sealed struct {
	Value   json.RawMessage `json:"v"`
	Expires int64           `json:"e"`
}

// sign binds a cookie to its name and to the provider, so that sessions end when the provider is replaced.
func sign(key string, rules *rules, name, content string) string {
	m := hmac.New(sha256.New, []byte(key))
	_, _ = fmt.Fprintf(m, "weir-cookie-1\n%s\n%s\n%s\n%s", rules.OIDC.Issuer, rules.OIDC.ClientID, name, content) // a hash never fails
	return base64.RawURLEncoding.EncodeToString(m.Sum(nil))
}

func partName(name string, part int) string {
	if part == 0 {
		return name
	}
	return fmt.Sprint(name, "-", part+1)
}

// setCookie spreads a signed value over at most the given number of cookies.
func (g *Guard) setCookie(w http.ResponseWriter, rules *rules, name string, value any, life time.Duration, parts int) error {
	inner, _ := json.Marshal(value)                                            // strings always encode
	text, _ := json.Marshal(sealed{inner, wallTime(g.Clock).Add(life).Unix()}) // valid JSON and a number always encode
	content := base64.RawURLEncoding.EncodeToString(text)
	if content += "." + sign(g.ClusterTokens[0], rules, name, content); len(content) > parts*maxCookie {
		return fmt.Errorf("the user's groups exceed the %d bytes of a session: have the identity provider send fewer", parts*maxCookie)
	}
	for part := 0; content != ""; part++ {
		text := content[:min(len(content), maxCookie)]
		if content = content[len(text):]; content != "" {
			text += continued
		}
		http.SetCookie(w, &http.Cookie{
			Name: partName(name, part), Value: text, Path: "/", MaxAge: int(life.Seconds()), HttpOnly: true, SameSite: http.SameSiteLaxMode,
			Secure: strings.HasPrefix(rules.OIDC.URL, "https:"),
		})
	}
	return nil
}

func (g *Guard) openCookie(r *http.Request, rules *rules, name string, into any) error {
	cookie := ""
	for part, more := 0, true; more && part < maxParts; part++ {
		c, err := r.Cookie(partName(name, part))
		if err != nil {
			return err
		}
		cookie, more = strings.CutSuffix(cookie+c.Value, continued)
	}
	content, signature, _ := strings.Cut(cookie, ".")
	signedBy := func(key string) bool { return hmac.Equal([]byte(signature), []byte(sign(key, rules, name, content))) }
	if !slices.ContainsFunc(g.ClusterTokens, signedBy) {
		return errors.New("wrong signature")
	}
	var s sealed
	text, err := base64.RawURLEncoding.DecodeString(content)
	if err != nil || json.Unmarshal(text, &s) != nil || wallTime(g.Clock).Unix() >= s.Expires {
		return errors.New("expired")
	}
	return json.Unmarshal(s.Value, into)
}
