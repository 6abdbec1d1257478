package codec

import (
	"crypto/sha256"
	"encoding/hex"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
)

// maxFingerprint is the longest fingerprint in bytes. Snapshots carry one with every section.
const maxFingerprint = 1024

// cutMark stands between the beginning of a long fingerprint and the checksum of the whole.
const cutMark = "...#"

// wholeFingerprints has what Shorten has cut, by checksum. The map is never written to, but replaced.
var wholeFingerprints atomic.Pointer[map[string]string]

// Shorten returns a fingerprint of at most 1024 bytes. Of a longer one it keeps the beginning and a checksum. The process remembers the whole
// for Unshortened.
func Shorten(whole string) string {
	short, sum := cut(whole)
	for sum != "" {
		old, all := wholeFingerprints.Load(), map[string]string{sum: whole}
		if old != nil {
			if (*old)[sum] != "" {
				break
			}
			maps.Copy(all, *old)
		}
		if wholeFingerprints.CompareAndSwap(old, &all) {
			break
		}
	}
	return short
}

// cut shortens a fingerprint. sum is empty if it was short enough.
func cut(whole string) (short, sum string) {
	if len(whole) <= maxFingerprint {
		return whole, ""
	}
	digest := sha256.Sum256([]byte(whole))
	sum = hex.EncodeToString(digest[:])
	return whole[:maxFingerprint-len(cutMark)-len(sum)] + cutMark + sum, sum
}

// Unshortened lists the whole text of each fingerprint within format that this process has shortened.
func Unshortened(format string) (wholes []string) {
	all := wholeFingerprints.Load()
	if all == nil {
		return nil
	}
	for _, behind := range strings.Split(format, cutMark)[1:] {
		if whole := (*all)[behind[:min(len(behind), 2*sha256.Size)]]; whole != "" {
			wholes = slices.Concat(wholes, []string{whole}, Unshortened(whole))
		}
	}
	return wholes
}

// Expand replaces the shortened fingerprints within format by their whole texts, as far as wholes has them.
func Expand(format string, wholes []string) string {
	escaped := func(s string) string {
		q := strconv.Quote(s)
		return q[1 : len(q)-1]
	}
	for before := ""; format != before && strings.Contains(format, cutMark); {
		before = format
		for _, whole := range wholes {
			short, _ := cut(whole)
			format = strings.ReplaceAll(format, `own("`+escaped(short), `own("`+escaped(whole)) // a registered codec within another type
			format = strings.ReplaceAll(format, short, whole)
		}
	}
	return format
}

// Whole is Expand for a format that was made in this process.
func Whole(format string) string { return Expand(format, Unshortened(format)) }
