package campaignwork

import (
	"bytes"
	"encoding/hex"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"dormouse/actors/campaign"
	"dormouse/actors/desired"
	"dormouse/actors/firmware"
	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/profile"
)

// Whole campaigns run in node/test/updates, with the real endpoint and a simulated device.

var start = time.UnixMilli(1_800_000_000_000)

func joined(kind campaign.Kind) *Part {
	p := NewPart(campaign.Terms{
		Campaign: 7, Kind: kind, Started: start, Watch: time.Hour, SilentAfter: 30 * time.Minute, FailAfter: 24 * time.Hour,
		RetryAfter: []time.Duration{time.Hour},
	})
	p.Attempt(9, PartCommand{Text: "fwupdate a;2;u"})
	return p
}

// take asks for a step at start, and takes it with the permit.
func take(p *Part, s PartStep) campaign.PermitRequest {
	r, _, _ := p.Ask(start, s)
	p.Answered(start, start, r, campaign.Permit{Granted: true, Number: 3, Cell: "c"})
	p.Take(start, s, 0)
	return r
}

func TestWhatAPermitIsGoodFor(t *testing.T) {
	p := joined(campaign.Firmware)
	if r := take(p, Begin); r != (campaign.PermitRequest{Campaign: 7, Start: true, Slot: true}) {
		t.Errorf("it begins with %+v", r)
	}
	if !p.Allows(start.Add(time.Minute), Transfer) || p.Allows(start, Install) || p.Allows(start, Begin) {
		t.Error("that permit is good for one start, and its slot for the transfer")
	}
	if r := take(p, Install); r != (campaign.PermitRequest{Campaign: 7, Install: true, Place: true}) {
		t.Errorf("it installs with %+v", r)
	}
	for after, want := range map[time.Duration]bool{-1: false, 0: true, campaign.PermitLifetime - 1: true, campaign.PermitLifetime: false} {
		if p.Allows(start.Add(after), Install) != want {
			t.Errorf("a retransmission after %v: want %t", after, want)
		}
	}
	if p.Dismiss(Taken); p.Allows(start, Install) {
		t.Error("it is told again after a dismissal")
	}
}

func TestOnlyTheLastQuestionIsAnswered(t *testing.T) {
	p, later := joined(campaign.Command), start.Add(campaign.PermitLifetime)
	r, _, _ := p.Ask(start, Install)
	if _, due, again := p.Ask(start.Add(time.Second), Install); due || !again.Equal(later) {
		t.Errorf("a second question: due %t, again at %v", due, again)
	}
	p.Ask(later, Install)
	permit := campaign.Permit{Granted: true}
	if p.Answered(later, start, r, permit) || !p.Answered(later, later, r, permit) || p.Answered(later, later, r, permit) {
		t.Error("want the answer to the last question to count, once")
	}
}

func TestSlot(t *testing.T) {
	minute := start.Add(time.Minute)
	for name, c := range map[string]struct {
		after   time.Duration
		listens bool
		job     firmware.Summary
		holds   bool
	}{
		"push":               {slotPatience - 1, true, firmware.Summary{}, true},
		"push stands":        {slotPatience, true, firmware.Summary{}, false},
		"push moves":         {slotPatience, true, firmware.Summary{Progressed: minute}, true},
		"push of a sleeper":  {time.Minute, false, firmware.Summary{Progressed: minute}, false},
		"pull of a sleeper":  {time.Minute, false, firmware.Summary{Progressed: minute, Pulls: true}, true},
		"pull stands":        {time.Hour, true, firmware.Summary{Progressed: minute, Pulls: true}, false},
		"package has landed": {time.Minute, true, firmware.Summary{Progressed: minute, Pulls: true, Delivered: true}, false},
	} {
		p := joined(campaign.Firmware)
		take(p, Begin)
		p.Advance(start.Add(c.after), &PartDevice{Listens: c.listens, Job: &c.job})
		if p.Progress.Has(campaign.Transferring) != c.holds || (p.Progress.Cell == "c") != c.holds {
			t.Errorf("%s: %+v", name, p.Progress)
		}
	}
}

func TestSilence(t *testing.T) {
	missed := start.Add(2 * time.Hour)
	for name, c := range map[string]struct {
		watched bool
		device  PartDevice
		outage  time.Duration
		silent  time.Duration // 0: never
	}{
		"unheard":            {false, PartDevice{}, 0, 30 * time.Minute},
		"unheard, an outage": {false, PartDevice{}, time.Hour, 90 * time.Minute},
		"watched, late":      {true, PartDevice{MissedAt: missed}, 0, 2 * time.Hour},
		"watched, online":    {true, PartDevice{MissedAt: missed, AlwaysOn: true}, 0, 90 * time.Minute},
		"watched, no rhythm": {true, PartDevice{}, 0, 0},
	} {
		p, d := joined(campaign.Command), &c.device
		d.Defer = func(_, deadline time.Time) time.Time { return deadline.Add(c.outage) }
		if take(p, Install); c.watched {
			p.Succeed(start)
		}
		var silent time.Duration
		for now := start; !now.IsZero(); now = p.Wake(now, d) {
			if p.Advance(now, d); p.Progress.State == campaign.Silent && silent == 0 {
				silent = now.Sub(start)
			}
		}
		if silent != c.silent || (p.Progress.State == campaign.Failed) != (c.silent > 0) || p.Progress.Final() {
			t.Errorf("%s: silent after %v, and at last %+v", name, silent, p.Progress)
		}
	}
}

