package rollout

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
	"time"

	"dormouse/actors/campaign"
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/internal/domain/search"
	"dormouse/internal/testkit/seedtest"
)

// withMisses answers the plan's searches by a device's traits.
func withMisses(t *testing.T, p *Plan, exclusions []string, f Facts) *Facts {
	t.Helper()
	for _, s := range (&Course{Plan: *p, Exclusions: exclusions}).Searches(format.Ninth) {
		f.Misses = append(f.Misses, s.FirstMiss(&search.Device{Hardware: f.Hardware, Firmware: f.Firmware, Cell: f.Cell}, nil, time.Time{}))
	}
	return &f
}

func TestDismissal(t *testing.T) {
	p, exclusions := parsedWith(t, `"requires":"hw:A,C fw:>=1"`), []string{"cell:9", "hw:C"}
	for _, c := range []struct {
		device Facts
		cause  campaign.Cause
		reason string
	}{
		{Facts{LwM2M: true, Traits: Traits{Hardware: "A", Firmware: "1"}}, "", ""},
		{Facts{LwM2M: true, Traits: Traits{Hardware: "A"}}, campaign.Unfit, "The device does not meet the requirement that its firmware is at least 1."},
		{Facts{LwM2M: true, Traits: Traits{Hardware: "B"}}, campaign.Unfit, "The device does not meet the requirement that its hardware is A or C."},
		{Facts{LwM2M: true, Traits: Traits{Hardware: "C"}}, campaign.Excluded, "The device was excluded by the filter hw:C."},
		{Facts{LwM2M: true}, campaign.Unfit, "The device does not meet the requirement that its hardware is A or C."},
		{Facts{LwM2M: true, Unread: true}, "", ""},
		{Facts{}, campaign.Unfit, "The device is not an LwM2M device."},
		{Facts{LwM2M: true, EndDevice: true}, campaign.Unfit, "The device is an end device behind a gateway. End devices support bulk operations, but not campaigns."},
		{Facts{LwM2M: true, NoFirmware: true}, campaign.Unfit, "The device cannot receive firmware updates: it has no Firmware Update object (5), or firmware updates are disabled for it."},
	} {
		var want *campaign.Dismissal
		if c.cause != "" {
			want = &campaign.Dismissal{State: campaign.Skipped, Cause: c.cause, Reason: c.reason}
		}
		if got := p.Dismissal(withMisses(t, &p, exclusions, c.device), exclusions); !reflect.DeepEqual(got, want) {
			t.Errorf("%+v: %+v", c.device, got)
		}
	}
	p = parsedWith(t, commandMember("read /3"))
	if got := p.Dismissal(&Facts{LwM2M: true, NoFirmware: true}, nil); got != nil {
		t.Errorf("a command needs no object 5: %+v", got)
	}
}

func TestWaveOf(t *testing.T) {
	p := parsedWith(t, `"waves":[{"filter":"hw:A"},{"percent":10},{"percent":50}]`)
	var sizes [5]int
	inBoth := 0
	for id := range ids.Object(10_000) {
		f := withMisses(t, &p, nil, Facts{ID: id, Traits: Traits{Hardware: "B"}})
		sizes[p.WaveOf(1, f)]++
		if p.WaveOf(1, f) == 2 && p.WaveOf(2, f) == 2 {
			inBoth++
		}
	}
	for wave, want := range []int{0, 0, 1000, 4000, 5000} {
		if got := sizes[wave]; got < want*9/10 || got > want*11/10 {
			t.Errorf("wave %d has %d devices, want about %d", wave, got, want)
		}
	}
	if inBoth > 200 {
		t.Errorf("%d devices are early in two campaigns, want about 100", inBoth)
	}
	if got := p.WaveOf(1, withMisses(t, &p, nil, Facts{Traits: Traits{Hardware: "A"}})); got != 1 {
		t.Errorf("a device that meets the first filter is in wave %d", got)
	}
}

func TestCanarySize(t *testing.T) {
	for fit, want := range map[int64]int{0: 0, 2: 2, 10: 3, 1000: 10, 1001: 11, 1_000_000: 50} {
		if got := (Canary{}).Size(fit); got != want {
			t.Errorf("of %d: %d, want %d", fit, got, want)
		}
	}
	if none, few := (Canary{Devices: new(0)}).Size(9), (Canary{Devices: new(80)}).Size(9); none != 0 || few != 9 {
		t.Errorf("%d and %d", none, few)
	}
}

