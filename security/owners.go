package security

import (
	"fmt"
	"slices"
	"strings"
)

// An owner is written as the name of a user, or as GroupPrefix and the name of a group. "" is none.
const (
	GroupPrefix = "group:"
	// userPrefix precedes the name of a user that could be mistaken for one with a prefix.
	userPrefix = "user:"
)

// AsOwner returns the owner that is u alone.
func (u User) AsOwner() string {
	if strings.HasPrefix(u.Name, GroupPrefix) || strings.HasPrefix(u.Name, userPrefix) {
		return userPrefix + u.Name
	}
	return u.Name
}

// Owners lists all owners whose rights u has.
func (u User) Owners() []string {
	all := []string{u.AsOwner()}
	for _, group := range u.Groups {
		all = append(all, GroupPrefix+group)
	}
	if u.ActsFor != "" {
		all = append(all, u.ActsFor)
	}
	return all
}

// Is reports whether u has the rights of an owner.
func (u User) Is(owner string) bool {
	group, isGroup := strings.CutPrefix(owner, GroupPrefix)
	return owner != "" && (owner == u.AsOwner() || owner == u.ActsFor || isGroup && slices.Contains(u.Groups, group))
}

// OwnerFor returns the owner of what u creates: the first of the teams that u is in, or else u.
func (g *Guard) OwnerFor(u User) string {
	for _, team := range g.rules.Load().Teams {
		if slices.Contains(u.Groups, team) {
			return GroupPrefix + team
		}
	}
	return u.AsOwner()
}

// CheckOwner returns an error unless owner is a user or a team.
func (g *Guard) CheckOwner(owner string) error {
	teams := g.rules.Load().Teams
	group, isGroup := strings.CutPrefix(owner, GroupPrefix)
	name := strings.TrimPrefix(owner, userPrefix)
	switch {
	case isGroup && !slices.Contains(teams, group):
		return fmt.Errorf("the group %.64q cannot own anything: add it to teams in the access file", group)
	case isGroup:
		return nil
	case owner != (User{Name: name}).AsOwner():
		return fmt.Errorf("write the user %.64q without %s", name, userPrefix)
	}
	return checkName(name)
}

// AuthorizeTransfer decides whether u, who has the permission p to change an object, may also give it to another owner. Only an
// admin can burden others with an object, or take one without an owner.
func (g *Guard) AuthorizeTransfer(u User, p Permission, from, to string) error {
	denied := &Denied{User: u.Name, Permission: Permission{Action: Transfer, Kind: p.Kind, Name: p.Name}}
	switch {
	case u.Is(from) && u.Is(to), g.Authorize(u, Permission{Action: Administer, Kind: Cluster}, nil) == nil:
		return nil
	case from == "":
		denied.Reason = "it has no owner, so that needs the role admin"
	case !u.Is(from):
		denied.Reason = "it belongs to " + from + "; ask its owner or an admin"
	default:
		denied.Reason = "only an admin can give it to another user, or to a team that the user is not in"
	}
	return denied
}
