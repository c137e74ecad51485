package health

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"dormouse/codec/ids"
)

// modelOf numbers the nodes from 1.
func modelOf(conditions ...Condition) Model {
	var reports []Report
	for i, c := range conditions {
		reports = append(reports, Report{Node: ids.Node(i + 1), Sequence: 1, Condition: c})
	}
	return NewModel(len(reports), reports...)
}

func TestConclusions(t *testing.T) {
	leading, failing := Condition{Leads: true}, Condition{Disk: Disk{Failure: "EIO"}}
	cutFrom := func(to ids.Node, c Channel, leads bool) Condition {
		return Condition{Broken: []Broken{{To: to, Channel: c}}, Leads: leads}
	}
	damaged := func(shard ids.Shard) Condition { return Condition{Damage: []Damage{{Shards: []ids.Shard{shard}}}} }
	for name, c := range map[string]struct {
		model              Model
		fittest, out, down string // the nodes that may lead shard 0, that are out of service, and that count as down
	}{
		"healthy":                    {modelOf(leading, leading, leading), "123", "", ""},
		"one disk fails":             {modelOf(leading, failing, leading), "13", "2", "2"},
		"two disks fail":             {modelOf(leading, failing, failing), "1", "23", ""},
		"all disks fail":             {modelOf(failing, failing, failing), "123", "", ""},
		"a port with a detour":       {modelOf(leading, cutFrom(3, Datagrams, true), leading), "123", "", ""},
		"a link before the handover": {modelOf(leading, cutFrom(3, Raft, true), leading), "1", "23", ""},
		"a link after the handover":  {modelOf(leading, cutFrom(3, Raft, false), Condition{}), "1", "", ""},
		"a link and a slow disk":     {modelOf(Condition{Disk: Disk{IsSlow: true}}, cutFrom(3, Raft, false), Condition{}), "1", "", ""},
		"one node is unreachable":    {modelOf(cutFrom(3, Raft, true), cutFrom(3, Raft, true), Condition{}), "12", "3", ""},
		"a link and a failing disk":  {modelOf(cutFrom(3, Raft, true), failing, leading), "1", "2", "2"},
		"two links":                  {modelOf(cutFrom(2, Raft, true), Condition{}, cutFrom(4, Raft, true), Condition{}), "13", "2", ""},
		"a link to a dead node":      {modelOf(leading, cutFrom(9, Raft, true), leading), "123", "", ""},
		"different shards damaged":   {modelOf(damaged(0), damaged(1), leading), "23", "", ""},
		"the system group damaged":   {modelOf(damaged(ids.System), leading, leading), "23", "1", ""},
	} {
		m := c.model
		which := func(matches func(ids.Node) bool) (nodes string) {
			for id := ids.Node(1); id <= 3; id++ {
				if matches(id) {
					nodes += fmt.Sprint(int(id))
				}
			}
			return nodes
		}
		lowest := min(m.Handicap(1, 0), m.Handicap(2, 0), m.Handicap(3, 0))
		fittest := which(func(id ids.Node) bool { return m.Handicap(id, 0) == lowest })
		out := which(func(id ids.Node) bool { return m.OutOfService(id) != "" })
		if down := which(m.CountsAsDown); fittest != c.fittest || out != c.out || down != c.down {
			t.Errorf("%s: %q may lead, %q are out of service, and %q count as down", name, fittest, out, down)
		}
	}
}

func TestAQueuedCopyIsNotStalled(t *testing.T) {
	m := modelOf(Condition{Stalled: []Replica{{0, 2}, {0, 3}}}, Condition{IsCopying: true}, Condition{})
	if len(m.Faults(2)) != 0 || !slices.Equal(m.Faults(3), []string{CatchUpStalled}) {
		t.Errorf("the faults are %v and %v", m.Faults(2), m.Faults(3))
	}
}

