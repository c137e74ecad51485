package updates

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"dormouse/bench/device"
	"dormouse/codec/coap"
	rest "dormouse/node/client"
)

const (
	pauseHolds = 10 * time.Second
	// leastSilence is how long a device says nothing after Execute: it acts after 1 s, and boots for 2 s.
	leastSilence = 3*time.Second + trialInstall
)

// journal is what the devices of a trial have noted. It knows nothing from the server.
type journal struct {
	mu           sync.Mutex
	devices      map[string]notes
	installs     int64
	lastRegister time.Time
}

// notes are those of one device.
type notes struct {
	cell      int
	transfers []time.Time // when each began
	executes  []time.Time // the refused ones too
	told      time.Time   // the first Execute that it accepted
	accepted  int
}

func (j *journal) note(e device.Event) {
	j.mu.Lock()
	defer j.mu.Unlock()
	n := j.devices[e.Endpoint]
	switch {
	case e.Kind == device.Registered:
		n.cell, j.lastRegister = e.Cell, e.Time
	case e.Kind == device.TransferBegan:
		n.transfers = append(n.transfers, e.Time)
	case e.Kind == device.ToldToInstall:
		if n.executes = append(n.executes, e.Time); e.Code != coap.Changed {
			break
		}
		if n.accepted++; n.accepted == 1 {
			n.told = e.Time
			j.installs++
		}
	default:
		return
	}
	if j.devices == nil {
		j.devices = map[string]notes{}
	}
	j.devices[e.Endpoint] = n
}

// settled reports that n devices have registered, and that the last one has had time to fall asleep.
func (j *journal) settled(n int64, quiet time.Duration) bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	return int64(len(j.devices)) == n && time.Since(j.lastRegister) > quiet
}

// told counts the devices that have accepted an Execute.
func (j *journal) told() int64 {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.installs
}

func (j *journal) copy() map[string]notes {
	j.mu.Lock()
	defer j.mu.Unlock()
	return maps.Clone(j.devices)
}

// span is a time in which a device counts against a limit.
type span struct {
	from   time.Time
	length time.Duration
}

// peak returns the largest number of spans at one time, in proportion to the limit of that time.
func peak(spans []span, limit func(time.Time) int64) (most, of int64, at time.Time) {
	type edge struct {
		at   time.Time
		step int64
	}
	var edges []edge
	for _, s := range spans {
		edges = append(edges, edge{s.from, 1}, edge{s.from.Add(s.length), -1})
	}
	slices.SortFunc(edges, func(a, b edge) int { return cmp.Or(a.at.Compare(b.at), cmp.Compare(a.step, b.step)) })
	n, of := int64(0), int64(1)
	for _, e := range edges {
		if n += e.step; n*of > most*limit(e.at) {
			most, of, at = n, limit(e.at), e.at
		}
	}
	return most, of, at
}

func countsOf(c rest.CampaignCounts) [10]int64 {
	return [...]int64{c.Total, c.Planned, c.Asleep, c.Running, c.Silent, c.Succeeded, c.Failed, c.Skipped, c.Cancelled, c.Removed}
}

// checkAnswer checks that the counts of an answer add up, and that no wave has closed or opened again.
func (c *trial) checkAnswer(next *rest.Campaign) {
	c.Helper()
	var ofWaves [10]int64
	for i, w := range next.Progress {
		counts, sum := countsOf(w.Counts), int64(0)
		for state, n := range counts {
			ofWaves[state] += n
			sum += n
		}
		if sum != 2*w.Counts.Total || slices.Min(counts[:]) < 0 || w.Counts.Watched > w.Counts.Succeeded {
			c.Errorf("wave %d does not add up: %+v", i, w.Counts)
		}
	}
	if ofWaves != countsOf(next.Counts) || c.members != nil && next.Counts.Total != c.devices {
		c.Errorf("the waves have %v, and the campaign of %d devices %+v", ofWaves, c.devices, next.Counts)
	}
	if told := c.journal.told(); next.Counts.Succeeded > told {
		c.Errorf("%d devices have succeeded, but only %d were told to install", next.Counts.Succeeded, told)
	}
	if c.campaign == nil {
		return
	}
	for i, before := range c.campaign.Progress {
		if w := next.Progress[i]; !before.Opened.IsZero() && (!w.Opened.Equal(before.Opened) || w.State == "CLOSED") {
			c.Errorf("wave %d was opened at %v, and is now %s since %v", i, before.Opened, w.State, w.Opened)
		}
	}
}

