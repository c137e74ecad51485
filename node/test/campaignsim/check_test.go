package campaignsim

import (
	"encoding/binary"
	"encoding/json"
	"reflect"
	"slices"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/service/campaigns/rollout"
)

// What the world checks and counts at each step, under its lock.

// checkBooks compares a tally that was just written with the targets and the index of its shard.
func (w *world) checkBooks(shard ids.Shard, key, record []byte) {
	each := func(kind wire.BulkKind, visit func(rest, record []byte)) {
		prefix := append([]byte{byte(kind)}, key[1:]...)
		_ = w.disk.Scan(shard, wire.ClassBulk, prefix, wire.PrefixEnd(prefix), false, func(key, record []byte) bool {
			visit(key[len(prefix):], record)
			return true
		})
	}
	var stored, recount, want rollout.Tally
	var index, wantIndex []string
	each(wire.BulkParticipant, func(rest, record []byte) {
		t, err := rollout.ParseTarget(ids.Object(binary.BigEndian.Uint64(rest)), record)
		if err != nil {
			w.Error(err)
		}
		recount.Add(&t, 1)
		wantIndex = append(wantIndex, string(t.Device.Append([]byte{byte(t.Bin()), byte(t.Wave)})))
	})
	each(wire.BulkByState, func(rest, _ []byte) { index = append(index, string(rest)) })
	if slices.Sort(wantIndex); !slices.Equal(index, wantIndex) {
		w.Errorf("shard %d has the index %x, want %x", shard, index, wantIndex)
	}
	err := json.Unmarshal(record[1:], &stored)
	want.Waves = make([]rollout.WaveTally, len(stored.Waves)) // the canary may have emptied the last
	if want.Merge(&recount); err != nil || !reflect.DeepEqual(stored, want) {
		w.Errorf("shard %d has the tally %+v, want %+v; %v", shard, stored, want, err)
	}
}

// peaks are the most that the devices have seen of what a campaign limits.
type peaks struct {
	startsPerMinute, running, perCell, unheard int
}

func (w *world) seenPeaks() (p peaks) {
	w.locked(func() { p = w.peaks })
	return p
}

// stalledAfter is when a push without a block no longer counts as a transfer.
const stalledAfter = 30 * time.Second

// countTransfers runs when a device begins one.
func (w *world) countTransfers(newest *meter) {
	var seen peaks
	for _, m := range w.meters {
		if m.receiving && time.Since(m.served) < stalledAfter {
			if seen.running++; m.cell == newest.cell {
				seen.perCell++
			}
		}
		if len(m.began) > 0 && time.Since(m.began[0]) < time.Minute {
			seen.startsPerMinute++
		}
	}
	w.peaks.startsPerMinute = max(w.peaks.startsPerMinute, seen.startsPerMinute)
	w.peaks.running, w.peaks.perCell = max(w.peaks.running, seen.running), max(w.peaks.perCell, seen.perCell)
}

// countUnheard runs when a device is told to install.
func (w *world) countUnheard() {
	unheard := 0
	for _, m := range w.meters {
		if m.unheard {
			unheard++
		}
	}
	w.peaks.unheard = max(w.peaks.unheard, unheard)
}
