// Package vault is a client for the few calls that Weir makes to HashiCorp Vault: reading key-value secrets, and the transit engine.
//
// It keeps no state and no connection. The token file is read for each request, so an agent can renew the token. No error contains
// a token or a secret. Everything is in vault.go.
package vault
