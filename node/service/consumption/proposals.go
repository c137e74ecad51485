package consumption

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/internal/domain/metering"
	"dormouse/internal/domain/search"
	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/service/telemetry/fleetseries"
)

// Proposals is the API's list of the series for which a consumption can be computed, the most likely series first.
type Proposals struct {
	Devices int64      `json:"devices"` // the number of devices that match the search filter
	Sampled int        `json:"sampled"` // the number of those devices that were examined
	Series  []Proposal `json:"series"`
}

// Proposal holds the parameters of a query that suit one stored series in one unit.
type Proposal struct {
	Series   string        `json:"series"`
	Unit     string        `json:"unit"`
	Kind     metering.Kind `json:"kind,omitempty"`     // "" if the user must choose the kind
	Doubt    string        `json:"doubt,omitempty"`    // a sentence that says why Kind is ""
	Interval string        `json:"interval,omitempty"` // the usual time between two readings, also for a total
	Devices  int           `json:"devices"`            // the number of sampled devices that have the series
}

// Find returns the most likely proposal for the given series and unit, either of which may be "" to match any. It
// reports false if there is no such proposal.
func (p *Proposals) Find(name, unit string) (Proposal, bool) {
	for _, one := range p.Series {
		if (name == "" || one.Series == name) && (unit == "" || SameUnit(one.Unit, unit)) {
			return one, true
		}
	}
	return Proposal{}, false
}

// SamplePart describes the series of some devices (docs/formats/calls.md).
type SamplePart struct {
	Series []SeriesSample `json:"series,omitempty"` // at most MaxProposals
}

// SeriesSample describes one series in one unit.
type SeriesSample struct {
	Series  string `json:"series"`
	Unit    string `json:"unit"`
	Devices int    `json:"devices"`
	// Guesses holds what the newest readings of each device suggest.
	Guesses []Guess `json:"guesses,omitempty"`
}

// Guess is the result of metering.Guess for one device.
type Guess struct {
	Kind     metering.Kind `json:"kind,omitempty"`
	Interval time.Duration `json:"interval,omitempty"`
	Level    float64       `json:"level,omitempty"` // see metering.HighLevel
	// Restarts is true if the kind is unknown, although the readings accumulate; see metering.Accumulates.
	Restarts bool `json:"restarts,omitempty"`
}

// Sample returns the entry for a series and unit, and adds it if necessary. It returns nil if the part is full, or if
// no query could name the series. The entry is valid until the next call.
func (p *SamplePart) Sample(name, unit string) *SeriesSample {
	unit = cmp.Or(unit, NoUnit)
	for i := range p.Series {
		if s := &p.Series[i]; s.Series == name && SameUnit(s.Unit, unit) {
			s.Unit = min(s.Unit, unit) // the result must not depend on the order of the devices
			return s
		}
	}
	if len(p.Series) == MaxProposals || len(name) > MaxNameBytes || len(unit) > MaxNameBytes {
		return nil
	}
	p.Series = append(p.Series, SeriesSample{Series: name, Unit: unit})
	return &p.Series[len(p.Series)-1]
}

// Propose lists the series of the selected devices, with the unit, kind and interval that their stored readings
// suggest.
func (s *Service) Propose(ctx context.Context, selected Devices) (Proposals, error) {
	result := Proposals{Series: []Proposal{}}
	devices, total, err := s.sampleDevices(ctx, selected)
	if err != nil {
		return result, err
	}
	result.Devices = total
	result.Sampled = len(devices)
	all, err := s.sample(ctx, devices)
	for i := range all.Series {
		result.Series = append(result.Series, all.Series[i].proposal())
	}
	slices.SortFunc(result.Series, func(a, b Proposal) int {
		return cmp.Or(cmp.Compare(a.rank(), b.rank()), cmp.Compare(b.Devices, a.Devices),
			cmp.Compare(a.Series, b.Series), cmp.Compare(a.Unit, b.Unit))
	})
	return result, err
}

