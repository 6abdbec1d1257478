package pebbledb

import (
	"fmt"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/bloom"
	"github.com/cockroachdb/pebble/v2/objstorage/objstorageprovider"
	"github.com/cockroachdb/pebble/v2/objstorage/remote"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/disk"
	"github.com/weirstream/weir/state/disk/internal/cryptfs"
)

func init() {
	disk.RegisterPebble(func(r disk.Resources) disk.Engine { return newEngine(r, vfs.Default, defaultSizes) })
	state.RegisterSSTableReader(openStored)
}

// How the memory for state is divided.
const (
	// cacheShare is which part the block cache, the memtables and the indexes for direct look-ups take together.
	cacheShare = 4
	// memtableShare and bufferShare are which part the mutable memtables and the write buffers of all subtasks take.
	memtableShare, bufferShare = 64, 24
	// filterBits for each key make a Bloom filter wrong about one absent key in fifty.
	filterBits = 8
	// maxOpenTables bounds the files that Pebble keeps open in a process, and again those for direct look-ups.
	maxOpenTables = 4096
)

// sizes are in bytes. Tests make them small.
type sizes struct {
	block                    int   // what a look-up reads and decompresses
	file                     int64 // of the sstables in the upper levels
	baseLevel                int64 // of the level that L0 is compacted into
	stripe                   int64 // the least part of a table that is compacted alone
	ingest                   int   // a write buffer of this size becomes an sstable
	rows                     int   // of the changed rows of a checkpoint in one sstable; their buffer has the next power of two
	minBuffers, maxBuffers   int   // of the write buffers of one subtask
	minMemtable, maxMemtable int64
	lookupsPerFlush          int           // so many look-ups in a table are worth a flush of the memtable, which lets them read directly
	stall                    time.Duration // a disk that writes nothing for this long has failed, and so has a store that gives nothing
	retry                    time.Duration // between requests to a store that fails
	request                  int           // of one read from the store in a download or a scan
	eagerShare               int64         // a restore downloads small tables at once, up to this part of the memory for state
	downloadDelay            time.Duration // from a restore to the download of the rest; only tests have one
	earlyCheckpoint          int64         // sstables that are worth a checkpoint of their own when the disk is full
}

var defaultSizes = sizes{
	block: 1 << 10, file: 2 << 20, baseLevel: 64 << 20, stripe: 8 << 20, ingest: 32 << 10, rows: 960 << 10, lookupsPerFlush: 1024,
	minBuffers: 128 << 10, maxBuffers: 16 << 20, minMemtable: 64 << 10, maxMemtable: 8 << 20, stall: time.Minute,
	request: 2 << 20, eagerShare: 32, retry: time.Second, earlyCheckpoint: 16 << 20,
}

// engine is what the databases of a process share. It implements disk.Engine.
type engine struct {
	disk.Resources
	FS    vfs.FS
	sizes sizes

	lastFile  atomic.Int64
	databases atomic.Int64 // that are open
	memtables atomic.Int64 // bytes in all of them
	entries   atomic.Int64 // in their sstables
	indexes   atomic.Int64 // bytes of the indexes and filters for direct look-ups
	indexed   atomic.Int64 // sstables that have one
	suspects  sync.Map     // paths of linked checkpoint files that were damaged or unreadable, and sources that were damaged
	limiter   limiter
	extents   extentCache

	downloadMeter downloadMeter

	// mu guards what follows.
	mu       sync.Mutex
	cache    *pebble.Cache // nil while no database is open
	handles  *pebble.FileCache
	capacity int64  // of the cache, less what is withheld
	grown    int64  // bytes of blocks that it may have beyond its least size
	restore  func() // gives the withheld part back to the cache
	reserved int64  // in the budget
	closing  map[*database]*task
}

func newEngine(r disk.Resources, fs vfs.FS, z sizes) *engine {
	if r.Encrypted {
		fs = cryptfs.Wrap(fs)
	}
	e := &engine{Resources: r, FS: fs, sizes: z, closing: map[*database]*task{}}
	e.limiter.databases, e.limiter.downloads = map[*files]bool{}, make(chan struct{}, parallelDownloads)
	e.measureDisk()
	return e
}

// NewDisk implements disk.Engine.
func (e *engine) NewDisk() state.Disk { return newDatabase(e) }

// Close implements disk.Engine. It waits until the databases are gone, unless their disk has stalled.
func (e *engine) Close() {
	e.mu.Lock()
	closing := e.closing
	e.closing = map[*database]*task{}
	e.mu.Unlock()
	for d, last := range closing {
		d.awaitProgress(last.done, nil)
	}
}

// open opens the Pebble database of d. That touches no disk.
func (e *engine) open(d *database) (*pebble.DB, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.databases.Add(1) == 1 {
		e.capacity, e.grown, e.restore = e.Memory()/cacheShare, 0, func() {}
		e.cache, e.handles = pebble.NewCache(e.capacity), pebble.NewFileCache(min(runtime.GOMAXPROCS(0), 8), maxOpenTables)
	}
	d.options.Cache, d.options.FileCache = e.cache, e.handles
	d.options.MemTableSize = uint64(min(max(e.Memory()/memtableShare/e.databases.Load(), e.sizes.minMemtable), e.sizes.maxMemtable))
	db, err := pebble.Open(databaseDir, d.options)
	if err != nil {
		e.leave()
	}
	return db, err
}

