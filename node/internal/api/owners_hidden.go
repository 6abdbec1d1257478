package api

import (
	"cmp"
	"context"
	"regexp"
	"slices"
	"strings"

	"github.com/weirstream/weir/node/internal/leader"
	"github.com/weirstream/weir/security"
	"github.com/weirstream/weir/web"
)

// This file checks writes to the catalog that are made with incomplete knowledge. A client of release 0.5 does not say that a write is part
// of a rename. A user may not be allowed to see a table's error, or a view that calls a function. And the leader may be unable to decrypt
// an object.

// definedName matches a definition up to the end of its name.
var definedName = regexp.MustCompile("(?s)^.*?CREATE (?:TABLE|VIEW|MODEL) (?:`[^`]*`\\.?)+")

// checkCopy refuses what may be the first half of a RENAME by a client of release 0.5, if the object would lose its rules or its owner.
func (a *owners) checkCopy(x *ownerIndex, u security.User, c web.ObjectChange, creator string) error {
	guard, name, body := a.access.Guard, nameOf(c.Key), definedName.ReplaceAllString(c.Text, "")
	if !c.MayRename || c.Old != "" || x.byKey[c.Key] != nil || !guard.HasTeams() {
		return nil
	}
	for _, o := range x.all {
		harmless := guard.KeepsRules(o.name, name) && cmp.Or(o.Owner, creator) == creator
		if harmless || definedName.ReplaceAllString(o.text, "") != body {
			continue
		}
		// To another user, the refusal would confirm a guessed password.
		if guard.Authorize(u, security.Permission{Action: security.Use, Kind: security.Table, Name: o.name}, nil) == nil {
			return web.Invalidf("%s would be a copy of %s with other rules or another owner, and this client does not say whether it "+
				"renames that: use a client of release 0.6 or later", name, o.name)
		}
	}
	return nil
}

// checkWhole refuses a change to a table whose error is hidden from the user. It would otherwise look like a concurrent change.
func (a *owners) checkWhole(ctx context.Context, x *ownerIndex, key string) error {
	u, known := security.UserOf(ctx)
	o := x.byKey[key]
	if !known || o == nil || a.access.HTTP.ErrorFilter(ctx, u).Definition(key, o.text) == o.text {
		return nil
	}
	if err := a.access.require(ctx, "change", alterOf(o.name), ""); err != nil {
		return err
	}
	return &web.Forbidden{Text: o.name + " has failed on inputs that user " + u.Name + " may not read: ask an admin to change it"}
}

// describeTables completes a request through TableChanger.DescribeTables. It refuses a change to a table whose error is hidden from the
// user. It also refuses a change with claims while any table cannot be decrypted, because that table may read the same replication slot.
func (a *owners) describeTables(ctx context.Context, r *leader.ChangeRequest) error {
	x, err := a.index()
	if err != nil {
		return err
	}
	for _, o := range r.Plan.Objects {
		if err := a.checkWhole(ctx, x, o.Key); err != nil {
			return err
		}
	}
	if err := a.api.tableChanger().DescribeTables(ctx, r); err != nil {
		return err
	}
	i := slices.IndexFunc(x.unreadable, func(o *ownedObject) bool { return o.kind == "table" })
	if i >= 0 && len(r.Change.Claims) > 0 {
		return web.Invalidf("cannot tell whether another table reads the replication slot: %v", x.unreadable[i].err)
	}
	return nil
}

// checkReadableContent refuses to drop a database or a catalog that contains an object which cannot be decrypted. A session does not see
// that object.
func (a *owners) checkReadableContent(c web.ObjectChange) error {
	kind, path, _ := strings.Cut(c.Key, "\x00")
	if kind != "database" && kind != "catalog" || c.Text != "" && c.Text != c.Old {
		return nil
	}
	x, err := a.index()
	if err != nil {
		return err
	}
	for _, o := range x.unreadable {
		if strings.HasPrefix(o.key, o.kind+"\x00"+path+"\x00") {
			return web.Invalidf("cannot drop %s: %v", nameOf(c.Key), o.err)
		}
	}
	return nil
}

// checkCallers refuses to change or drop a function that a view calls, if the user's session cannot see that view. The view has a copy of
// the function's body.
func (a *owners) checkCallers(x *ownerIndex, u security.User, c web.ObjectChange) error {
	if c.Old == "" || c.Text == c.Old || !strings.HasPrefix(c.Key, "function\x00") {
		return nil
	}
	for _, o := range x.all {
		if !sql.IsCaller(o.text, c.Key) {
			continue
		}
		if err := a.access.Guard.Authorize(u, security.Permission{Action: security.Use, Kind: security.Table, Name: o.name}, nil); err != nil {
			return &web.Forbidden{Text: "the function " + nameOf(c.Key) + " is called by a view that its owner must drop first: " + err.Error()}
		}
	}
	return nil
}
