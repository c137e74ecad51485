package backup

import (
	"bytes"
	"encoding/binary"
	"sync"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/util/journal"
)

const (
	pageVersion = 1
	pageBytes   = 128 << 10
)

// catalog remembers the IDs and key ranges of a shard's backup chunks from one backup to the next. It lets an
// incremental backup skip reading the chunks whose records have not changed.
type catalog struct {
	// The catalog is stored as pages in the shard's journal, which tracks the key ranges that change in each epoch (the
	// period from one backup to the next). Each entry describes the chunk that started at a position when the page's
	// epoch began.
	//
	// A chunk depends only on the encryption key and on the records from its position up to and including the first
	// record of the next chunk. An entry is valid as long as those are unchanged. Entries do not depend on each other,
	// or on the success of the backup that wrote them.

	sealKey string                  // the fingerprint of the key for the chunks' IDs
	known   map[string]catalogEntry // the stored entries that are true for the snapshot, by position

	epoch  journal.Epoch   // the snapshot's newest epoch, or 0
	recent journal.Changes // between its beginning and the snapshot
	pages  [][]byte        // for that epoch
}

type catalogEntry struct {
	chunkInfo
	next []byte // the first key of the next chunk, or nil at the end of the class
}

func (p position) mapKey() string { return string([]byte{byte(p.Class)}) + string(p.Key) }

// readCatalog loads the chunk descriptions that earlier backups have cached for a shard. It omits chunks whose records
// have changed since. It also omits chunks that were not made with the encryption key whose fingerprint is sealKey.
func readCatalog(s wire.Scanner, shard ids.Shard, sealKey string) (c *catalog, err error) {
	c = &catalog{sealKey: sealKey, known: map[string]catalogEntry{}}
	var epochs []journal.Epoch
	if err := journal.EachEpoch(s, shard, func(e journal.Epoch, _ time.Time) { epochs = append(epochs, e) }); err != nil {
		return nil, err
	}
	for _, e := range epochs {
		since := sync.OnceValues(func() (journal.Changes, error) { return journal.ChangesSince(s, shard, e) })
		if err := journal.EachPage(s, shard, e, func(page []byte) error {
			changes, err := since()
			c.learn(page, changes)
			return err
		}); err != nil {
			return nil, err
		}
		c.epoch = e
	}
	c.recent, err = journal.ChangesSince(s, shard, c.epoch)
	return c, err
}

func (c *catalog) pageHeader() []byte { return wire.AppendText([]byte{pageVersion}, c.sealKey) }

// learn decodes a stored page of chunk descriptions, and adds the unchanged chunks to the catalog. It ignores a page
// that was written with another format version or encryption key.
func (c *catalog) learn(page []byte, changes journal.Changes) {
	entries, isUsable := bytes.CutPrefix(page, c.pageHeader())
	for f := wire.NewFields(entries); isUsable && f.Len() > 0; {
		var e catalogEntry
		e.From = position{wire.Class(f.Byte()), append([]byte(nil), f.Bytes()...)}
		e.next = append([]byte(nil), f.Bytes()...)
		copy(e.ID[:], f.Cut(len(e.ID)))
		e.Records = int(f.Uvarint())
		e.Bytes = int(f.Uvarint())
		e.Unread = true
		if !f.CutOff() && !changes.Touch(e.From.Class, e.From.Key, e.next) {
			c.known[e.From.mapKey()] = e
		}
	}
}

// add buffers a chunk's description for reuse by the next backup. It skips a chunk whose records may have changed
// shortly before the snapshot. Nothing is stored until [catalog.save] is called.
func (c *catalog) add(e catalogEntry) {
	// An entry must describe the chunk as it was when the journal's current epoch began.
	if c.epoch == 0 || c.recent.Touch(e.From.Class, e.From.Key, e.next) {
		return
	}
	if len(c.pages) == 0 || len(c.pages[len(c.pages)-1]) >= pageBytes {
		c.pages = append(c.pages, c.pageHeader())
	}
	page := append(c.pages[len(c.pages)-1], byte(e.From.Class))
	page = append(wire.AppendText(wire.AppendText(page, string(e.From.Key)), string(e.next)), e.ID[:]...)
	c.pages[len(c.pages)-1] = binary.AppendUvarint(binary.AppendUvarint(page, uint64(e.Records)), uint64(e.Bytes))
}

// save stores the buffered chunk descriptions for the next backup, replacing those of earlier backups. It calls commit
// once for each page of descriptions. It does nothing if the shard does not track its changes.
func (c *catalog) save(commit func(*wire.Batch) error) error {
	if c.epoch == 0 {
		return nil
	}
	b := new(wire.Batch)
	for i, page := range c.pages {
		if i > 0 {
			if err := commit(b); err != nil {
				return err
			}
			b = new(wire.Batch)
		}
		journal.PutPage(b, c.epoch, i, page)
	}
	// The new pages supersede the journal's earlier epochs.
	journal.Trim(b, c.epoch)
	return commit(b)
}
