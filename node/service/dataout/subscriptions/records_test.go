package subscriptions

import (
	"encoding/hex"
	"encoding/json"
	"reflect"
	"regexp"
	"testing"
	"time"

	"dormouse/actors/changelog"
	"dormouse/codec/ids"
	"dormouse/internal/domain/search"
	"dormouse/node/core/owner"
	"dormouse/node/service/dataout/feed"
	"dormouse/node/service/dataout/target"
)

var (
	goldenTally  = tally{300, time.UnixMilli(7)}
	goldenLosses = losses{2, 3, span{4, 5, "r"}, span{0, 6, "s"}}
	goldenLetter = &letter{time.UnixMilli(2).UTC(), "400", feed.Message{
		ID: "i", Source: "/s", Type: "t", Kind: changelog.Alarms, Device: 7, Endpoint: "e\x00", Time: time.UnixMilli(1).UTC(), Data: []byte("{}"),
	}}
)

func TestGoldenBytes(t *testing.T) {
	for want, got := range map[string][]byte{
		"0102030405017200060173": goldenLosses.append(nil),
		"6100000000000000000900": lossesKey(feed.Reader{Tenant: "a", ID: 9}),
		"01ac020e":               goldenTally.append(nil),
		"010402080000000000000007033430300169022f7301740265007b7d": goldenLetter.append(nil),
		"6100000000000000000900000000000000050006":                 letterKey(feed.Reader{Tenant: "a", ID: 9}, changelog.Cursor{Number: 5, Place: 6}),
	} {
		if hex.EncodeToString(got) != want {
			t.Errorf("got %x, want %s", got, want)
		}
	}
	if got, err := parseTally(goldenTally.append(nil)); got != goldenTally || err != nil {
		t.Errorf("%+v, %v", got, err)
	}
	if got, err := parseLosses(goldenLosses.append(nil)); got != goldenLosses || err != nil {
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
			`"sealed":"AQ==","secrets":["secret"],"rateLimit":5,"paused":"p","rewoundTo":"1970-01-01T00:00:01Z","commandSession":6}`: record{
			1<<64 - 1, at, changelog.Alarms, changelog.Values, "f", target.Config{Type: "webhook", URL: "u"}, []byte{1}, []string{"secret"}, 5, "p", "", at, 6,
			feed.Choice{}, nil, nil, nil,
		},
		`{"id":"0","created":"1970-01-01T00:00:01Z","kinds":0,"target":{"type":"webhook","url":"u"},"selection":"group:a","includeUnknown":true,"attributes":["b"],` +
			`"selections":[{"text":"group:a"}],"removedGroups":{"a":[{"id":"1","created":2,"name":"a"}]}}`: record{
			Created: at, Target: target.Config{Type: "webhook", URL: "u"}, Selection: "group:a", IncludeUnknown: true, Attributes: []string{"b"},
			Selections: search.Selections{{Text: "group:a"}}, RemovedGroups: search.BoundGroups{"a": {{ID: 1, Created: 2, Name: "a"}}},
		},
		`{"shard":1,"revision":"2"}`: syncArgs{owner.In(1), 2},
		`{"shard":1,"reader":"2"}`:   readerArgs{owner.In(1), 2},
		`{"shard":1,"reader":"2","generation":3,"gap":{"from":"4","to":"5","reason":"r"}}`: gapArgs{readerArgs{owner.In(1), 2}, 3, goldenLosses.last},
		`{"lag":1,"delivered":2,"deadLetters":3,"gaps":4,"failing":true,"dropped":true,"warning":"w","lastError":{"time":"1970-01-01T00:00:01Z","message":"m"},"earlierLag":0}`: shardStatus{
			1, 2, 3, 4, true, true, "w", &Problem{Time: at, Message: "m"}, new(0.0),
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
	f.Add(goldenLosses.append(nil))
	f.Fuzz(func(t *testing.T, value []byte) {
		if first, err := parseLosses(value); err == nil {
			if again, err := parseLosses(first.append(nil)); again != first || err != nil {
				t.Errorf("%+v became %+v: %v", first, again, err)
			}
		}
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

// A slow target still gets as many devices at a time as it has connections.
func TestSlowBatchKeepsItsWidth(t *testing.T) {
	for devices, want := range map[string]int{"aaaa": 2, "abcab": 3, "abcdefghijk": 8, "a": 1} {
		s, l := schedule{width: target.Config{Type: "webhook"}.Width()}, newLane(0, checkpoint{}, nil)
		l.pace = 2
		var messages []feed.Message
		for _, device := range devices {
			messages = append(messages, feed.Message{Device: ids.Object(device)})
		}
		a := s.beginIn(time.Now(), l)
		if s.load(a, messages, changelog.Cursor{}, false); len(a.messages) != want {
			t.Errorf("%s: a batch of %d, want %d", devices, len(a.messages), want)
		}
	}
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

func TestSessionRecordAndWarning(t *testing.T) {
	lost := brokerSession{6, time.Hour, time.UnixMilli(1)}
	got, err := parseSession(lost.append(nil))
	if hex.EncodeToString(lost.append(sessionKey(feed.Reader{Tenant: "a", ID: 9}))) != "610000000000000000090000"+"0106901c02" || err != nil || *got != lost {
		t.Errorf("%x is read as %+v, %v", lost.append(nil), got, err)
	}
	for _, c := range []struct {
		*brokerSession
		want string
	}{
		{nil, `^$`},
		{&brokerSession{expiry: 12 * time.Hour}, `^$`},
		{&brokerSession{}, `^The MQTT broker does not keep sessions`},
		{&lost, `only 3600 s.* At 1970-01-01T00:00:00Z`},
		{&brokerSession{expiry: 12 * time.Hour, lostAt: lost.lostAt.Add(-lostSessionWarning)}, `^$`},
	} {
		if got := c.warning(lost.lostAt); !regexp.MustCompile(c.want).MatchString(got) {
			t.Errorf("%+v: %q", c.brokerSession, got)
		}
	}
}
