package fleetseries

import (
	"regexp"
	"strings"

	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/node/api"
)

// These limits on one call to a shard's leader keep the response small.
const (
	devicesPerCall    = 250
	maxSensorsPerCall = 2000
	maxUnits          = 8
)

// Devices lists some devices of one shard. It is the argument of a call to that shard's leader.
type Devices struct {
	In  ids.Shard    `json:"shard"`
	IDs []ids.Object `json:"devices"`
}

// Shard implements owner.Args.
func (d Devices) Shard(*nodeenv.Base) ids.Shard { return d.In }

// Request asks the leader of a shard to aggregate a series over some of its devices and to return the
// result as a Part (docs/formats/calls.md).
type Request struct {
	Devices
	Series        string `json:"series"`
	WithInstances bool   `json:"withInstances,omitempty"`
	Unit          string `json:"unit,omitempty"` // if set, sensors with other units are only counted
	Edges         Edges  `json:"edges"`
	// HoldUntil is the current time in Unix milliseconds. A sensor's last value is never carried
	// forward into a bucket that begins after this time. If HoldUntil is 0, no value is carried forward
	// at all.
	HoldUntil int64 `json:"holdUntil,omitempty"`
}

// instanceSuffix matches the suffix that devicetype.Set.SeriesName appends to the series names of object
// instances other than the first.
var instanceSuffix = regexp.MustCompile(`^(_\d{1,5}){1,2}(_of_\d{1,5}_\d{1,5})?$`)

// IsInstanceOf reports whether the series called name is the series called first with an object instance
// suffix appended. For example, IsInstanceOf("T_1", "T") is true.
func IsInstanceOf(name, first string) bool {
	suffix, found := strings.CutPrefix(name, first)
	return found && instanceSuffix.MatchString(suffix)
}

// Match reports whether the request covers the measurement series s. If it does, Match also returns the
// suffix of the series name that identifies the object instance, to be stored in SensorID.Instance.
func (r *Request) Match(s series.Series) (instance string, wanted bool) {
	name := s.Fragment + "." + s.Name
	if name == r.Series || r.WithInstances && IsInstanceOf(name, r.Series) {
		return name[len(r.Series):], true
	}
	return "", false
}

// Part is a partial result for a chart, aggregated from a subset of the devices.
type Part struct {
	Bands   map[string]*Band `json:"bands,omitempty"` // keyed by unit symbol
	Sensors int              `json:"sensors"`         // the number of sensors in all bands
	Read    int64            `json:"read"`            // the number of measurements that were read

	open map[trackKey]*Track // the sensors of the device that is being read
}

// Band aggregates the values of all sensors that have the same unit, for drawing their minimum, mean and
// maximum in a chart.
type Band struct {
	Unit     string    `json:"unit"`            // the sensors' spelling of the unit that sorts first
	Cells    []Cell    `json:"cells,omitempty"` // one for each bucket
	Profiles []Profile `json:"profiles"`        // one for each sensor
	Lowest   Mark      `json:"lowest"`
	Highest  Mark      `json:"highest"`
}

// Profile summarizes one sensor for outlier detection, with the sensor's mean in each period.
type Profile struct {
	SensorID
	Means  []float64 `json:"means,omitempty"`
	Counts []int64   `json:"counts,omitempty"` // the number of values in each period
	// Noise is the mean of |a - 2b + c| / 4 over every three consecutive values a, b and c. A steady
	// rise or fall does not contribute to it.
	Noise float64 `json:"noise,omitempty"`
}

// valuesForNoise is the minimum number of values from which a sensor's noise can be estimated.
const valuesForNoise = 3

func (p *Profile) has(period int) bool {
	return period >= 0 && period < len(p.Counts) && p.Counts[period] > 0
}

// band returns the aggregated values of the sensors with the given unit, and creates an empty Band if there
// are none yet. It returns an error if the unit's name is too long or the series has too many units.
func (p *Part) band(unit string, r *Request) (*Band, error) {
	symbol := series.UnitSymbol(unit)
	if b := p.Bands[symbol]; b != nil {
		b.Unit = min(b.Unit, unit)
		return b, nil
	}
	if len(unit) > MaxNameBytes {
		return nil, api.Refuse(api.ErrUnprocessable, "A device reports this series with a unit name that exceeds the limit of %d bytes.", MaxNameBytes)
	}
	b := &Band{Unit: unit}
	if r.Unit == "" || series.UnitSymbol(r.Unit) == symbol {
		if r.Unit == "" && len(p.Bands) == maxUnits {
			return nil, api.Refuse(api.ErrUnprocessable, "The devices report this series in more than %d different units. Select one unit with the parameter \"unit\".", maxUnits)
		}
		b.Cells = make([]Cell, r.Edges.Buckets())
	}
	if p.Bands == nil {
		p.Bands = map[string]*Band{}
	}
	p.Bands[symbol] = b
	return b, nil
}

// merge adds o, another partial result of the same query, to p.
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

// CountRead adds n to the number of measurements that the query has read. It returns an error once that
// number exceeds MaxMeasurements.
func (p *Part) CountRead(n int64) error {
	p.Read += n
	if p.Read > MaxMeasurements {
		return api.Refuse(api.ErrUnprocessable, "The devices have more than %d million measurements in this time range. Choose a shorter range or fewer devices.", MaxMeasurements/1_000_000)
	}
	return nil
}

// SeriesPart is a partial result for a SeriesList. For a subset of the devices, it counts how many have
// reported each series.
type SeriesPart struct {
	Devices   map[string]int `json:"devices,omitempty"` // by "fragment.series"
	Truncated bool           `json:"truncated,omitempty"`
}

// maxCountedSeries is the maximum number of distinct series that are counted. Only the MaxSeries most
// frequent of them are listed.
const maxCountedSeries = 4 * MaxSeries

// Add increases the device count of the named series. If the name is too long, or a new name would
// exceed maxCountedSeries, Add sets Truncated instead.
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
