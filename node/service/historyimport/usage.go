package historyimport

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"dormouse/codec/series"
)

// Imported readings continue a stored series with its type and the spelling of its unit, so that queries and retention
// rules treat them like its other readings. This is decided once for each device and kind of reading.

// usage lists the measurement types and the units with which a series is stored. The preferred ones come first.
type usage struct{ types, units []string }

// unitFor returns the stored spelling of the unit that a reading has in the file. A reading without a unit does not get one,
// because its value could be in any unit.
func (u usage) unitFor(inFile string) string {
	if slices.Contains(u.units, inFile) {
		return inFile
	}
	for _, unit := range u.units {
		if series.IsSameUnit(unit, inFile) {
			return unit
		}
	}
	return inFile
}

// complete returns a kind of the file with the type and the unit that its readings get on a device, which has s under that name.
func (j *job) complete(k kind, s *storedSeries) (kind, error) {
	keepsUnit := j.report.File.IsExport || j.OtherUnits
	if keepsUnit && k.measurementType != "" {
		return k, nil
	}
	u, err := j.usageOf(k.series, s)
	if err != nil {
		return k, err
	}
	if len(u.types) > 0 {
		k.measurementType = cmp.Or(k.measurementType, u.types[0])
	}
	k.measurementType = cmp.Or(k.measurementType, k.series.Fragment)
	if !keepsUnit {
		k.series.Unit = u.unitFor(k.series.Unit)
	}
	return k, nil
}

// usageOf returns how a device has stored a series. If it does not have the series, the tenant's other devices decide.
func (j *job) usageOf(inFile series.Series, s *storedSeries) (usage, error) {
	if len(s.forms) > 0 {
		u := usage{types: s.types}
		for _, form := range s.forms {
			u.units = append(u.units, form.Unit)
		}
		return u, nil
	}
	all, err := j.tenantUsage()
	u := all[nameInFiles(inFile)]
	if s.first != nil { // the import has begun the series, and a repeated import would find it with this unit
		u.units = []string{s.first.Unit}
	}
	return u, err
}

// readTenantUsage returns how the tenant's devices have stored the series of the file, by nameInFiles.
func (j *job) readTenantUsage(ctx context.Context) (map[string]usage, error) {
	type tally struct{ types, units map[string]int }
	tallies := map[string]tally{}
	for name := range j.catalog.joinedNames {
		tallies[name] = tally{map[string]int{}, map[string]int{}}
	}
	err := j.tenant.Store.EachShape(ctx, func(shape *series.Shape) {
		for _, one := range shape.Series {
			t, isInFile := tallies[nameInFiles(one)]
			if isInFile {
				t.types[shape.Type]++
				t.units[one.Unit]++
			}
		}
	})
	all := map[string]usage{}
	for name, t := range tallies {
		all[name] = usage{mostFrequentFirst(t.types), mostFrequentFirst(t.units)}
	}
	return all, err
}

func mostFrequentFirst(counts map[string]int) []string {
	return slices.SortedFunc(maps.Keys(counts), func(a, b string) int { return cmp.Or(counts[b]-counts[a], cmp.Compare(a, b)) })
}

// exampleReading is a reading of a known device that the report shows as an example.
type exampleReading struct {
	index  int // in source.Description.Examples
	device deviceKey
	kind   uint32
}

// completeExamples gives the examples of the report the types and the units with which their readings are stored.
func (j *job) completeExamples(ctx context.Context) error {
	devices := map[deviceKey]*device{}
	for _, r := range j.examples {
		if devices[r.device] == nil {
			devices[r.device] = j.newDevice(r.device)
		}
		d := devices[r.device]
		err := d.load(j.tenant.Store)
		if err != nil {
			return err
		}
		t, err := j.targetOf(ctx, d, r.kind)
		if err != nil {
			return err
		}
		if t.refusal == "" {
			example := &j.report.File.Examples[r.index]
			example.Type = t.shape.Type
			example.Unit = t.shape.Series[0].Unit
		}
	}
	return nil
}
