package pebbledb

import (
	"cmp"
	"errors"
	"hash/crc32"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// parallelDownloads is how many sstables a restore or a checkpoint downloads at once, and how many a process does in the background.
const parallelDownloads = 8

// fetcher fills buf with the bytes that an sstable has from offset on.
type fetcher func(t *tableFile, buf []byte, offset int64) error

// download gives t a local copy, unless it has one. The caller holds t.moving. A wrong checksum is an errChecksum.
func (f *files) download(t *tableFile, from fetcher) error {
	if err := f.failure(); err != nil || !t.remote.Load() {
		return err
	}
	e := f.engine
	e.limiter.local.Add(t.size)
	err := f.copyDown(t, from)
	if err == nil {
		err = f.setLocal(t)
	}
	if err != nil {
		_ = e.FS.Remove(t.path) // or it goes with the store's directory
		e.limiter.local.Add(-t.size)
		return err
	}
	e.extents.forget(e, t, false)
	return nil
}

func (f *files) copyDown(t *tableFile, from fetcher) (err error) {
	file, err := f.engine.FS.Create(t.path, vfs.WriteCategoryUnspecified)
	if err != nil {
		return f.writeFailed(err)
	}
	defer func() {
		if closed := file.Close(); closed != nil {
			err = cmp.Or(err, f.writeFailed(closed))
		}
	}()
	buf, sum := make([]byte, min(t.size, int64(f.engine.sizes.request))), uint32(0)
	for at := int64(0); at < t.size; at += int64(len(buf)) {
		buf = buf[:min(int64(len(buf)), t.size-at)]
		if err := cmp.Or(f.failure(), from(t, buf, at)); err != nil {
			return err
		}
		f.engine.downloadMeter.fetched.Add(int64(len(buf)))
		sum = crc32.Update(sum, castagnoli, buf)
		if _, err := file.Write(buf); err != nil {
			return f.writeFailed(err)
		}
		f.progress.Add(1)
	}
	if sum != t.sum {
		return errChecksum
	}
	return nil
}

// downloadChecked is download from the sources of t. Damage fails the database.
func (f *files) downloadChecked(t *tableFile) error {
	err := f.download(t, f.fetch)
	if errors.Is(err, errChecksum) {
		return f.damagedInStore(t, err)
	}
	return err
}

// bringLocal is downloadChecked for a caller that does not hold t.moving.
func (f *files) bringLocal(t *tableFile) error {
	t.moving.Lock()
	defer t.moving.Unlock()
	return f.downloadChecked(t)
}

// downloadLater has the remote sstables of a restore downloaded in the background, the last of them first, as far as the disk has room.
func (f *files) downloadLater(tables []*tableFile) {
	if e := f.engine; len(e.limiter.downloads) == 0 {
		e.downloadMeter.reset(e.Clock.Nanos())
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.queued = append(f.queued, tables...)
	for _, t := range tables {
		t.queued = true
		f.queuedBytes.Add(t.size)
	}
	if f.downloaded == nil {
		f.downloaded = make(chan struct{})
	}
	delay := f.engine.sizes.downloadDelay
	if len(f.store.Suspects) > 0 { // damage that a download finds must not cut short the check that condemns the checkpoint
		delay = max(delay, f.engine.sizes.retry)
	}
	f.engine.Clock.AfterFunc(delay, func() {
		f.mu.Lock()
		defer f.mu.Unlock()
		for ; f.downloaders < min(parallelDownloads, len(f.queued)); f.downloaders++ {
			// It ends with the queue, or when the database has failed or is closed.
			go f.downloadQueued()
		}
	})
}

func (f *files) downloadQueued() {
	slots := f.engine.limiter.downloads
	for t := f.nextQueued(); t != nil; t = f.nextQueued() {
		select {
		case slots <- struct{}{}:
			// A store that is away only delays the download. Other errors have failed the database.
			again := f.engine.hasRoomFor(t.size) && errors.As(f.bringLocal(t), new(*storeError))
			f.mu.Lock()
			t.queued = again
			if again {
				f.queued = append(f.queued, t)
			} else {
				f.queuedBytes.Add(-t.size)
			}
			f.mu.Unlock()
			<-slots
		case <-f.failed:
		}
		f.unref(t)
	}
}

// nextQueued returns an sstable with one more reference, or nil if its caller is to end.
func (f *files) nextQueued() *tableFile {
	f.mu.Lock()
	defer f.mu.Unlock()
	for len(f.queued) > 0 && f.failure() == nil {
		last := len(f.queued) - 1
		t := f.queued[last]
		if f.queued[last], f.queued = nil, f.queued[:last]; f.all[t] {
			t.refs++
			return t
		}
		f.queuedBytes.Add(-t.size)
	}
	f.downloaders--
	if f.downloaders == 0 && f.downloaded != nil {
		close(f.downloaded)
		f.downloaded = nil
	}
	return nil
}

// awaitDownloads waits until the downloads in the background have ended, or hurry has an element.
func (f *files) awaitDownloads(hurry <-chan struct{}) {
	f.mu.Lock()
	done := f.downloaded
	f.mu.Unlock()
	if done == nil {
		return
	}
	select {
	case <-done:
	case <-hurry:
	case <-f.failed:
	}
}

// downloadsSoon reports whether downloads in the background are under way, and are going to include t.
func (f *files) downloadsSoon(t *tableFile) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return t.queued && f.downloaders > 0 && f.engine.hasRoomFor(t.size)
}
