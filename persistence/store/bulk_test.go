package store

import "testing"

func TestBulkWritesWaitBeforePebbleStopsAllWrites(t *testing.T) {
	const table = defaultMemTable
	for m, want := range map[Metrics]bool{
		{MemTableBytes: table, ReadAmp: 5}:                   true,
		{MemTableBytes: 2 * table, ReadAmp: hurryFrom}:       true,
		{MemTableBytes: (memTables - 1) * table, ReadAmp: 5}: false,
		{MemTableBytes: table, ReadAmp: 20}:                  false,
	} {
		if got := m.admitsBulk(table); got != want {
			t.Errorf("with %d bytes in memtables and a read amplification of %d: %v", m.MemTableBytes, m.ReadAmp, got)
		}
	}
}
