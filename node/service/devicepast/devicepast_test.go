package devicepast

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/diary"
	"dormouse/node/api/access"
)

var monday = time.Date(2027, 1, 4, 0, 0, 0, 0, time.UTC)

func hour(n int) time.Time { return monday.Add(time.Duration(n) * time.Hour) }

func TestAFloodOfRejectionsCausesFewWrites(t *testing.T) {
	r := NewRejections(4)
	writes, stored := 0, uint64(0)
	for second := range 3600 + int(maxPause/time.Second) {
		now := monday.Add(time.Duration(second) * time.Second)
		for n := 0; n < 10 && second < 3600; n++ {
			r.Count(now, "", 7, "wrong_key")
		}
		for _, args := range r.takeDue(now) {
			writes++
			stored += args.Devices[0].Tallies[0].Count
		}
		if writes == 0 {
			t.Fatal("the first rejection is not stored at once")
		}
	}
	if writes > 25 || stored != 36000 {
		t.Errorf("%d writes have stored %d rejections", writes, stored)
	}
	if r.takeDue(hour(3)); len(r.devices) != 0 {
		t.Error("the device stays in memory")
	}
}

func TestRejectionsOfTooManyDevicesLeaveAGap(t *testing.T) {
	r := NewRejections(1)
	for id := range ids.Endpoint(maxRejected + 1) {
		r.Count(monday, "", id, "plain_coap")
	}
	args := r.takeDue(monday)[0]
	if len(args.Devices) != maxPerRound || args.Uncounted == nil || len(r.devices) != maxRejected {
		t.Fatalf("a round has %d devices and the gap %v", len(args.Devices), args.Uncounted)
	}
	r.putBack(args)
	if held := r.devices[args.Devices[0].rejectedDevice]; len(held.tallies) != 1 {
		t.Errorf("after a failed write, the counts are %+v", held.tallies)
	}
}

// dailyMeter returns the records of a meter that was heard at 03:00 on the first 12 days, except on the silent ones.
func dailyMeter(silent ...int) *records {
	r := &records{created: monday, shard: diary.Shard{Since: monday}}
	for day := range 12 {
		if !slices.Contains(silent, day) {
			r.contact.LastContact = hour(24*day + 3)
			r.device.AddHeard(r.contact.LastContact)
		}
	}
	return r
}

// outline lists the kinds and hours of a timeline's entries and gaps, without the hours in which the device was heard.
func outline(r *records) (lines []string) {
	b := &builder{Query: Query{From: monday, To: hour(12 * 24)}, now: hour(12 * 24)}
	b.addDiaries(r, nil)
	timeline := b.timeline()
	for _, e := range timeline.Entries {
		if e.Kind != platform.TimelineHeard {
			lines = append(lines, fmt.Sprint(e.Kind, " ", e.Time.Sub(monday).Hours()))
		}
	}
	for _, g := range timeline.Gaps {
		lines = append(lines, fmt.Sprint(g.Reason, " ", g.From.Sub(monday).Hours(), "-", g.To.Sub(monday).Hours()))
	}
	return lines
}

func TestASilenceIsReportedOnlyIfNothingExplainsIt(t *testing.T) {
	for name, c := range map[string]struct {
		happened func(*records)
		want     []string
	}{
		"nothing":     {func(*records) {}, []string{"silence 100"}},
		"a rejection": {func(r *records) { r.device.Tallies.Add(diary.Once(diary.Rejection, hour(123))) }, []string{"rejection 123"}},
		"a suspension": {func(r *records) {
			r.device.Tallies.Add(diary.Once(diary.Suspension, hour(105)))
			r.device.Tallies.Add(diary.Once(diary.Resumption, hour(140)))
		}, []string{"suspension 105", "suspension 140"}},
		"an outage": {func(r *records) {
			addOutages(&r.shard, endpoint.Outages{{Begin: hour(120), End: hour(126)}})
		}, []string{"outage 120"}},
		"a restore": {func(r *records) {
			r.shard.Add(diary.Period{Kind: diary.Restored, Begin: hour(110), End: hour(130)})
			addOutages(&r.shard, endpoint.Outages{{Begin: hour(110), End: hour(131)}})
		}, []string{"outage 130", "restored 110-130"}},
		"a migration just after the device was added": {func(r *records) {
			s := shared{started: monday.Add(36 * time.Second)}
			r.shard = diary.Shard{}
			s.beginDiary(&r.shard, monday.Add(40*time.Second))
		}, []string{"silence 100", "not_recorded 0-0.01"}},
		"the first device of a shard": {func(r *records) {
			r.shard = diary.Shard{}
			new(shared).beginDiary(&r.shard, monday.Add(40*time.Second))
		}, []string{"silence 100"}},
		"an upgrade": {func(r *records) { r.shard.Since = hour(140) }, []string{"not_recorded 0-140"}},
		"a move":     {func(r *records) { r.device.TrimBefore(hour(140)) }, []string{"not_recorded 0-140"}},
	} {
		r := dailyMeter(5)
		c.happened(r)
		if got := outline(r); !slices.Equal(got, c.want) {
			t.Errorf("after %s, the timeline has %q, want %q", name, got, c.want)
		}
	}
}

