package admin

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/actors/replacement"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// planReadings turns the dial readings of a replacement into measurements without a time. Each has the type and the unit
// of its meter's last reading. A new meter without readings takes them from the old one.
func (x replacementRoutes) planReadings(r *http.Request, wanted replacement.Request, old, successor ids.Object) (list []platform.Measurement, err error) {
	if wanted.OldReading == "" && wanted.NewReading == "" || x.Telemetry == nil {
		return nil, nil
	}
	if err := callerOf(r).Must(access.DataRead | access.DataWrite); err != nil {
		return nil, err
	}
	chosen, err := x.chooseSeries(r, old, wanted.Series)
	if err != nil {
		return nil, err
	}
	like := platform.Measurement{Type: chosen.Fragment, Series: []series.Series{chosen}}
	for _, meter := range []struct {
		id      ids.Object
		field   string
		reading json.Number
	}{{old, "oldReading", wanted.OldReading}, {successor, "newReading", wanted.NewReading}} {
		last, found, err := x.lastReading(r, meter.id, chosen, time.Time{})
		if err != nil {
			return nil, err
		}
		if found {
			like = last
		}
		if meter.reading == "" {
			continue
		}
		value, err := series.ParseNumber(meter.reading.String())
		if err != nil || value.Float64() < 0 {
			return nil, api.RefuseField(api.ErrUnprocessable, meter.field, "must be a number that is not negative.")
		}
		list = append(list, platform.Measurement{Source: meter.id, Type: like.Type, Series: like.Series, Values: []series.Number{value}})
	}
	return list, nil
}

// chooseSeries returns the named series of a meter, or its only series if the name is empty.
func (x replacementRoutes) chooseSeries(r *http.Request, meter ids.Object, name string) (series.Series, error) {
	all, err := x.telemetry(r).SupportedSeries(r.Context(), meter)
	if err != nil {
		return series.Series{}, err
	}
	var names []string
	for _, s := range all {
		names = append(names, s.Fragment+"."+s.Name)
		if name == s.Fragment+"."+s.Name || name == "" && len(all) == 1 {
			return s, nil
		}
	}
	return series.Series{}, api.RefuseField(api.ErrUnprocessable, "series", "must name the series of the readings. The old device has %.300s.",
		cmp.Or(strings.Join(names, ", "), "none"))
}

// lastReading returns a meter's last value of a series before a time, which may be zero, as a measurement of its own.
func (x replacementRoutes) lastReading(r *http.Request, meter ids.Object, s series.Series, before time.Time) (platform.Measurement, bool, error) {
	f := api.MeasurementFilter{Source: meter, HasSource: true, Fragment: s.Fragment, Series: s.Name, To: before, Revert: true}
	list, err := x.telemetry(r).Measurements(r.Context(), f, api.Page{Size: 1})
	for _, m := range list.Items {
		if i := slices.IndexFunc(m.Series, func(own series.Series) bool { return own.Fragment == s.Fragment && own.Name == s.Name }); i >= 0 {
			m.Series = m.Series[i : i+1]
			m.Values = m.Values[i : i+1]
			return m, true, err
		}
	}
	return platform.Measurement{}, false, err
}

// checkReading reports whether a dial reading is to be stored at the time of the exchange, and warns if it looks wrong.
func (x replacementRoutes) checkReading(r *http.Request, m platform.Measurement, at time.Time) (isNew bool, warnings []string, err error) {
	last, found, err := x.lastReading(r, m.Source, m.Series[0], at.Add(time.Millisecond))
	if err != nil {
		return false, nil, err
	}
	entered := m.Values[0].Float64()
	text := "The reading " + formatReading(m)
	switch {
	case last.Time.Equal(at) && last.Values[0].Float64() != entered:
		warnings = append(warnings, fmt.Sprintf("%s is not stored, because the meter already has the reading %s at that time. "+
			"To correct that, delete the measurement %s and repeat the replacement.", text, formatReading(last), last.ID))
	case found && last.Values[0].Float64() > entered:
		warnings = append(warnings, text+" is lower than the meter's previous reading of "+formatReading(last)+". Check its unit.")
	}
	return !last.Time.Equal(at), warnings, nil
}

// storeReadings stores the dial readings at the time of the exchange. Repeating it stores nothing twice.
func (x replacementRoutes) storeReadings(r *http.Request, readings []platform.Measurement, at time.Time) (warnings []string) {
	for _, m := range readings {
		m.Time = at
		isNew, notes, err := x.checkReading(r, m, at)
		if isNew {
			_, err = x.telemetry(r).CreateMeasurements(r.Context(), []platform.Measurement{m})
		}
		if err != nil {
			_, reason := api.Describe(err)
			notes = []string{"The reading " + formatReading(m) + " was not stored. " + reason}
		}
		warnings = append(warnings, notes...)
	}
	return warnings
}

func formatReading(m platform.Measurement) string {
	return strings.TrimSpace(strconv.FormatFloat(m.Values[0].Float64(), 'f', -1, 64) + " " + m.Series[0].Unit)
}
