package backup

import (
	"encoding/binary"
	"io"
	"math/rand/v2"
	"testing"
	"time"

	"dormouse/codec/wire"
)

// BenchmarkBackup copies 400 000 records of 100 bytes, a third of them random. It reports
// each step as a multiple of a bare scan of the same records.
func BenchmarkBackup(b *testing.B) {
	const records, size = 400_000, 100
	p, random, value := newPair(b), rand.NewChaCha8([32]byte{}), make([]byte, size-8)
	for n := range uint64(records) {
		must(random.Read(value[:size/3]))
		p.put(0, wire.ClassValue, binary.BigEndian.AppendUint64(nil, n), value)
	}
	check(p.store.Compact(b.Context()))
	full := p.backup(b)
	var scan time.Duration
	step := func(name string, do func()) {
		b.Run(name, func(b *testing.B) {
			b.SetBytes(records * size)
			for b.Loop() {
				do()
			}
			each := b.Elapsed() / time.Duration(b.N)
			if name == "scan" {
				scan = each
			}
			b.ReportMetric(float64(each)/float64(scan), "×scan")
		})
	}
	step("scan", func() {
		check(p.store.Scan(0, wire.ClassValue, nil, nil, false, func(_, _ []byte) bool { return true }))
	})
	step("full", func() { check(p.asked.Take(b.Context(), io.MultiReader(), io.Discard)) })
	step("unchanged", func() { must(p.fetch(full.Shards[0].Chunks)) })
	step("restore", func() {
		must(Restore(b.Context(), full, RestoreOptions{Dir: b.TempDir(), Ring: testRing, Now: time.Now()}))
	})
}
