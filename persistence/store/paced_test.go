package store

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
)

func never() bool { return false }

func TestOnlyTablesArePaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, c := range []struct {
			name     string
			category vfs.DiskWriteCategory
			hurry    bool
			want     time.Duration // for 10 ms of work
		}{
			{"1.log", "pebble-wal", false, 10 * time.Millisecond},
			{"2.sst", "pebble-memtable-flush", false, 20 * time.Millisecond},
			{"3.sst", "pebble-compaction", false, 30 * time.Millisecond},
			{"4.sst", "pebble-compaction", true, 10 * time.Millisecond},
		} {
			f, err := paced{vfs.NewMem(), func() bool { return c.hurry }, never, never}.Create(c.name, c.category)
			began := time.Now()
			for i := 0; i < 100 && err == nil; i++ {
				<-time.After(100 * time.Microsecond)
				_, err = f.Write([]byte("block"))
			}
			if took := time.Since(began); err != nil || took != c.want {
				t.Errorf("%+v: %v, %v", c, took, err)
			}
		}
	})
}

// On a busy processor a goroutine that sleeps 2 ms may wait 20 ms more.
func TestLongRestsLeaveTablesTheirShare(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for category, want := range map[vfs.DiskWriteCategory]time.Duration{"pebble-memtable-flush": 2 * time.Second, "pebble-compaction": 3 * time.Second} {
			f, err := paced{vfs.NewMem(), never, never, never}.Create("1.sst", category)
			if err != nil {
				t.Fatal(err)
			}
			f.(*pacedFile).sleep = func(d time.Duration) { <-time.After(d + 20*time.Millisecond) }
			began := time.Now()
			for i := 0; i < 10_000 && err == nil; i++ {
				<-time.After(100 * time.Microsecond)
				_, err = f.Write([]byte("block"))
			}
			if took := time.Since(began); err != nil || (took-want).Abs() > want/20 {
				t.Errorf("%s: a second of work took %v, want %v: %v", category, took, want, err)
			}
		}
	})
}

func TestCompactionsGiveWay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, c := range []struct {
			category           vfs.DiskWriteCategory
			peak, behind, want time.Duration
		}{
			{"pebble-compaction", 10 * time.Second, time.Hour, 10 * time.Second},
			{"pebble-compaction", time.Hour, 20 * time.Second, 20 * time.Second},
			{"pebble-memtable-flush", time.Hour, time.Hour, 0},
		} {
			began := time.Now()
			hurry := func() bool { return time.Since(began) >= c.behind }
			giveWay := func() bool { return time.Since(began) < c.peak }
			f, err := paced{vfs.NewMem(), hurry, giveWay, never}.Create("1.sst", c.category)
			if err == nil {
				_, err = f.Write([]byte("block"))
			}
			if took := time.Since(began).Truncate(time.Second); err != nil || took != c.want {
				t.Errorf("%+v: %v, %v", c, took, err)
			}
		}
	})
}

func TestCompactionsWaitLongerAtAPeak(t *testing.T) {
	for _, c := range []struct {
		tables          int
		atPeak, hurries bool
	}{{hurryFrom - 1, false, false}, {hurryFrom, false, true}, {hurryFromAtPeak - 1, true, false}, {hurryFromAtPeak, true, true}} {
		var s Store
		s.measured.Store(&Metrics{ReadAmp: c.tables})
		if s.GiveWay(c.atPeak); s.hurries() != c.hurries {
			t.Errorf("%+v: hurries is %v", c, !c.hurries)
		}
	}
}
