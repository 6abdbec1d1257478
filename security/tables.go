package security

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// This file decides who may read and alter the objects of the catalog, once the user's role allows the action at all. The decision depends
// on the object's owner, and on the rules under "tables" in the access file.
//
// Reading is allowed unless a rule limits it. A view or a materialized table without a read rule inherits the limits of its inputs.
// Altering is limited by a rule, or by the object having an owner (but see Guard.HasTeams). Start with authorizeTable.

// TableRule limits objects of the catalog to their owners, the admins, and the members that the rules for them name.
type TableRule struct {
	// Names may omit the default catalog and database. One that ends in * is a prefix.
	Names []string `yaml:"names"`
	// Read and Alter are nil if the rule does not limit that. Whom Alter names may also read.
	Read  *Members `yaml:"read"`
	Alter *Members `yaml:"alter"`
}

// Object is what decisions need to know about a name in the catalog, or about a job.
type Object struct {
	Exists bool
	Owner  string
	// Tables are the objects that a view or a materialized table reads, or the materialized tables that a job refreshes.
	Tables []string
	// Open says that its owner does not limit who may alter it. See Guard.HasTeams.
	Open bool
	// Unreadable says why its owner and its inputs are unknown; "" if they are known.
	Unreadable string
}

// Lookup finds a Table or a Job. It returns the zero Object if there is none.
type Lookup func(kind Kind, name string) (Object, error)

func (c *Config) checkTables() error {
	if i := slices.IndexFunc(c.Teams, func(team string) bool { return team == "" || team == "*" || len(team) > maxName }); i >= 0 {
		return fmt.Errorf("teams: entry %d must be the name of a group", i+1)
	}
	malformed := func(name string) bool { return name == "" || strings.ContainsAny(strings.TrimSuffix(name, "*"), "*`") }
	for i, rule := range c.Tables {
		switch j := slices.IndexFunc(rule.Names, malformed); {
		case len(rule.Names) == 0:
			return fmt.Errorf("tables: rule %d has no names", i+1)
		case j >= 0:
			return fmt.Errorf("tables: name %d of rule %d must be [[CATALOG.]DATABASE.]TABLE without quotes, with a * only at its end", j+1, i+1)
		case rule.Read == nil && rule.Alter == nil:
			return fmt.Errorf("tables: rule %d has neither read nor alter; write read: {} to admit only the owner", i+1)
		}
	}
	return nil
}

// checkEmptyRights refuses a rule in which "read" or "alter" has no value. Deleting the last member leaves such a key, which decodes as
// nil, and so would silently lift the limit.
func checkEmptyRights(text []byte) error {
	var c struct{ Tables []map[string]any }
	if err := yaml.Unmarshal(text, &c); err != nil {
		return err
	}
	for i, rule := range c.Tables {
		for _, right := range []string{"read", "alter"} {
			if members, written := rule[right]; written && members == nil {
				return fmt.Errorf("tables: %s of rule %d has no value; write %[1]s: {} to admit only the owner", right, i+1)
			}
		}
	}
	return nil
}

// HasTeams reports whether the access file has teams or rules for tables. One without them may be from a release in which every
// operator could alter every object. Owners then protect only materialized tables and their inputs.
func (g *Guard) HasTeams() bool {
	c := g.rules.Load()
	return len(c.Teams)+len(c.Tables) > 0
}

// LimitsReads reports whether any rule limits who may read a table.
func (g *Guard) LimitsReads() bool { return g.rules.Load().limitsReads() }

// KeepsRules reports whether an object with rules has the same ones under another name.
func (g *Guard) KeepsRules(from, to string) bool {
	all := g.rules.Load().Tables
	return !slices.ContainsFunc(all, func(r TableRule) bool { return r.covers(from) }) ||
		!slices.ContainsFunc(all, func(r TableRule) bool { return r.covers(from) != r.covers(to) })
}

func (r TableRule) covers(name string) bool {
	return slices.ContainsFunc(r.Names, func(pattern string) bool { return matchesTable(pattern, name) })
}

func (c *Config) limitsReads() bool {
	return slices.ContainsFunc(c.Tables, func(rule TableRule) bool { return rule.Read != nil })
}

func (c *Config) limitsAlters() bool {
	return slices.ContainsFunc(c.Tables, func(rule TableRule) bool { return rule.Alter != nil })
}

// matchesTable reports whether a name of a rule covers the full name of an object.
func matchesTable(pattern, name string) bool {
	if pattern == name+".*" && !strings.Contains(name, ".") { // the definition of an external catalog opens all its tables
		return true
	}
	for _, optional := range []string{"default_catalog.", "default_database."} {
		short, has := strings.CutPrefix(name, optional)
		if !has || strings.HasPrefix(pattern, optional) {
			break
		}
		name = short
	}
	prefix, open := strings.CutSuffix(pattern, "*")
	return name == pattern || open && strings.HasPrefix(name, prefix)
}

