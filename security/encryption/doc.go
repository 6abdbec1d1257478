// Package encryption encrypts data that outlives a process: checkpoints, savepoints, and values in the cluster's metadata.
//
// A blob is a header that names its key, followed by a ciphertext in Tink's streaming format AES-GCM-HKDF, with the header as
// associated data. Tink's own readers can decrypt it. Keys come from a file or from Vault's transit engine. Package
// internal/cryptfile encrypts the files that do not outlive their process.
//
// Read keys.go, format.go, reader.go and transit.go. Keys is safe for concurrent use.
//
//	I1  No byte is returned before it has been authenticated.
//	I2  A key that is missing or cannot be fetched is checkpoint.ErrNoKey, and changed bytes are checkpoint.ErrDamaged.
//	I3  Without a key, nothing is written.
package encryption
