package ranger

import (
	"slices"
	"strings"
)

// Request asks whether a user has an access type on a resource.
type Request struct {
	User   string
	Groups []string
	Access string
	// Resource is the kind of the object, Name its name, and Owner the user to whom it belongs, if any.
	Resource, Name, Owner string
}

// Result is the outcome of an evaluation.
type Result int

// The results.
const (
	// Undetermined says that no policy applies.
	Undetermined Result = iota
	Allowed
	Denied
)

// Decision is a result with its cause.
type Decision struct {
	Result Result
	// Policy is the name of the policy that has decided. For a denial, Why continues a sentence that begins with it.
	Policy, Why string
}

const userMacro, ownerMacro, everyone = "{USER}", "{OWNER}", "public"

// Evaluate decides a request. Among the policies of one priority a denial wins, and a higher priority wins over a lower one.
func (ps *Policies) Evaluate(r Request) (d Decision) {
	priority := 0
	for i := range ps.all {
		p := &ps.all[i]
		if !p.covers(r) {
			continue
		}
		if p.PolicyType != accessPolicy {
			masks := func(i item) bool { return i.isFor(r, true) }
			if r.Access != "view" && slices.ContainsFunc(slices.Concat(p.DataMaskPolicyItems, p.RowFilterPolicyItems), masks) {
				return Decision{Denied, p.Name, "has a mask or a row filter, which Weir does not enforce"}
			}
			continue
		}
		if d.Result == Denied || d.Result == Allowed && p.PolicyPriority < priority {
			continue
		}
		if next := p.evaluate(r); next.Result > d.Result {
			d, priority = next, p.PolicyPriority
		}
	}
	return d
}

func (p *policy) evaluate(r Request) Decision {
	matches := func(items []item, inDoubt bool) bool {
		return slices.ContainsFunc(items, func(i item) bool { return i.grants(r.Access) && i.isFor(r, inDoubt) })
	}
	certain := len(p.Conditions) == 0 && len(p.ValiditySchedules) == 0
	allows := matches(p.PolicyItems, false) && !matches(p.AllowExceptions, true)
	switch {
	case matches(p.DenyPolicyItems, true) && !matches(p.DenyExceptions, false):
		return Decision{Denied, p.Name, "denies it"}
	case allows && certain:
		return Decision{Result: Allowed, Policy: p.Name}
	case !allows && p.IsDenyAllElse:
		return Decision{Denied, p.Name, "denies all accesses that it does not allow"}
	}
	return Decision{}
}

func (i *item) grants(access string) bool {
	for _, a := range i.Accesses {
		if (strings.EqualFold(a.Type, access) || a.Type == "all" || a.Type == "_ALL") && (a.IsAllowed == nil || *a.IsAllowed) {
			return true
		}
	}
	return false
}

// isFor reports whether an item applies to the user. It returns inDoubt if that depends on a condition or on a role.
func (i *item) isFor(r Request, inDoubt bool) bool {
	named := slices.Contains(i.Users, r.User) || slices.Contains(i.Users, userMacro) || slices.Contains(i.Groups, everyone) ||
		r.Owner == r.User && slices.Contains(i.Users, ownerMacro) ||
		slices.ContainsFunc(r.Groups, func(g string) bool { return slices.Contains(i.Groups, g) })
	if named && len(i.Conditions) == 0 {
		return true
	}
	return inDoubt && (named || len(i.Roles) > 0)
}

func (p *policy) covers(r Request) bool {
	return p.Resources.cover(r) || slices.ContainsFunc(p.AdditionalResources, func(more resources) bool { return more.cover(r) })
}

func (rs resources) cover(r Request) bool {
	resource, ok := rs[r.Resource]
	if !ok {
		return false
	}
	if slices.Contains(resource.Values, "*") {
		return !resource.IsExcludes
	}
	matches := func(pattern string) bool { return wildcard(expand(pattern, r.User), []rune(r.Name)) }
	return slices.ContainsFunc(resource.Values, matches) != resource.IsExcludes
}

// The wildcards of a pattern, as values that no character has.
const anyText, anyCharacter rune = -1, -2

// expand replaces the wildcards and {USER}. Wildcards in the user's name stay plain characters.
func expand(pattern, user string) (out []rune) {
	for i, part := range strings.Split(pattern, userMacro) {
		if i > 0 {
			out = append(out, []rune(user)...)
		}
		for _, c := range part {
			switch c {
			case '*':
				c = anyText
			case '?':
				c = anyCharacter
			}
			out = append(out, c)
		}
	}
	return out
}

// wildcard matches in time proportional to the product of the lengths, by returning only to the last star.
func wildcard(pattern, name []rune) bool {
	p, star, resume := 0, -1, 0
	for n := 0; n < len(name); {
		switch {
		case p < len(pattern) && pattern[p] == anyText:
			star, resume, p = p, n, p+1
		case p < len(pattern) && (pattern[p] == anyCharacter || pattern[p] == name[n]):
			p, n = p+1, n+1
		case star < 0:
			return false
		default:
			resume++
			p, n = star+1, resume
		}
	}
	return !slices.ContainsFunc(pattern[p:], func(c rune) bool { return c != anyText })
}