// grant is what the rules for one object say about one action of a user. limited says that some rule restricts the action, and named that
// such a rule includes the user.
type grant struct{ limited, named bool }

func (g *grant) add(m *Members, u User) {
	if m != nil {
		g.limited, g.named = true, g.named || m.has(u)
	}
}

func (c *Config) grants(u User, name string) (read, alter grant) {
	for _, rule := range c.Tables {
		if rule.covers(name) {
			read.add(rule.Read, u)
			alter.add(rule.Alter, u)
		}
	}
	return read, alter
}

// advice says who owns an object, and how to get a right on it.
func advice(owner, right string) string {
	who := "has no owner"
	if owner != "" {
		who = "belongs to " + owner
	}
	return fmt.Sprintf("%s; an admin can grant %s under tables in the access file", who, right)
}

// authorizeTable applies owners and rules to a user whose role allows p.
func (a *Authorizer) authorizeTable(p Permission) error {
	var reason string
	var err error
	if p.Action == Alter {
		reason, err = a.whyNotAlter(p.Name)
	} else {
		reason, err = a.whyNotRead(p.Name)
	}
	if err != nil || reason == "" {
		return err
	}
	return &Denied{User: a.user.Name, Permission: p, Reason: reason, ByOwner: true}
}

// whyNotAlter returns the reason why the user may not alter or create an object, or "" if the user may.
func (a *Authorizer) whyNotAlter(name string) (string, error) {
	_, alter := a.rules.grants(a.user, name)
	if alter.named {
		return "", nil
	}
	switch o, err := a.find(Table, name); {
	case err != nil || a.user.Is(o.Owner):
		return "", err
	case o.Unreadable != "":
		return o.Unreadable, nil
	case alter.limited && !o.Exists:
		return "the name is reserved; choose another, or an admin can grant alter under tables in the access file", nil
	case alter.limited || o.Owner != "" && !o.Open:
		return "it " + advice(o.Owner, "alter"), nil
	case o.Exists:
		return a.whyNotRead(name)
	}
	return "", nil
}

// whyNotRead returns "" if the user may read an object. One without a rule of its own has the limits of its inputs.
func (a *Authorizer) whyNotRead(name string) (string, error) {
	if !a.rules.limitsReads() {
		return "", nil
	}
	seen := map[string]bool{}
	for queue := []string{name}; len(queue) > 0; queue = queue[1:] {
		next := queue[0]
		read, alter := a.rules.grants(a.user, next)
		if seen[next] || read.named || alter.named {
			continue
		}
		seen[next] = true
		switch o, err := a.find(Table, next); {
		case err != nil:
			return "", err
		case o.Unreadable != "":
			return o.Unreadable, nil
		case a.user.Is(o.Owner):
		case read.limited && next == name:
			return "it " + advice(o.Owner, "read"), nil
		case read.limited:
			return "it reads " + next + ", which " + advice(o.Owner, "read"), nil
		default:
			queue = append(queue, o.Tables...)
		}
	}
	return "", nil
}

// altersTablesOf reports whether a job refreshes materialized tables, and rules let the user alter them all.
func (a *Authorizer) altersTablesOf(job string) (bool, error) {
	if !a.rules.limitsAlters() {
		return false, nil
	}
	o, err := a.find(Job, job)
	return err == nil && len(o.Tables) > 0 && !slices.ContainsFunc(o.Tables, func(table string) bool {
		_, alter := a.rules.grants(a.user, table)
		return !alter.named
	}), err
}

// OwnerMayRead reports whether the rules let everyone who has the rights of an owner read an object.
func (g *Guard) OwnerMayRead(owner, name string) (bool, error) {
	u := User{Name: strings.TrimPrefix(owner, userPrefix)}
	if group, isGroup := strings.CutPrefix(owner, GroupPrefix); isGroup {
		u = User{Groups: []string{group}}
	}
	reason, err := g.For(u).whyNotRead(name)
	return err == nil && reason == "", err
}

// namedGroups lists the groups on which decisions without Ranger depend.
func (c *Config) namedGroups() []string {
	all := slices.Concat(c.Roles.Viewer.Groups, c.Roles.Reader.Groups, c.Roles.Operator.Groups, c.Roles.Admin.Groups, c.Teams)
	for _, rule := range c.Secrets {
		all = append(all, rule.Groups...)
	}
	for _, rule := range c.Tables {
		all = append(append(all, cmp.Or(rule.Read, new(Members)).Groups...), cmp.Or(rule.Alter, new(Members)).Groups...)
	}
	return all
}
