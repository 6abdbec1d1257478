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
	// ByOwner says that the owner of a table or the rules for it have decided, and neither a role nor Ranger.
	ByOwner bool
}

func (e *Denied) Error() string {
	return fmt.Sprintf("user %s may not %v: %s", e.User, e.Permission, e.Reason)
}

// Authorizer makes several decisions for one request, and looks each object up once. It is not safe for concurrent use.
type Authorizer struct {
	guard  *Guard
	rules  *rules
	user   User
	lookup Lookup
}

// For returns an Authorizer with the current rules.
func (g *Guard) For(u User) *Authorizer { return &Authorizer{guard: g, rules: g.rules.Load(), user: u} }

func (a *Authorizer) find(kind Kind, name string) (Object, error) {
	if a.guard.NewLookup == nil {
		return Object{}, nil
	} else if a.lookup == nil {
		a.lookup = a.guard.NewLookup()
	}
	return a.lookup(kind, name)
}

// Authorize makes a single decision. See Authorizer.Authorize.
func (g *Guard) Authorize(u User, p Permission, owner func() (string, error)) error {
	return g.For(u).Authorize(p, owner)
}

// Authorize returns nil if the user has a permission, and a *Denied if not. Ranger decides if one of its policies applies, and otherwise
// the roles, the owner and the rules do. owner returns the owner of the job that p names. It and the Lookup are called only if the
// decision depends on them, and their errors are returned.
func (a *Authorizer) Authorize(p Permission, owner func() (string, error)) error {
	u, rules := a.user, a.rules
	if u.Method == ByCluster {
		return nil
	}
	deny := func(format string, args ...any) error {
		return &Denied{User: u.Name, Permission: p, Reason: fmt.Sprintf(format, args...)}
	}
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
			name, err := owner()
			if err != nil {
				return err
			} else if u.Is(name) {
				request.Owner = u.Name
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
	case p.Action == Read && !operator && !rules.Roles.Reader.has(u):
		return deny("that needs the role reader")
	case p.Action == Read:
	case !operators[Permission{Action: p.Action, Kind: p.Kind}]:
		return deny("that needs the role admin")
	case !operator:
		return deny("that needs the role operator")
	}
	switch p.Kind {
	case Table:
		return a.authorizeTable(p)
	case Job:
		return a.authorizeJob(p, owner)
	default:
		return nil
	}
}

// authorizeJob admits an operator who owns a job, or may alter its tables.
func (a *Authorizer) authorizeJob(p Permission, owner func() (string, error)) error {
	name, err := owner()
	if err != nil || a.user.Is(name) {
		return err
	}
	if granted, err := a.altersTablesOf(p.Name); err != nil || granted {
		return err
	}
	reason := "the job belongs to " + name + "; ask the owner or an admin to do this, or to transfer it"
	if name == "" {
		reason = "the job has no owner, so that needs the role admin"
	}
	return &Denied{User: a.user.Name, Permission: p, Reason: reason}
}

// DependsOnNames reports whether a decision on a job may depend on Permission.Name, which must then be its id.
func (g *Guard) DependsOnNames() bool {
	rules := g.rules.Load()
	return rules.policies != nil || rules.limitsAlters()
}

// operators has what the role operator may do besides View. For a job it must also be the owner.
var operators = map[Permission]bool{
	{Action: Submit, Kind: Program}: true, {Action: Upload, Kind: Program}: true,
	{Action: Use, Kind: Table}: true, {Action: Alter, Kind: Table}: true,
	{Action: Control, Kind: Job}: true, {Action: State, Kind: Job}: true, {Action: Trace, Kind: Job}: true,
}
