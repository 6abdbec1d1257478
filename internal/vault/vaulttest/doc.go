// Package vaulttest starts a Vault server on the loopback for a test. That is the executable in WEIR_TEST_VAULT, or else a fake
// with the same key-value and transit calls, so one test covers both. server.go starts either, and fake.go has the fake.
package vaulttest
