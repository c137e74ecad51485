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

// catalog remembers the chunks of a shard from one backup to the next, in the pages of the shard's journal. Each entry
// states which chunk began at a position when the page's epoch began. A chunk depends only on the seal key and on the
// records from its position up to and including the first record of the next chunk. While those are unchanged, the
// entry therefore equals what reading them would yield. Entries do not depend on each other, or on the success of the
// backup that made them.
type catalog struct {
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

// readCatalog returns the catalog for a snapshot.
func readCatalog(s scanner, shard ids.Shard, sealKey string) (c *catalog, err error) {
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

// learn takes the entries of a page that the changes have not touched. It ignores a page of another version or key.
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

// add puts a chunk of the snapshot into the new pages, unless it may have changed since their epoch began.
func (c *catalog) add(e catalogEntry) {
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

// save stores the new pages, and deletes the earlier epochs together with the last page.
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
	journal.Trim(b, c.epoch)
	return commit(b)
}