func TestSlowIsRelativeAndLasting(t *testing.T) {
	var j DiskJudge
	for i, step := range []struct {
		own, second, third time.Duration // in milliseconds
		seconds            int
		want               bool
	}{
		{50, 1, 1, 60, false}, {300, 200, 200, 60, false}, {300, 1, 300, 60, false}, {300, 0, 0, 60, false},
		{300, 1, 1, 7, false}, {300, 1, 1, 1, true}, {1, 1, 1, 23, true}, {1, 1, 1, 2, false},
	} {
		own := Report{Node: 1, Latency: step.own * time.Millisecond}
		m := NewModel(3, own, Report{Node: 2, Latency: step.second * time.Millisecond}, Report{Node: 3, Latency: step.third * time.Millisecond})
		for range step.seconds {
			own.Disk = j.Judge(own, m, time.Second)
		}
		if own.Disk.IsSlow != step.want {
			t.Errorf("after step %d, slow is %v", i, own.Disk.IsSlow)
		}
	}
}

func TestASharedHangIsNobodysFault(t *testing.T) {
	var j DiskJudge
	hangs := Condition{Disk: Disk{Hangs: true}}
	all, alone := modelOf(hangs, hangs, hangs), modelOf(hangs, Condition{}, Condition{})
	for i, m := range []Model{all, alone, alone, alone} {
		if got := j.Judge(m.Reports[1], m, time.Second).HasFailed(); got != (i == 3) {
			t.Errorf("after %d s, failed is %v", i, got)
		}
	}
}

// 50,000 probes are more than a day of one channel.
func TestPacketLoss(t *testing.T) {
	for _, c := range []struct {
		percent, probes int
		want            bool
	}{{5, 50000, false}, {10, 50000, false}, {60, 30, true}, {100, 5, true}} {
		r := rand.New(rand.NewPCG(1, 1))
		var probe DatagramProbe
		var state ChannelState
		var counted uint64
		wasBroken := false
		for range c.probes {
			for range probe.Next(counted, &state) {
				if r.IntN(100) >= c.percent {
					counted++
				}
			}
			wasBroken = wasBroken || state.IsBroken()
		}
		if wasBroken != c.want {
			t.Errorf("with %d %% loss, broken is %v", c.percent, wasBroken)
		}
	}
}

func TestTheUnreachableNodeIsBlamed(t *testing.T) {
	blocked := Condition{Broken: []Broken{{To: 3, Channel: Datagrams}}}
	for want, m := range map[string]Model{"0 0 1": modelOf(blocked, blocked, Condition{}), "1 0 1": modelOf(blocked, Condition{}, Condition{})} {
		if got := fmt.Sprint(len(m.Faults(1)), len(m.Faults(2)), len(m.Faults(3))); got != want {
			t.Errorf("the nodes have %s faults, want %s", got, want)
		}
	}
}

func TestOneBurstOfRetransmissionsBreaksNoChannel(t *testing.T) {
	var meter LossMeter
	var state ChannelState
	for probe := range uint32(20) {
		state.Observe(!meter.IsLossy(100+3*probe, 60))
		if state.IsAvoided() {
			t.Fatalf("the channel is avoided after %d probes", probe+1)
		}
	}
}

func TestRetransmissions(t *testing.T) {
	for _, c := range []struct {
		percent, probes int
		want            bool
	}{{5, 50000, false}, {10, 50000, false}, {50, 15, true}} {
		r := rand.New(rand.NewPCG(1, 1))
		var meter LossMeter
		var state ChannelState
		var sent, repeated uint32
		wasBroken := false
		for range c.probes {
			for range 5 {
				sent++
				if r.IntN(100) < c.percent {
					repeated++
				}
			}
			state.Observe(!meter.IsLossy(sent, repeated))
			wasBroken = wasBroken || state.IsBroken()
		}
		if wasBroken != c.want {
			t.Errorf("with %d %% loss, broken is %v", c.percent, wasBroken)
		}
	}
}

func TestAHangAmongCrawlingDisksIsNoFailure(t *testing.T) {
	own := Report{Node: 1, Condition: Condition{Disk: Disk{Hangs: true}}}
	for latency, want := range map[time.Duration]bool{time.Millisecond: true, 2500 * time.Millisecond: false} {
		m := NewModel(3, own, Report{Node: 2, Latency: latency}, Report{Node: 3, Latency: latency})
		if got := new(DiskJudge).Judge(own, m, time.Second).HasFailed(); got != want {
			t.Errorf("beside disks with a latency of %v, the disk has failed: %v", latency, got)
		}
	}
}
