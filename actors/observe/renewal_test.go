package observe

import (
	"encoding/hex"
	"testing"
	"time"

	"dormouse/codec/wire"
)

var start = time.Unix(1_800_000_000, 0)

func TestThePaceFollowsTheLongestRecentGap(t *testing.T) {
	p, now := unknownPace, start
	for _, step := range []struct {
		gap   time.Duration
		times int
		want  time.Duration
	}{
		{64 * time.Second, 1, 64 * time.Second},
		{time.Millisecond, 1000, 64 * time.Second},
		{day, 1, 128 * time.Second},
		{64 * time.Second, 128, 64 * time.Second},
		{1000 * day, 30, slowestPace.interval()},
	} {
		for range step.times {
			p, now = p.after(now, now.Add(step.gap)), now.Add(step.gap)
		}
		if p.interval() != step.want {
			t.Errorf("after %d gaps of %s, the interval is %s, want %s", step.times, step.gap, p.interval(), step.want)
		}
	}
}

// The device never notifies, and sends a message each hour.
func TestTheAllowanceLimitsRenewals(t *testing.T) {
	for _, tc := range []struct {
		name                 string
		state                RenewalState
		hint                 RenewalHint
		hoursBetweenHints    int
		inFirstDay, in30Days int
	}{
		{"no hint", RenewalState{}, NoHint, 1, 0, 4},
		{"a usual interval", RenewalState{pace: oneSecond}, NoHint, 1, 2, 6},
		{"a handshake before each message", RenewalState{}, HandshakeHint, 1, 2, 6},
		{"long sessions", RenewalState{}, HandshakeHint, 3, 3, 7},
		{"a count from release 0.4.0", RenewalState{renewed: instantOf(start), spent: 20}, HandshakeHint, 1, 0, 4},
		{"outages", RenewalState{}, OutageHint, 12, 2, 60},
	} {
		s, f, inFirstDay, all := tc.state, &RenewalFacts{Confirmed: start, Window: time.Minute}, 0, 0
		for hour := 1; hour <= 30*24; hour++ {
			f.Now = start.Add(time.Duration(hour) * time.Hour)
			if tc.hint != NoHint && hour%tc.hoursBetweenHints == 0 {
				s.NoteHint(tc.hint, f)
			}
			if f.Heard, f.Now = f.Now, f.Now.Add(RenewalGrace); s.Advance(f) {
				s.Confirm()
				f.Confirmed, all = f.Now, all+1
			}
			if hour == 24 {
				inFirstDay = all
			}
		}
		if inFirstDay != tc.inFirstDay || all != tc.in30Days {
			t.Errorf("%s: %d and %d renewals, want %d and %d", tc.name, inFirstDay, all, tc.inFirstDay, tc.in30Days)
		}
	}
}

func TestGoldenLearnedStates(t *testing.T) {
	s := RenewalState{flags: notified | learningFlags, pace: slowestPace}
	if got := hex.EncodeToString(s.AppendLearned(nil)); got != "025a70" {
		t.Errorf("the state is stored as %s", got)
	}
	for text, isValid := range map[string]bool{"025a70": true, "025a": false, "025b30": false, "025a31": false, "020030": false} {
		b, _ := hex.DecodeString(text)
		f := wire.NewFields(b)
		if got := ParseLearned(&f); (f.Err() == nil) != isValid || isValid && got != s {
			t.Errorf("%s is read as %+v, %v", text, got, f.Err())
		}
	}
}

func TestGoldenStatesAndCuts(t *testing.T) {
	for want, s := range map[string]RenewalState{
		"00":               {},
		"100a":             {period: 10},
		"ff0a0102ac020304": {period: 10, hintWait: 1, silenceWait: 2, renewed: 300, spent: 3, repetitions: 4, flags: basicFlags},
		"81ffffffff0f1400": {renewed: 1<<32 - 1, spent: 20, flags: renewing},
	} {
		b := s.Append(nil)
		if got := hex.EncodeToString(b); got != want {
			t.Errorf("%+v: %s, want %s", s, got, want)
		}
		for n := range b {
			f := wire.NewFields(b[:n])
			if ParseRenewalState(&f); f.Err() == nil {
				t.Errorf("% x is accepted", b[:n])
			}
		}
	}
}
