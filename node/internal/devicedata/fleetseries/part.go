package fleetseries

import (
	"regexp"
	"strings"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/node/backend"
)

// Bounds of one call to a leader, which keep its answer small.
const (
	devicesPerCall    = 250
	maxSensorsPerCall = 2000
	maxUnits          = 8
)

// Devices are some devices of one shard, as the arguments of a call to its leader.
type Devices struct {
	In  ids.Shard    `json:"shard"`
	IDs []ids.Object `json:"devices"`
}

// Shard implements owner.Args.
func (d Devices) Shard(*endpoint.Env) ids.Shard { return d.In }

// Request asks the leader of a shard for a Part (docs/formats/calls.md).
type Request struct {
	Devices
	Series        string `json:"series"`
	WithInstances bool   `json:"withInstances,omitempty"`
	Unit          string `json:"unit,omitempty"` // if set, the bands of other units have no cells
	Edges         Edges  `json:"edges"`
	// HoldUntil is the present time in Unix ms: no value is held into a bucket that begins later.
	// With 0 none is held at all.
	HoldUntil int64 `json:"holdUntil,omitempty"`
}

// instanceSuffix is what protocol.Set.SeriesName appends to the series of further instances.
var instanceSuffix = regexp.MustCompile(`^(_\d{1,5}){1,2}(_of_\d{1,5}_\d{1,5})?$`)

// IsInstanceOf reports whether a series is that of a further instance, as T_1 is of T.
func IsInstanceOf(name, first string) bool {
	suffix, found := strings.CutPrefix(name, first)
	return found && instanceSuffix.MatchString(suffix)
}

// Match reports whether the request wants a series, and returns SensorID.Instance for it.
func (r *Request) Match(s series.Series) (instance string, wanted bool) {
	name := s.Fragment + "." + s.Name
	if name == r.Series || r.WithInstances && IsInstanceOf(name, r.Series) {
		return name[len(r.Series):], true
	}
	return "", false
}

// Part is what some devices add to a chart.
type Part struct {
	Bands   map[string]*Band `json:"bands,omitempty"` // by the symbol of their unit
	Sensors int              `json:"sensors"`         // in all bands
	Read    int64            `json:"read"`            // measurements

	open map[trackKey]*Track // of the device that is being read
}

// Band sums up the sensors that have one unit.
type Band struct {
	Unit     string    `json:"unit"`            // of the sensors' spellings, the first in the order of bytes
	Cells    []Cell    `json:"cells,omitempty"` // one for each bucket
	Profiles []Profile `json:"profiles"`        // one for each sensor
	Lowest   Mark      `json:"lowest"`
	Highest  Mark      `json:"highest"`
}

// Profile is the mean of a sensor in each period.
type Profile struct {
	SensorID
	Means  []float64 `json:"means,omitempty"`
	Counts []int64   `json:"counts,omitempty"` // of its values in each period
	// Noise is the mean of |a - 2b + c| / 4 over all three values in a row. A steady rise adds nothing.
	Noise float64 `json:"noise,omitempty"`
}

// valuesForNoise is how many values it takes to tell a sensor's noise.
const valuesForNoise = 3

func (p *Profile) has(period int) bool {
	return period >= 0 && period < len(p.Counts) && p.Counts[period] > 0
}

// band finds or adds the band of a unit.
func (p *Part) band(unit string, r *Request) (*Band, error) {
	symbol := series.UnitSymbol(unit)
	if b := p.Bands[symbol]; b != nil {
		b.Unit = min(b.Unit, unit)
		return b, nil
	}
	if len(unit) > MaxNameBytes {
		return nil, backend.Refuse(backend.ErrUnprocessable, "A device has this series in a unit of more than %d bytes.", MaxNameBytes)
	}
	b := &Band{Unit: unit}
	if r.Unit == "" || series.UnitSymbol(r.Unit) == symbol {
		if r.Unit == "" && len(p.Bands) == maxUnits {
			return nil, backend.Refuse(backend.ErrUnprocessable, "The devices have this series in more than %d units. Name one as unit.", maxUnits)
		}
		b.Cells = make([]Cell, r.Edges.Buckets())
	}
	if p.Bands == nil {
		p.Bands = map[string]*Band{}
	}
	p.Bands[symbol] = b
	return b, nil
}

// merge adds another part of the same query.
func (p *Part) merge(o *Part, r *Request) error {
	p.Sensors += o.Sensors
	for _, other := range o.Bands {
		b, err := p.band(other.Unit, r)
		if err != nil {
			return err
		}
		if len(other.Cells) != len(b.Cells) {
			return series.ErrRecord
		}
		for i := range b.Cells {
			b.Cells[i].merge(&other.Cells[i])
		}
		b.Profiles = append(b.Profiles, other.Profiles...)
		b.Lowest.replaceIfBeyond(other.Lowest, -1)
		b.Highest.replaceIfBeyond(other.Highest, 1)
	}
	return nil
}

// CountRead counts measurements that were read, and refuses more than MaxMeasurements.
func (p *Part) CountRead(n int64) error {
	if p.Read += n; p.Read > MaxMeasurements {
		return backend.Refuse(backend.ErrUnprocessable, "The devices have more than %d million measurements in this time. Choose a shorter time or fewer devices.", MaxMeasurements/1_000_000)
	}
	return nil
}

// SeriesPart counts the devices that have had each series, for some devices.
type SeriesPart struct {
	Devices   map[string]int `json:"devices,omitempty"` // by "fragment.series"
	Truncated bool           `json:"truncated,omitempty"`
}

// maxCountedSeries bounds the series that are counted; the most frequent MaxSeries are listed.
const maxCountedSeries = 4 * MaxSeries

// Add counts devices that have a series. A name that is too long, or one too many, sets Truncated.
func (p *SeriesPart) Add(name string, devices int) {
	if p.Devices == nil {
		p.Devices = map[string]int{}
	}
	if len(name) > MaxNameBytes || p.Devices[name] == 0 && len(p.Devices) == maxCountedSeries {
		p.Truncated = true
		return
	}
	p.Devices[name] += devices
}
