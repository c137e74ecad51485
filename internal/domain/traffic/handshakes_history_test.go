package traffic

import (
	"encoding/hex"
	"errors"
	"strings"
	"testing"
	"time"
)

const awakeTime = 93 * time.Second

// play runs a device that acts once per interval and returns its records. Each letter of the script is a full handshake
// (F), a resumed handshake (R) or no handshake (-), followed by a message. A space is an interval of silence.
func play(script string, interval time.Duration) (h HandshakeHistory, a Activity) {
	now := time.UnixMilli(1_800_000_000_000)
	for _, step := range script {
		if step == 'F' || step == 'R' {
			h.Add(CompletedHandshake{At: now, IsResumed: step == 'R'}, a, awakeTime)
		}
		if step != ' ' {
			heard := now.Add(time.Second)
			a.Beats.Heard(a.LastContact, heard, awakeTime, 0)
			a.LastContact = heard
		}
		now = now.Add(interval)
	}
	return h, a
}

func TestCount(t *testing.T) {
	times := strings.Repeat
	for _, c := range []struct {
		name, script string
		interval     time.Duration
		want         HandshakeCounts
		isMostlyFull bool
	}{
		{"no handshake", "----", time.Hour, HandshakeCounts{}, false},
		{"too little evidence", "FFFFF", time.Hour, HandshakeCounts{5, 5, 5, 0}, false},
		{"enough evidence", "FFFFFF", time.Hour, HandshakeCounts{6, 6, 6, 0}, true},
		{"resumes", "FF" + times("R", 6), time.Hour, HandshakeCounts{8, 2, 2, 6}, false},
		{"keeps its session", "F" + times("-", 9), time.Hour, HandshakeCounts{10, 1, 1, 0}, false},
		{"pattern not known yet", "F-", time.Hour, HandshakeCounts{2, 1, 1, 0}, false},
		{"exactly half", times("F-", 20), time.Hour, HandshakeCounts{16, 8, 8, 0}, false},
		{"two of three", times("-FF", 20), time.Hour, HandshakeCounts{16, 11, 11, 0}, true},
		{"is improving", times("F", 30) + times("-", 7), time.Hour, HandshakeCounts{16, 9, 9, 0}, true},
		{"has improved", times("F", 30) + times("-", 8), time.Hour, HandshakeCounts{16, 8, 8, 0}, false},
		{"improved long ago", times("F", 30) + times("-", 500), time.Hour, HandshakeCounts{WakeUps: 16}, false},
		{"silence is no wake-up", "FFFFF" + times(" ", 50) + "F", time.Hour, HandshakeCounts{6, 6, 6, 0}, true},
		{"a burst is one wake-up", times("F", 20), time.Second, HandshakeCounts{1, 1, 15, 0}, false},
		{"never pauses", times("F", 12), time.Minute, HandshakeCounts{6, 6, 12, 0}, true},
		{"never pauses and has improved", times("F", 40) + times("-", 300), time.Minute, HandshakeCounts{16, 6, 12, 0}, false},
	} {
		h, a := play(c.script, c.interval)
		if got := h.Count(a); got != c.want || got.IsMostlyFull() != c.isMostlyFull {
			t.Errorf("%s: %+v, mostly full: %t; want %+v", c.name, got, got.IsMostlyFull(), c.want)
		}
	}
}

const goldenRecord = "0101" + "80daa8c6b134" + "d00f" + "03" + "110010"

func TestRecord(t *testing.T) {
	h, a := play("F-R", time.Hour)
	h.Add(CompletedHandshake{At: a.LastContact, HasConnectionID: true}, a, 0)
	record := h.Append(nil)
	if got := hex.EncodeToString(record); got != goldenRecord {
		t.Errorf("encoded as %s, want %s", got, goldenRecord)
	}
	if parsed, err := ParseHandshakeHistory(record); err != nil || parsed != h || !parsed.HasConnectionID() {
		t.Errorf("parsed as %+v, %v", parsed, err)
	}
	malformed := [][]byte{append(h.Append(nil), 0), {2, 0, 1, 0, 1, 0x10}, {1, 4, 1, 0, 1, 0x10}, {1, 0, 1, 0, 0},
		{1, 2, 1, 0, 1, 0x10}, append([]byte{1, 0, 1, 0, MaxWakeUps + 1}, make([]byte, MaxWakeUps+1)...)}
	for n := range record {
		malformed = append(malformed, record[:n])
	}
	for _, b := range malformed {
		if parsed, err := ParseHandshakeHistory(b); !errors.Is(err, ErrRecord) || parsed != (HandshakeHistory{}) {
			t.Errorf("%x: %+v, %v", b, parsed, err)
		}
	}
}

func TestTheNewestProofIsStored(t *testing.T) {
	var h HandshakeHistory
	for _, proof := range []string{"old", "new"} {
		h.Add(CompletedHandshake{At: time.UnixMilli(1), Proof: []byte(proof)}, Activity{}, 0)
	}
	record := h.Append(nil)
	if got, want := hex.EncodeToString(record), "010201000120036e6577"; got != want {
		t.Errorf("encoded as %s, want %s", got, want)
	}
	if parsed, err := ParseHandshakeHistory(record); err != nil || string(parsed.Proof()) != "new" || parsed.HasConnectionID() {
		t.Errorf("parsed as %+v, %v", parsed, err)
	}
	if _, err := ParseHandshakeHistory(record[:len(record)-1]); !errors.Is(err, ErrRecord) {
		t.Errorf("a truncated proof gives %v", err)
	}
}

func TestAProofIsStoredWithoutHandshakes(t *testing.T) {
	var h HandshakeHistory
	if !h.SetProof([]byte("old")) || h.SetProof([]byte("old")) {
		t.Error("SetProof must report a change only the first time")
	}
	record := h.Append(nil)
	if got, want := hex.EncodeToString(record), "0102000000036f6c64"; got != want {
		t.Errorf("encoded as %s, want %s", got, want)
	}
	parsed, err := ParseHandshakeHistory(record)
	if err != nil || parsed != h || parsed.HasHandshakes() || !parsed.NewestBegun().IsZero() {
		t.Errorf("parsed as %+v, %v", parsed, err)
	}
	if got := parsed.Count(Activity{LastContact: time.Unix(2e9, 0)}); got != (HandshakeCounts{}) {
		t.Errorf("counts %+v, want none", got)
	}
}

func FuzzParse(f *testing.F) {
	golden, _ := hex.DecodeString(goldenRecord)
	f.Add(golden)
	f.Fuzz(func(t *testing.T, record []byte) {
		h, err := ParseHandshakeHistory(record)
		if err != nil {
			return
		}
		if again, err := ParseHandshakeHistory(h.Append(nil)); err != nil || again != h {
			t.Errorf("%+v became %+v, %v", h, again, err)
		}
		if c := h.Count(Activity{LastContact: time.Unix(2e9, 0)}); c.WakeUps > MaxWakeUps {
			t.Errorf("counts %+v", c)
		}
	})
}
