package observework

import (
	"strconv"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/codec/query"
	"dormouse/internal/domain/devicetype"
)

// The observation of a unit normally has no attributes, which saves a request after each Register. However, the device
// may apply a default pmax to it. Once the unit has been notified twice, the server therefore overrides that default.

// unitPeriod is the pmax that overrides the default. It is not 0, because only LwM2M 1.1 and later define that value, and
// it is short enough for clients that count milliseconds in 31 bits.
const unitPeriod = 21 * 24 * time.Hour

// silenceUnits gives unitPeriod to the planned observations of units that notify periodically, or have done so.
func (w Work) silenceUnits(steps []AutoStep) {
	r := w.record()
	for i := range steps {
		s := &steps[i]
		if !s.OnChangeOnly || len(s.Attributes) > 0 {
			continue
		}
		if at := r.indexOf(s.Path); at >= 0 && w.repeatsUnit(at) || r.hasUnitPeriod(s.Path) {
			s.Attributes = []query.Attribute{{Name: "pmax", Value: strconv.Itoa(int(unitPeriod / time.Second))}}
		}
	}
}

func (r Record) hasUnitPeriod(p lwm2m.Path) bool {
	a := findAttributes(*r.Attributes, p)
	return a != nil && findPeriod(a.list(), "pmax", 0) == unitPeriod
}

// repeatsUnit reports whether observation i is that of a unit, and has a usual interval.
func (w Work) repeatsUnit(i int) bool {
	p := w.observation(i).Paths[0]
	state := w.mark(i).Renewal
	return p.IsResource() && p.Resource() == devicetype.SensorUnits && state.HasUsualInterval()
}