func TestALongReasonIsCut(t *testing.T) {
	p := joined(campaign.Command)
	p.Fail(campaign.CommandFailed, strings.Repeat("ä", campaign.MaxReason))
	if r := p.Progress.Reason; len(r) > campaign.MaxReason || !utf8.ValidString(r) || !strings.HasSuffix(r, "ä…") {
		t.Errorf("the reason is %q", r)
	}
}

// storedParts have a value in most fields.
func storedParts() []*Part {
	dismissed, watched := joined(campaign.Firmware), joined(campaign.Firmware)
	take(dismissed, Install)
	dismissed.Dismiss(campaign.Dismissal{State: campaign.Cancelled, Cause: campaign.Stopped, Reason: "r"})
	dismissed.Report(start)
	reading := joined(campaign.Profile)
	reading.Terms.Revision, reading.Terms.Keep, reading.Terms.ReportOnly = 2, true, true
	values := []profile.Setting{{Path: lwm2m.NewPath(1, 0, 2), Value: lwm2m.Integer(60)}}
	reading.Rollout, _ = desired.NewRollout(start, &desired.Revision{Profile: "p", Number: 2, Values: values}, true, nil)
	watched.FollowJob(start, &firmware.Summary{Stage: firmware.Probation, NewVersion: "1"}, lwm2m.NewPath(3, 0, 3))
	watched.Report(start)
	checked := joined(campaign.Profile)
	checked.Rollout = reading.Rollout
	checked.EndRollout(start, desired.Changed, "")
	checked.ProfileReadSent()
	return []*Part{dismissed, watched, reading, checked}
}

const goldenParts = "010100010b090380c0e285e368000000018200070180c0e285e36801000780c0e285e36880a0f1c2b1348080bc8ac9d213000000000080c0" +
	"e285e3680080c0e285e36880c0e285e36800000080c0e285e368000000086669726d77617265000e667775706461746520613b323b750000" +
	"3b5468652063616d706169676e2077696c6c206e6f742073656e6420746865207265717565737420746f2074686520646576696365206167" +
	"61696e2e01630773746f70706564017200000001040143090080c0e285e368000000030000000180c0e285e36801000780c0e285e36880a0" +
	"f1c2b1348080bc8ac9d213000000000080c0e285e3680080c0e285e36880c0e285e3680000000080fa9989e3680000086669726d77617265" +
	"0000000000000000062f332f302f3301310001000100090000000000006000000180c0e285e36800000780c0e285e36880a0f1c2b1348080" +
	"bc8ac9d213020000000080c0e285e368000000000000000000000770726f66696c652e000101000000017002000080c0e285e3680080c0e2" +
	"85e368000100010080c0e285e3680103000100000002027800000000000000000000000104014b090000000000030000000180c0e285e368" +
	"00000780c0e285e36880a0f1c2b1348080bc8ac9d213000000000080c0e285e3680080c0e285e36880c0e285e3680000000080fa9989e368" +
	"00000770726f66696c651d010800000000000000000000000100010000010300010000000202780000000000000000000000"

func TestRecord(t *testing.T) {
	record := AppendParts(nil, storedParts())
	if got := hex.EncodeToString(record); got != goldenParts {
		t.Errorf("the record is\n%s", got)
	}
	parts, err := ParseParts(record)
	if err != nil || !bytes.Equal(AppendParts(nil, parts), record) || parts[0].Report(start) != 0 {
		t.Errorf("it reads as %+v, %v", parts, err)
	}
	for n := range record {
		if cut, err := ParseParts(record[:n]); err == nil && !bytes.Equal(AppendParts(nil, cut), record[:n]) {
			t.Errorf("%d bytes of it read as %+v", n, cut)
		}
	}
}

func TestRecordWithAChoiceOfAlarms(t *testing.T) {
	parts := storedParts()[:1]
	want := "02" + hex.EncodeToString(AppendParts(nil, parts)[1:]) + "022d61"
	parts[0].Terms.WatchAlarms = "-a"
	record := AppendParts(nil, parts)
	if read, err := ParseParts(record); hex.EncodeToString(record) != want || err != nil || read[0].Terms.WatchAlarms != "-a" {
		t.Errorf("%x reads as %+v, %v", record, read, err)
	}
}

func TestClaim(t *testing.T) {
	c := Claim{start.UnixMilli(), 7}
	record := c.Append(nil)
	if got, err := ParseClaim(record); hex.EncodeToString(record) != "0180c0e285e3680e" || got != c || err != nil {
		t.Errorf("%x reads as %+v, %v", record, got, err)
	}
	if _, err := ParseClaim(record[:len(record)-1]); err == nil {
		t.Error("a claim that is cut off was read")
	}
	if !c.NewerThan(Claim{c.At, 6}) || !c.NewerThan(Claim{c.At - 1, 8}) || c.NewerThan(c) {
		t.Error("want claims ordered by time, and then by campaign")
	}
}

func FuzzParse(f *testing.F) {
	f.Add(AppendParts(nil, storedParts()))
	f.Add(Claim{1, 2}.Append(nil))
	f.Fuzz(func(t *testing.T, b []byte) {
		if c, err := ParseClaim(b); err == nil {
			if again, err := ParseClaim(c.Append(nil)); err != nil || again != c {
				t.Errorf("%+v reads as %+v, %v", c, again, err)
			}
		}
		parts, err := ParseParts(b)
		if err != nil {
			return
		}
		record := AppendParts(nil, parts)
		if again, err := ParseParts(record); err != nil || !bytes.Equal(AppendParts(nil, again), record) {
			t.Errorf("%x does not read back: %v", record, err)
		}
	})
}
