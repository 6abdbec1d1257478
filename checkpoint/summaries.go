package checkpoint

import (
	"cmp"
	"crypto/sha256"
	"sync"

	"github.com/weirstream/weir/flow"
)

// Each deletion reads all manifests of its job, and decoding one costs far more than reading it. So the process remembers what
// deletions need of recent manifests. They are still read, and are recognized by their content, so no summary is ever stale.

// summary is the part of a valid manifest that deletions need.
type summary struct {
	id     flow.CheckpointID
	term   flow.Term
	shares bool
	files  []OlderFile
}

// generationFiles is how many files the summaries of one generation name, which takes about a megabyte.
const generationFiles = 1 << 14

// summaryCost is the memory of a summary itself, in files.
const summaryCost = 4

type manifestDigest = [sha256.Size]byte

var summaries struct {
	// It guards what follows.
	sync.Mutex
	recent, older map[manifestDigest]*summary
	files         int // in recent
}

// summarize remembers the manifest m, whose bytes are data.
func summarize(m *Manifest, data []byte) *summary {
	s, digest := &summary{m.ID, m.Term, m.shares(), m.allFiles()}, sha256.Sum256(data)
	c := &summaries
	c.Lock()
	defer c.Unlock()
	if c.recent == nil || c.files > generationFiles {
		c.recent, c.older, c.files = map[manifestDigest]*summary{}, c.recent, 0
	}
	c.recent[digest], c.files = s, c.files+summaryCost+len(s.files)
	return s
}

// loadSummary is LoadAt for a deletion.
func loadSummary(s Store, at string) (*summary, error) {
	name, data, err := readManifest(s, at)
	if err != nil {
		return nil, err
	}
	digest := sha256.Sum256(data)
	summaries.Lock()
	known := cmp.Or(summaries.recent[digest], summaries.older[digest])
	summaries.Unlock()
	if known != nil {
		return known, nil
	}
	m, err := Decode(name, data)
	if err != nil {
		return nil, err
	}
	return summarize(m, data), nil
}
