// Package flow defines Weir's basic types: time, the elements that travel between subtasks, key groups, and
// identifiers. It holds only plain values and imports only the standard library, so every other package may import it.
//
// Reading order: time.go, element.go, keygroup.go, codec.go, ids.go. Other packages cite these invariants by number:
//
//	I1  The elements of one channel are consumed in the order in which they were sent.
//	I2  A Frame has one owner at a time. Its last owner calls Origin.Recycle, once.
//	I3  The watermarks of one channel never decrease.
//	I4  KeyGroup(hash, max) and key hashes never change between releases, because stored state depends on them.
package flow