// sampleDevices returns the first SampledDevices selected devices by ID, which is a fair sample because IDs are hashes.
// It also returns the number of all selected devices.
func (s *Service) sampleDevices(ctx context.Context, selected Devices) (sample []ids.Object, total int64, err error) {
	search := search.Search{Words: selected.Search.Words, Order: search.ByID, NamesOnly: true}
	if selected.Source != 0 {
		one := selection{dir: s.TempDir}
		defer one.close()
		err := s.selectDevice(ctx, search, selected.Source, &one)
		return []ids.Object{selected.Source}, 1, err
	}
	find := func(p api.Page) (api.Found, error) { return s.Finder.Find(ctx, search, p) }
	found, err := findCompletely(ctx, find, api.Page{Size: SampledDevices})
	sample = make([]ids.Object, len(found.Devices))
	if err != nil {
		return sample, found.Count.Total, err
	}
	for i := range sample {
		sample[i], err = ids.ParseObject(found.Devices[i].ID)
		if err != nil {
			return sample, found.Count.Total, err
		}
	}
	return sample, found.Count.Total, nil
}

// sample asks the leaders of the devices' shards for samples, and merges them.
func (s *Service) sample(ctx context.Context, devices []ids.Object) (all SamplePart, err error) {
	var mu sync.Mutex // guards all
	err = s.callShards(ctx, devices, MaxDevicesPerCall, jsonLimits.callsAtOnce, func(ctx context.Context, d fleetseries.Devices) error {
		part, err := s.Reader.SampleSeries(ctx, d)
		mu.Lock()
		defer mu.Unlock()
		for _, one := range part.Series {
			if merged := all.Sample(one.Series, one.Unit); merged != nil {
				merged.Devices += one.Devices
				merged.Guesses = append(merged.Guesses, one.Guesses...)
			}
		}
		return err
	})
	return all, err
}

// proposal names a kind only if the readings of some device show it, and those of no device contradict it, because the
// wrong kind can give absurd values without a flag. Without a valid interval, only the kind "total" is possible.
func (s *SeriesSample) proposal() Proposal {
	kinds := map[metering.Kind]int{}
	intervals := map[time.Duration]int{}
	levels := map[metering.Kind]float64{}
	for _, guess := range s.Guesses {
		kinds[guess.Kind]++
		levels[guess.Kind] = max(levels[guess.Kind], guess.Level)
		if guess.Interval != 0 {
			intervals[guess.Interval]++
		}
	}
	p := Proposal{Series: s.Series, Unit: s.Unit, Devices: s.Devices}
	if len(intervals) > 0 {
		byVotes := func(a, b time.Duration) int { return cmp.Compare(intervals[a], intervals[b]) }
		p.Interval = human.SingleUnitDuration(slices.MaxFunc(slices.Sorted(maps.Keys(intervals)), byVotes))
	}
	looksTotal := kinds[metering.Total] > 0
	looksInterval := kinds[metering.Interval] > 0
	switch {
	case IsMomentary(s.Unit):
		p.Doubt = fmt.Sprintf("Readings in %s describe a momentary state, so they do not add up to a consumption.",
			series.UnitSymbol(s.Unit))
	case !metering.IsMetered(s.Unit) && !looksTotal:
		p.Doubt = "The readings have no unit of volume or energy, and do not look like running totals."
	case looksTotal && looksInterval:
		p.Doubt = fmt.Sprintf("The readings look like running totals for %d of the devices, and like the consumption in "+
			"each interval for %d.", kinds[metering.Total], kinds[metering.Interval])
	case looksInterval && slices.ContainsFunc(s.Guesses, func(g Guess) bool { return g.Restarts }):
		p.Doubt = "Some devices seem to report the consumption in each interval, but others report a counter that " +
			"starts again regularly."
	case looksInterval && levels[""] > 10*levels[metering.Interval]:
		p.Doubt = "Some devices seem to report the consumption in each interval, but others have much higher readings " +
			"that hardly change, and may be running totals."
	case looksInterval && p.Interval == "":
		p.Doubt = "The readings look like the consumption in each interval, but such readings are supported only if " +
			"the time between them divides an hour, or is one day."
	case looksTotal, p.Interval == "":
		p.Kind = metering.Total
	case looksInterval:
		p.Kind = metering.Interval
	default:
		p.Doubt = "The readings do not show clearly whether they are running totals."
	}
	return p
}

// rank is lower for a series that is more likely to measure consumption.
func (p *Proposal) rank() int {
	switch {
	case metering.IsMetered(p.Unit):
		return 0
	case p.Unit == NoUnit:
		return 1
	case !IsMomentary(p.Unit):
		return 2
	}
	return 3
}
