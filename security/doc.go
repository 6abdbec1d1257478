// Package security authenticates the users of a cluster, decides what they may do, and writes the audit log.
//
// A Guard does all three, by the rules in an access file. It rereads the file when it changes. OpenID Connect and Kerberos are in the
// packages oidc and kerberos, which register themselves, so that a lean binary can leave them out. Package ranger evaluates Apache
// Ranger's policies.
//
//	I1  Whatever no role and no policy allows is denied.
//	I2  A failure never grants anything: an invalid file or an unreachable server leaves the previous rules in force.
//	I3  No error, log line or audit event contains a credential.
//
// Read permission.go, config.go, guard.go, authenticate.go, authorize.go, owners.go and tables.go.
package security
