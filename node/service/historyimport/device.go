package historyimport

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"dormouse/codec/ids"
	"dormouse/codec/series"
)

// device holds what an import knows about the series of one device. It is used by one wave at a time.
type device struct {
	id      ids.Object
	series  map[string]*storedSeries // by joined name; nil until the first part is stored
	targets map[uint32]*target       // by the number of the kind
	// isVerified says that series has only the units in which values were stored. Before that, it has all that are defined.
	isVerified   bool
	measurements int // the number of measurements that have been begun
}

// storedSeries is a series of a device, regardless of the unit.
type storedSeries struct {
	fragment, name string
	units          []string // as the device had them before the import
	firstUnit      *string  // that of the file's oldest reading, if units is empty
	measurement    int      // the number of the last measurement that has got a value of the series
}

// target says how the readings of one kind are stored for a device.
type target struct {
	shape   series.Shape // of a measurement with only this series
	series  *storedSeries
	refusal string // the cause why they are not stored, if the unit differs
}

// load reads the series that are defined for the device, unless that has been done.
func (d *device) load(store Store) error {
	if d.series != nil {
		return nil
	}
	defined, err := store.DefinedSeries(d.id)
	d.series = map[string]*storedSeries{}
	d.targets = map[uint32]*target{}
	d.addUnits(defined)
	return err
}

func (d *device) addUnits(all []series.Series) {
	for _, one := range all {
		s := d.seriesOf(one)
		s.units = append(s.units, one.Unit)
	}
}

// seriesOf returns the series that has the same joined name. A file does not show which dot ends the fragment.
func (d *device) seriesOf(one series.Series) *storedSeries {
	name := joinedName(one)
	if d.series[name] == nil {
		d.series[name] = &storedSeries{fragment: one.Fragment, name: one.Name}
	}
	return d.series[name]
}

// verify drops the units whose values have all been deleted or have expired. It has to read measurements.
func (d *device) verify(ctx context.Context, store Store) error {
	inUse, err := store.SeriesWithValues(ctx, d.id)
	for _, s := range d.series {
		if s.firstUnit == nil { // otherwise its values come from this import
			s.units = nil
		}
	}
	d.addUnits(slices.DeleteFunc(inUse, func(one series.Series) bool { return d.seriesOf(one).firstUnit != nil }))
	d.isVerified = true
	return err
}

// targetOf decides how the readings of a kind are stored for a device.
func (j *job) targetOf(ctx context.Context, d *device, number uint32) (*target, error) {
	if t := d.targets[number]; t != nil {
		return t, nil
	}
	k := j.catalog.kinds[number]
	unit := k.series.Unit
	s := d.seriesOf(k.series)
	t := &target{series: s, shape: series.Shape{Type: k.measurementType}}
	t.shape.Series = []series.Series{{Fragment: s.fragment, Name: s.name, Unit: unit}}
	d.targets[number] = t
	if j.OtherUnits {
		return t, nil
	}
	isSame := func(other string) bool { return series.UnitSymbol(other) == series.UnitSymbol(unit) }
	if !d.isVerified && slices.ContainsFunc(s.units, func(other string) bool { return !isSame(other) }) {
		if err := d.verify(ctx, j.tenant.Store); err != nil {
			return nil, err
		}
	}
	switch {
	case slices.ContainsFunc(s.units, isSame):
	case len(s.units) > 0:
		t.refusal = fmt.Sprintf("the reading has %s, but the stored series %.100s has %s", unitsText(unit), joinedName(k.series), unitsText(s.units...))
	case s.firstUnit == nil:
		s.firstUnit = &unit
	case !isSame(*s.firstUnit) && !j.report.File.IsExport: // an export shows what another cluster has accepted
		t.refusal = fmt.Sprintf("the reading has %s, but the file's oldest reading of %.100s for this device has %s",
			unitsText(unit), joinedName(k.series), unitsText(*s.firstUnit))
	}
	if t.refusal != "" {
		t.refusal += "; values are never converted, but the option otherUnits stores them as they are"
	}
	return t, nil
}

// unitsText names the first few units in a sentence.
func unitsText(units ...string) string {
	const most = 3
	var texts []string
	for _, unit := range units[:min(len(units), most)] {
		if unit == "" {
			texts = append(texts, "no unit")
		} else {
			texts = append(texts, fmt.Sprintf("the unit %.40q", unit))
		}
	}
	return strings.Join(texts, " or ")
}
