// Package cryptfile encrypts append-only files that do not outlive their process: spill files and local state.
//
// Each file has a random key that exists only in memory, so there is no key to manage, and what a killed process leaves behind is
// unreadable. Full blocks are stored with AES-256-GCM, bound to their position. The size and the last, partial block stay in memory, so
// a block is written once, appended data can be read at once, and truncation is detected. Everything is in content.go.
package cryptfile
