package store

import (
	"crypto/rand"
	"math"
	"strconv"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dormouse/codec/wire"
)

func TestRoomEndsAtLowSpace(t *testing.T) {
	for available, want := range map[int64]int64{1500: 500, 1000: 0, 300: 0, -1: math.MaxInt64} {
		s := &Store{pulse: newPulse(), space: newMeter(marks{low: 1000, full: 100}, nil, nil, nil)}
		s.space.available.Store(available)
		if got := s.Room(); got != want {
			t.Errorf("with %d bytes available, the room is %d, want %d", available, got, want)
		}
	}
}

func TestShardBytesCountsOneShard(t *testing.T) {
	s := opened(t, small(vfs.NewMem()))
	value := make([]byte, 10_000)
	for i := range 100 {
		rand.Read(value)
		apply(t, s, put(3, wire.ClassValue, strconv.Itoa(i), string(value)))
	}
	if err := s.db.Flush(); err != nil {
		t.Fatal(err)
	}
	if size, err := s.ShardBytes(3); err != nil || size < 900_000 || size > 1_200_000 {
		t.Errorf("a shard of 1 MB is estimated at %d bytes: %v", size, err)
	}
	if size, err := s.ShardBytes(4); err != nil || size != 0 {
		t.Errorf("an empty shard is estimated at %d bytes: %v", size, err)
	}
}