func pickedIDs(devices []Facts, n int) (picked []ids.Object) {
	var p Picker
	for _, f := range devices {
		p.Add(f)
	}
	for _, f := range p.Candidates(n) {
		picked = append(picked, f.ID)
	}
	return picked
}

func TestPickerMixesModelsAndPrefersThoseDueSoon(t *testing.T) {
	a, b := Traits{Hardware: "A"}, Traits{Hardware: "A", Revision: "2"}
	devices := []Facts{
		{ID: 1, Traits: Traits{Hardware: "C"}, Absent: true}, {ID: 2, Traits: a, Next: time.Unix(20, 0)}, {ID: 3, Traits: a, Next: time.Unix(10, 0)},
		{ID: 4, Traits: a}, {ID: 5, Traits: b, Next: time.Unix(99, 0)}, {ID: 4, Traits: a},
	}
	if got := pickedIDs(devices, 9); !slices.Equal(got, []ids.Object{4, 5, 3, 2, 1}) {
		t.Errorf("got %v", got)
	}
}

func TestPickerIgnoresOrderAndChunks(t *testing.T) {
	seed := seedtest.Next(t)
	random := rand.New(rand.NewPCG(seed, 0))
	devices := make([]Facts, 5*MaxCanary)
	for i := range devices {
		model := fmt.Sprint(random.IntN(1 + random.IntN(100)))
		devices[i] = Facts{ID: ids.Object(i), Traits: Traits{Hardware: model}, Next: time.Unix(random.Int64N(999), 0), Absent: random.IntN(9) == 0}
	}
	want := pickedIDs((&Picker{best: slices.Clone(devices)}).Candidates(MaxCanary), MaxCanary) // of a picker that has dropped none
	random.Shuffle(len(devices), reflect.Swapper(devices))
	if got := pickedIDs(devices, MaxCanary); !slices.Equal(got, want) {
		t.Errorf("seed %d: another order gives another canary", seed)
	}
	var candidates []Facts
	for chunk := range slices.Chunk(devices, 700) {
		candidates = append(candidates, (&Picker{best: chunk}).Candidates(50)...)
	}
	if got := pickedIDs(candidates, 50); !slices.Equal(got, want[:50]) {
		t.Errorf("seed %d: chunks give %v, want %v", seed, got, want[:50])
	}
}

func TestSharedTrait(t *testing.T) {
	times := func(n int, hardware, revision, cell string) []Traits {
		return slices.Repeat([]Traits{{Hardware: hardware, Revision: revision, Cell: cell, Firmware: "1"}}, n)
	}
	for name, c := range map[string]struct {
		bad, others []Traits
		want        string
	}{
		"three of a canary":         {times(3, "C", "", ""), times(7, "A", "", ""), "3 of 3 hw:C"},
		"some of it were not tried": {times(3, "C", "", ""), append(times(2, "C", "", ""), times(5, "A", "", "")...), "3 of 3 hw:C"},
		"hardware before a cell":    {times(3, "C 2", "", "9"), append(times(1, "C 2", "", "1"), times(6, "A", "", "1")...), `3 of 3 hw:"C 2"`},
		"a dead cell":               {append(times(6, "C", "", "9"), times(4, "A", "", "9")...), times(9, "A", "", "1"), "10 of 10 cell:9"},
		"a revision":                {times(3, "M", "C", ""), times(7, "M", "B", ""), "3 of 3 hw:M hwrev:C"},
		"the others have it too":    {times(3, "C", "", ""), append(times(4, "C", "", ""), times(3, "A", "", "")...), ""},
		"half of the bad":           {append(times(2, "C", "", ""), times(2, "A", "", "")...), times(7, "A", "", ""), ""},
		"not known":                 {times(3, "", "", ""), times(7, "A", "", ""), ""},
		"one device":                {times(1, "C", "", ""), times(7, "A", "", ""), ""},
		"no others":                 {times(3, "C", "", ""), nil, ""},
		"no bad ones":               {nil, times(7, "A", "", ""), ""},
	} {
		got := ""
		if s := SharedTrait(c.bad, c.others); s != nil {
			got = fmt.Sprintf("%d of %d %s", s.Count, s.Of, s.Filter)
		}
		if got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}
