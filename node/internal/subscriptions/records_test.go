package subscriptions

import (
	"encoding/hex"
	"encoding/json"
	"reflect"
	"testing"
	"time"

	"dormouse/internal/changelog"
	"dormouse/node/internal/feed"
	"dormouse/node/internal/target"
)

var (
	goldenTally  = tally{300, 2, changelog.Cursor{Number: 5, Place: 6}, time.UnixMilli(7)}
	goldenLetter = &letter{time.UnixMilli(2).UTC(), "400", feed.Message{
		ID: "i", Source: "/s", Type: "t", Kind: changelog.Alarms, Device: 7, Endpoint: "e\x00", Time: time.UnixMilli(1).UTC(), Data: []byte("{}"),
	}}
)

func TestGoldenBytes(t *testing.T) {
	for want, got := range map[string][]byte{
		"01ac0202000000000000000500060e":                           goldenTally.append(nil),
		"010402080000000000000007033430300169022f7301740265007b7d": goldenLetter.append(nil),
		"6100000000000000000900000000000000050006":                 letterKey(feed.Reader{Tenant: "a", ID: 9}, goldenTally.gapAfter),
	} {
		if hex.EncodeToString(got) != want {
			t.Errorf("got %x, want %s", got, want)
		}
	}
	if got, err := parseTally(goldenTally.append(nil)); got != goldenTally || err != nil {
		t.Errorf("%+v, %v", got, err)
	}
	value, to := goldenLetter.append(nil), new(target.Config)
	if got, err := parseLetter(value); err != nil || !reflect.DeepEqual(got.present(to), goldenLetter.present(to)) {
		t.Errorf("%+v, %v", got, err)
	}
	for n := range len(value) - len("{}") {
		if _, err := parseLetter(value[:n]); err == nil {
			t.Errorf("a dead letter of %d bytes is read", n)
		}
	}
}

func TestGoldenJSON(t *testing.T) {
	at := time.Unix(1, 0).UTC()
	for want, v := range map[string]any{
		`{"id":"18446744073709551615","created":"1970-01-01T00:00:01Z","kinds":8,"formerKinds":1,"filter":"f","target":{"type":"webhook","url":"u"},` +
			`"sealed":"AQ==","secrets":["secret"],"rateLimit":5,"paused":"p","rewoundTo":"1970-01-01T00:00:01Z"}`: record{
			1<<64 - 1, at, changelog.Alarms, changelog.Values, "f", target.Config{Type: "webhook", URL: "u"}, []byte{1}, []string{"secret"}, 5, "p", at,
		},
		`{"shard":1,"revision":"2"}`: syncArgs{inShard{1}, 2},
		`{"shard":1,"reader":"2"}`:   readerArgs{inShard{1}, 2},
		`{"lag":1,"delivered":2,"deadLetters":3,"gaps":4,"failing":true,"lastError":{"time":"1970-01-01T00:00:01Z","message":"m"},"earlierLag":0}`: shardStatus{
			1, 2, 3, 4, true, &Problem{at, "m"}, new(0.0),
		},
	} {
		if got, err := json.Marshal(v); string(got) != want {
			t.Errorf("got %s, want %s: %v", got, want, err)
		}
	}
}

func FuzzRecords(f *testing.F) {
	f.Add(goldenTally.append(nil))
	f.Add(goldenLetter.append(nil))
	f.Fuzz(func(t *testing.T, value []byte) {
		if first, err := parseTally(value); err == nil {
			if again, err := parseTally(first.append(nil)); again != first || err != nil {
				t.Errorf("%+v became %+v: %v", first, again, err)
			}
		}
		if first, err := parseLetter(value); err == nil {
			if again, err := parseLetter(first.append(nil)); !reflect.DeepEqual(again, first) {
				t.Errorf("%+v became %+v: %v", first, again, err)
			}
		}
	})
}

// Senders whose targets hang take what they can, one after the other.
func TestBudgetBoundsTheNodeAndStarvesNobody(t *testing.T) {
	var b budget
	const senders = 1000
	for i := range senders {
		b.senders.Add(1)
		own := int64(0)
		for size := b.batchBytes(); b.admits(own, size); own += size {
			b.bytes.Add(size)
		}
		if own == 0 {
			t.Fatalf("sender %d may send nothing", i)
		}
	}
	if b.bytes.Load() > maxInFlightBytes+senders*maxBatchBytes || b.batchBytes() != maxInFlightBytes/senders {
		t.Errorf("%d bytes are in flight, in batches of %d", b.bytes.Load(), b.batchBytes())
	}
}
