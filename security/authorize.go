package security

import (
	"fmt"

	"github.com/weirstream/weir/security/ranger"
)

// Denied is the error for something that a user may not do.
type Denied struct {
	User       string
	Permission Permission
	Reason     string
}

func (e *Denied) Error() string {
	return fmt.Sprintf("user %s may not %v: %s", e.User, e.Permission, e.Reason)
}

// Authorize returns nil if u has a permission, and a *Denied if not. Ranger decides if one of its policies applies, and otherwise the
// roles do. owner returns the owner of the job that p names. It is called only if the decision depends on it, and its error is returned.
func (g *Guard) Authorize(u User, p Permission, owner func() (string, error)) error {
	if u.Method == ByCluster {
		return nil
	}
	rules := g.rules.Load()
	deny := func(format string, args ...any) error { return &Denied{u.Name, p, fmt.Sprintf(format, args...)} }
	if p.Action == Read && p.Kind == Cluster && !rules.Roles.Reader.has(u) {
		// Neither another role nor a policy for all accesses may open a session to a user to whom Ranger denies SQL.
		return deny("that needs the role reader")
	}
	if rules.policies != nil {
		policies := rules.policies.current.Load()
		if policies == nil {
			return deny("this node has not yet got any policies from Ranger")
		}
		request := ranger.Request{User: u.Name, Groups: u.Groups, Access: string(p.Action), Resource: string(p.Kind), Name: p.Name}
		if p.Action == Read && p.Kind == Table {
			request.Access = string(Use)
		}
		if p.Kind == Job && policies.UsesOwner() {
			var err error
			if request.Owner, err = owner(); err != nil {
				return err
			}
		}
		switch d := policies.Evaluate(request); d.Result {
		case ranger.Allowed:
			return nil
		case ranger.Denied:
			return deny("Ranger's policy %q %s", d.Policy, d.Why)
		}
	}
	admin, operator := rules.Roles.Admin.has(u), rules.Roles.Operator.has(u)
	switch {
	case admin:
		return nil
	case p.Kind == Secret && rules.grantsSecret(u, p.Name):
		return nil
	case p.Kind == Secret:
		return deny("no rule under secrets in the access file allows it")
	case p.Action == View && (operator || rules.Roles.Viewer.has(u)):
		return nil
	case p.Action == View && rules.Roles.Reader.has(u):
		return deny("that needs the role viewer")
	case p.Action == View:
		return deny("the user has no role")
	case p.Action == Read && (operator || rules.Roles.Reader.has(u)):
		return nil
	case p.Action == Read:
		return deny("that needs the role reader")
	case !operators[Permission{Action: p.Action, Kind: p.Kind}]:
		return deny("that needs the role admin")
	case !operator:
		return deny("that needs the role operator")
	case p.Kind != Job:
		return nil
	}
	switch name, err := owner(); {
	case err != nil:
		return err
	case name == "":
		return deny("the job has no owner, so that needs the role admin")
	case name != u.Name:
		return deny("the job belongs to %s", name)
	}
	return nil
}

// DependsOnNames reports whether a decision may depend on Permission.Name, which must then be the object's canonical name.
func (g *Guard) DependsOnNames() bool { return g.rules.Load().policies != nil }

// operators has what the role operator may do besides View. For a job it must also be the owner.
var operators = map[Permission]bool{
	{Action: Submit, Kind: Program}: true, {Action: Upload, Kind: Program}: true,
	{Action: Use, Kind: Table}: true, {Action: Alter, Kind: Table}: true,
	{Action: Control, Kind: Job}: true, {Action: State, Kind: Job}: true, {Action: Trace, Kind: Job}: true,
}
