package ranger

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
)

// Policies are those of one service. They do not change.
type Policies struct {
	// Version is Ranger's number for this state of the policies; 0 in an export.
	Version   int64
	all       []policy
	usesOwner bool
}

// accessPolicy is the policyType of policies that allow and deny. The others have masks and row filters.
const accessPolicy = 0

type policy struct {
	Name                                                          string
	IsEnabled                                                     *bool
	PolicyType, PolicyPriority                                    int
	IsDenyAllElse                                                 bool
	ZoneName                                                      string
	Resources                                                     resources
	AdditionalResources                                           []resources
	Conditions, ValiditySchedules                                 []json.RawMessage
	PolicyItems, DenyPolicyItems, AllowExceptions, DenyExceptions []item
	DataMaskPolicyItems, RowFilterPolicyItems                     []item
}

type resources map[string]struct {
	Values     []string
	IsExcludes bool
}

type item struct {
	Accesses []struct {
		Type      string
		IsAllowed *bool
	}
	Users, Groups, Roles []string
	Conditions           []json.RawMessage
}

// Parse reads the answer of Ranger's download API, or an exported file. It refuses policies whose denials it could overlook.
func Parse(text []byte) (*Policies, error) {
	var file struct {
		PolicyVersion int64
		Policies      *[]policy
		PolicyDeltas  []json.RawMessage
		SecurityZones map[string]json.RawMessage
		TagPolicies   struct{ Policies []policy }
	}
	if err := json.Unmarshal(text, &file); err != nil {
		return nil, fmt.Errorf("cannot parse the policies: %w", err)
	}
	enabled := func(p policy) bool { return p.IsEnabled == nil || *p.IsEnabled }
	switch {
	case len(file.PolicyDeltas) > 0:
		return nil, errors.New("the answer has only the changes of the policies")
	case file.Policies == nil:
		return nil, errors.New(`the JSON has no list "policies"`)
	case slices.ContainsFunc(file.TagPolicies.Policies, enabled):
		return nil, errors.New("tag-based policies are not supported: remove the tag service from this service")
	case len(file.SecurityZones) > 0 || slices.ContainsFunc(*file.Policies, func(p policy) bool { return p.ZoneName != "" }):
		return nil, errors.New("security zones are not supported: remove this service from its zones")
	}
	ps := &Policies{Version: file.PolicyVersion, all: slices.DeleteFunc(*file.Policies, func(p policy) bool { return !enabled(p) })}
	slices.SortStableFunc(ps.all, func(a, b policy) int { return cmp.Compare(b.PolicyPriority, a.PolicyPriority) })
	for _, p := range ps.all {
		items := slices.Concat(p.PolicyItems, p.DenyPolicyItems, p.AllowExceptions, p.DenyExceptions)
		ps.usesOwner = ps.usesOwner || slices.ContainsFunc(items, func(i item) bool { return slices.Contains(i.Users, ownerMacro) })
	}
	return ps, nil
}

// UsesOwner reports whether a decision may depend on Request.Owner.
func (ps *Policies) UsesOwner() bool { return ps.usesOwner }