// judge compares the devices' notes with the campaign's promises.
func (c *trial) judge() {
	all := c.journal.copy()
	for name, n := range all {
		c.judgeDevice(name, n)
	}
	c.judgeGates(all)
	c.judgeLimits(all)
}

func (c *trial) judgeDevice(name string, n notes) {
	if len(n.transfers) == 0 {
		return
	}
	wave := c.campaign.Progress[c.members[name].Wave]
	switch {
	case n.accepted > 1 || n.accepted == 1 && n.transfers[len(n.transfers)-1].After(n.told):
		c.Errorf("%s was updated twice: %+v", name, n)
	case n.accepted == 1 && (c.deleted[name] || strings.HasPrefix(name, "dormant-")):
		c.Errorf("%s is deleted or asleep, and was updated at %v", name, c.since(n.told))
	case wave.Opened.IsZero() || n.transfers[0].Before(wave.Opened):
		c.Errorf("%s began at %v, before its wave: %+v", name, c.since(n.transfers[0]), wave)
	}
	for _, at := range n.executes {
		if !c.pausedAt.IsZero() && at.Sub(c.pausedAt) > pauseHolds && (c.resumedAt.IsZero() || at.Before(c.resumedAt)) {
			c.Errorf("%s was told to install %v after the pause", name, at.Sub(c.pausedAt))
		}
	}
}

// judgeGates checks that a wave opened only when 95 % of the one before could have passed their watch.
func (c *trial) judgeGates(all map[string]notes) {
	for i, next := range c.campaign.Progress[1:] {
		if next.Opened.IsZero() {
			return
		}
		var members, passed int
		for name, d := range c.members {
			if d.Wave == i && !c.deleted[name] {
				if members++; all[name].accepted > 0 && next.Opened.Sub(all[name].told) >= trialWatch {
					passed++
				}
			}
		}
		c.Logf("wave %d opened at %v, after %d of %d devices", next.Wave, c.since(next.Opened), passed, members)
		early := next.Opened.Before(c.gateOpened.Truncate(time.Millisecond)) || next.Opened.Sub(c.campaign.Progress[i].Opened) < trialSoak
		if early || 100*passed < 95*members {
			c.Errorf("wave %d opened early", next.Wave)
		}
	}
}

// judgeLimits counts a device only for the time in which it surely held its slot or place.
func (c *trial) judgeLimits(all map[string]notes) {
	var starts, running, unheard []span
	var watchEnds []time.Time
	cells := map[int][]span{}
	for _, n := range all {
		for i, at := range n.transfers {
			if i == 0 {
				starts = append(starts, span{at, time.Minute})
			} else if at.Sub(n.transfers[i-1]) < trialErase {
				continue
			}
			running, cells[n.cell] = append(running, span{at, trialErase}), append(cells[n.cell], span{at, trialErase})
		}
		if n.accepted > 0 {
			unheard, watchEnds = append(unheard, span{n.told, leastSilence}), append(watchEnds, n.told.Add(leastSilence+trialWatch))
		}
	}
	slices.SortFunc(watchEnds, time.Time.Compare)
	check := func(name string, limit func(time.Time) int64, groups ...[]span) {
		most, of, at := int64(0), int64(1), time.Time{}
		for _, spans := range groups {
			if n, limit, when := peak(spans, limit); n*of > most*limit {
				most, of, at = n, limit, when
			}
		}
		if c.Logf("%s: at most %d of %d, at %v", name, most, of, c.since(at)); most > of {
			c.Errorf("the limit %s was exceeded", name)
		}
	}
	fixed := func(n int64) func(time.Time) int64 { return func(time.Time) int64 { return n } }
	check("startsPerMinute", fixed(c.startsPerMinute), starts)
	check("running", fixed(c.running), running)
	check("perCell", fixed(c.perCell), slices.Collect(maps.Values(cells))...)
	check("unheard", func(at time.Time) int64 {
		passed, _ := slices.BinarySearchFunc(watchEnds, at, time.Time.Compare)
		return max(c.unheard, int64(passed)/10)
	}, unheard)
}
