// Package oidc authenticates users with an OpenID Connect provider: by bearer tokens, and by a browser login with PKCE.
//
// Importing it enables the section oidc of the access file. node.Main does so unless it is built with -tags weir_lean.
package oidc