func TestOutagesKeepTheirTimesWhenTheShardMergesThem(t *testing.T) {
	r := dailyMeter()
	var served endpoint.Served
	var want []string
	for n := range 2 * endpoint.MaxOutages {
		served.Mark(hour(2 * n))
		served.Note(hour(2*n + 1))
		addOutages(&r.shard, served.Outages)
		want = append(want, fmt.Sprint("outage ", 2*n))
	}
	if got := outline(r); !slices.Equal(got, want) {
		t.Errorf("the timeline has %q", got)
	}
}

func TestIsAbout(t *testing.T) {
	for what, want := range map[string]bool{
		platform.ObjectsPath + "/42": true, platform.ObjectsPath + "/421": false,
		platform.DeviceAddress("meter", "suspension"): true, platform.CredentialsPath + "/meter-2": false, "user/meter": false,
	} {
		if got := isAbout(&access.Entry{What: what}, "42", []string{"42", "meter"}); got != want {
			t.Errorf("%s: %t", what, got)
		}
	}
}

func TestASilenceBeginsAtTheEndOfTheLastHeardHour(t *testing.T) {
	r := &records{created: monday, shard: diary.Shard{Since: monday}, contact: endpoint.Contact{LastContact: monday, Lifetime: 20}}
	r.device.AddHeard(monday)
	for after, want := range map[time.Duration]int{8 * time.Minute: 0, time.Hour + 25*time.Second: 0, time.Hour + 26*time.Second: 1} {
		b := &builder{Query: Query{From: monday, To: hour(2)}, now: monday.Add(after)}
		b.addSilences(r)
		if len(b.entries) != want {
			t.Errorf("after %s, the silences are %+v", after, b.entries)
		}
	}
}

func TestRejectionsThatAreNotStoredYetLeaveAGap(t *testing.T) {
	r := NewRejections(1)
	var stored diary.Tallies
	for second := range 3600 {
		now := monday.Add(time.Duration(second) * time.Second)
		if second < 1800 {
			r.Count(now, "", 7, "wrong_key")
		}
		for _, args := range r.takeDue(now) {
			stored.Add(args.Devices[0].Tallies[0])
		}
		b := &builder{Query: Query{From: now.Add(-time.Minute), To: now.Add(time.Second)}, now: now}
		b.addDiaries(&records{device: diary.Device{Tallies: stored}, created: monday}, nil)
		isHeld := len(r.devices[rejectedDevice{ID: 7}].tallies) > 0
		if isHeld && len(b.gaps) != 1 || second > 2400 && len(b.gaps) != 0 {
			t.Fatalf("after %d s, the gaps are %+v", second, b.gaps)
		}
	}
}

func TestACommandNamesItsSender(t *testing.T) {
	inBulk := platform.Fragments{}.With("bulkOperationId", []byte("7"))
	for want, op := range map[string]platform.Operation{
		`An operation succeeded.`:                                       {},
		`The command "read /3" from north/ann succeeded.`:               {Text: "read /3", Creator: "north/ann"},
		`The command "read /3" from schedule 7 of north/ann succeeded.`: {Text: "read /3", Creator: "north/ann", Fragments: inBulk},
	} {
		op.Status = platform.Successful
		if got := operationEntry(&op, func(id int64) string { return fmt.Sprint("schedule ", id) }).Text; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestAChangeNamesTheParentOrChild(t *testing.T) {
	for want, e := range map[string]access.Entry{
		"ann added the device to object 7.":     {Activity: "child.added", What: "/7/childAssets", After: []byte(`{"managedObject":{"id":"42"}}`)},
		"ann added object 8 to the device.":     {Activity: "child.added", What: "/42/childDevices", After: []byte(`{"managedObject":{"id":"8"}}`)},
		"ann removed the device from object 7.": {Activity: "child.removed", What: "/7/childAssets/42"},
	} {
		e.Actor = "ann"
		e.What = platform.ObjectsPath + e.What
		if got := changeEntry(&e, 42, func(id ids.Object) string { return "object " + id.String() }).Text; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
