// Package ranger evaluates the policies of an Apache Ranger service, in the JSON of its download API or of an export.
//
// It supports allow and deny items with their exceptions, "deny all other accesses", override priority, wildcards, excluded values,
// the group public, and the macros {USER} and {OWNER}. It cannot evaluate conditions, validity schedules or Ranger's roles. An item that
// depends on one of them is taken to apply where it would deny, and not where it would allow. Masks and row filters are not enforced, so
// they deny access.
package ranger