// leave frees the caches with the last database. The caller holds mu.
func (e *engine) leave() {
	if e.databases.Add(-1) > 0 {
		return
	}
	e.cache.Unref()
	e.handles.Unref()
	e.Budget.Reserve(-e.reserved)
	e.cache, e.handles, e.reserved = nil, nil, 0
}

// account tells the budget what the cache and the memtables take now, and resizes the cache. That grows in small
// steps while it is in use, because tables need time to evict as much.
func (e *engine) account(inUse bool) {
	const leastShare, stepShare = 32, 128 // of the memory for state
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.cache == nil {
		return
	}
	memory, indexes := e.Memory(), e.indexes.Load()
	if inUse {
		e.grown = min(e.grown+memory/stepShare, memory/cacheShare)
	} else if e.grown > e.cache.Size() {
		e.grown = max(e.grown-memory/stepShare, 0)
	}
	most := min(memory/cacheShare-min(indexes, e.indexLimit()), e.cache.MaxSize())
	if want := min(memory/leastShare+e.memtables.Load()+e.grown, most); want != e.capacity {
		e.restore()
		e.capacity, e.restore = want, e.cache.Reserve(int(e.cache.MaxSize()-want))
	}
	const overheadShare = 5 // the cache does not count its entries, nor that allocations are rounded up
	blocks := e.cache.Size()
	used := blocks + blocks/overheadShare + e.memtables.Load() + indexes + e.extents.entries.Load()*extentMemory
	e.Budget.Reserve(used - e.reserved)
	e.reserved = used
}

// indexLimit is how many bytes the indexes for direct look-ups may take from the block cache.
func (e *engine) indexLimit() int64 { return e.Memory() / cacheShare * 3 / 4 }

// bufferLimit is how many bytes the write buffers of one subtask may hold, including those that are being flushed.
func (e *engine) bufferLimit() int {
	return min(max(int(e.Memory()/bufferShare/max(e.databases.Load(), 1)), e.sizes.minBuffers), e.sizes.maxBuffers)
}

// filtersFit reports whether the cache has room for the Bloom filters of the last level. They only help with absent keys, and a
// filter that is not cached costs far more than the block that it saves.
func (e *engine) filtersFit() bool {
	return e.entries.Load()*filterBits/8 < e.Memory()/cacheShare*3/4
}

const (
	// databaseDir is the directory of each database within its own file system.
	databaseDir = "db"
	// restoredFiles is the locator of the sstables that come from a checkpoint.
	restoredFiles remote.Locator = "checkpoint"
	// unlimited turns a stall of Pebble off. Tasks wait for compactions themselves, in a way that a failure can end.
	unlimited = 1 << 20
)

// newOptions returns the options of a database on fs.
func newOptions(fs *files, z sizes) *pebble.Options {
	o := &pebble.Options{
		FS: fs, DisableWAL: true, NoSyncOnClose: true, Logger: quiet{},
		// The format is pinned, because checkpoints contain the sstables. This is the last one with row blocks, which are smaller
		// than columnar ones for our keys, and as fast.
		FormatMajorVersion:    pebble.FormatFlushableIngestExcises,
		MaxManifestFileSize:   256 << 10,
		L0CompactionThreshold: 2 * compactedSublevels, L0StopWritesThreshold: unlimited, LBaseMaxBytes: z.baseLevel,
		FlushDelayDeleteRange: 10 * time.Second,
		TargetFileSizes:       [...]int64{z.file, z.file, 2 * z.file, 4 * z.file, 4 * z.file, 8 * z.file, 8 * z.file},
	}
	o.CompactionConcurrencyRange = func() (lower, upper int) { return 1, min(max(runtime.GOMAXPROCS(0)-1, 1), 2) }
	o.Local.ReadaheadConfig = objstorageprovider.NewReadaheadConfig()
	// A compaction opens each sstable again, and files.Open gives it a buffer. Sorted look-ups only look like a scan.
	o.Local.ReadaheadConfig.Set(objstorageprovider.FadviseSequential, objstorageprovider.NoReadahead)
	x := &o.Experimental
	x.RemoteStorage = remote.MakeSimpleFactory(map[remote.Locator]remote.Storage{restoredFiles: objects{fs}})
	x.DisableIngestAsFlushable = func() bool { return true }                   // it needs the write-ahead log
	x.ReadSamplingMultiplier = -1                                              // every compaction is uploaded again, so reads trigger none
	x.SpanPolicyFunc = func(first []byte) (pebble.SpanPolicy, []byte, error) { // an sstable stays within a stripe of one table
		return pebble.SpanPolicy{}, fs.stripeEnd(first), nil
	}
	for i := range o.Levels {
		o.Levels[i] = pebble.LevelOptions{
			BlockSize: z.block, IndexBlockSize: 4 * z.block, FilterPolicy: bloom.FilterPolicy(filterBits),
			Compression: func() *sstable.CompressionProfile { return sstable.SnappyCompression },
		}
	}
	return o
}

// quiet drops Pebble's log. Errors arrive through the event listener.
type quiet struct{}

func (quiet) Infof(string, ...any)  {}
func (quiet) Errorf(string, ...any) {}

// Fatalf reports a broken invariant of Pebble. No disk error leads here, because manifests are in memory.
func (quiet) Fatalf(format string, args ...any) { panic("pebble: " + fmt.Sprintf(format, args...)) }
