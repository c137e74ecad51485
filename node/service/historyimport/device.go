package historyimport

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/internal/domain/tabletext"
	"dormouse/node/service/telemetry"
)

// device holds what an import knows about the series of one device. It is used by one wave at a time.
type device struct {
	id      ids.Object
	series  map[string]*storedSeries // by nameInFiles; nil until the first part is stored
	targets map[uint32]*target       // by the number of the kind
	// spellings has, by their lower-case form, up to two names of series that are stored or that the import has begun.
	spellings map[string][]string
	// isVerified says that series has only the forms in which values were stored. Before that, it has all that are defined.
	isVerified   bool
	measurements int // the number of measurements that have been begun
	lastTarget   int // the number of the newest target
	// keepsBlanks says that the file tells apart names that differ only in their outer blanks.
	keepsBlanks bool
}

// storedSeries is what a device has under one name of a file.
type storedSeries struct {
	// forms has the series that the device had before the import. They usually differ only in their units.
	forms       []series.Series
	types       []string       // of the measurements that hold the forms; once the device is verified, the newest comes first
	first       *series.Series // that of the file's oldest reading, if forms is empty
	measurement int            // the number of the last measurement that has got a value of the series
}

// target says how the readings of one kind are stored for a device.
type target struct {
	number  int          // tells the targets of a device apart
	shape   series.Shape // of a measurement with only this series
	series  *storedSeries
	refusal string    // the cause why they are not stored, if the unit differs or the name is ambiguous
	twins   []*target // for the device's other series with the same joined name
}

func (j *job) newDevice(key deviceKey) *device {
	return &device{id: j.catalog.devices[key.index()], keepsBlanks: j.report.File.IsExport && j.catalog.hasBlankTwins}
}

// load reads the series that are defined for the device, unless that has been done.
func (d *device) load(store Store) error {
	if d.series != nil {
		return nil
	}
	defined, err := store.DefinedSeries(d.id)
	d.series = map[string]*storedSeries{}
	d.targets = map[uint32]*target{}
	d.spellings = map[string][]string{}
	d.addForms(defined)
	return err
}

func (d *device) addForms(all []telemetry.TypedSeries) {
	for _, one := range all {
		s := d.seriesOf(one.Series)
		if !slices.Contains(s.forms, one.Series) {
			s.forms = append(s.forms, one.Series)
		}
		if !slices.Contains(s.types, one.Type) {
			s.types = append(s.types, one.Type)
		}
		d.addSpelling(one.Series)
	}
}

func (d *device) addSpelling(one series.Series) {
	name := nameInFiles(one)
	key := strings.ToLower(name)
	if len(d.spellings[key]) < 2 && !slices.Contains(d.spellings[key], name) {
		d.spellings[key] = append(d.spellings[key], name)
	}
}

// otherSpelling returns the name of another series of the device that differs from one only in upper and lower case, or "".
func (d *device) otherSpelling(one series.Series) string {
	name := nameInFiles(one)
	for _, other := range d.spellings[strings.ToLower(name)] {
		if other != name {
			return other
		}
	}
	return ""
}

// nameInFiles returns what each kind of file shows of a series: neither the dot that ends the fragment, nor outer blanks.
func nameInFiles(s series.Series) string { return tabletext.TrimPadding(joinedName(s)) }

func isSameName(a, b series.Series) bool { return a.Fragment == b.Fragment && a.Name == b.Name }

func (d *device) seriesOf(one series.Series) *storedSeries {
	name := nameInFiles(one)
	if d.keepsBlanks {
		name = joinedName(one)
	}
	if d.series[name] == nil {
		d.series[name] = new(storedSeries)
	}
	return d.series[name]
}

// verify drops the forms whose values have all been deleted or have expired. It has to read measurements.
func (d *device) verify(ctx context.Context, store Store) error {
	inUse, err := store.SeriesWithValues(ctx, d.id)
	clear(d.spellings)
	for _, s := range d.series {
		s.forms = nil
		s.types = nil
		if s.first != nil {
			d.addSpelling(*s.first)
		}
	}
	isImported := func(one telemetry.TypedSeries) bool { return d.seriesOf(one.Series).first != nil }
	d.addForms(slices.DeleteFunc(inUse, isImported))
	d.isVerified = true
	return err
}

// targetOf decides how the readings of a kind are stored for a device.
func (j *job) targetOf(ctx context.Context, d *device, number uint32) (*target, error) {
	if t := d.targets[number]; t != nil {
		return t, nil
	}
	k := j.catalog.kinds[number]
	s := d.seriesOf(k.series)
	needsChoice := func(form series.Series) bool {
		return !isSameName(form, s.forms[0]) || !j.OtherUnits && !series.IsSameUnit(form.Unit, k.series.Unit)
	}
	needsType := k.measurementType == "" && len(s.types) > 1
	if !d.isVerified && (needsType || slices.ContainsFunc(s.forms, needsChoice) || j.namesake(d, k.series) != "") {
		if err := d.verify(ctx, j.tenant.Store); err != nil {
			return nil, err
		}
	}
	k, err := j.complete(k, s)
	if err != nil {
		return nil, err
	}
	t := d.newTarget(s, series.Shape{Type: k.measurementType})
	d.targets[number] = t
	namesake := j.namesake(d, k.series)
	if namesake != "" && len(s.forms) == 0 && s.first == nil {
		t.refusal = fmt.Sprintf("the series %.100q differs from the device's series %.100q only in upper and lower case: use that spelling "+
			"in the file or in the option series, or set the option otherCase to start a second series", joinedName(k.series), namesake)
		return t, nil
	}
	d.addSpelling(k.series)
	stored, refusal := j.choose(s, k.series)
	t.shape.Series = []series.Series{stored}
	t.refusal = refusal
	if refusal == "" {
		t.twins = d.twinsOf(t)
	}
	return t, nil
}

func (d *device) newTarget(s *storedSeries, shape series.Shape) *target {
	d.lastTarget++
	return &target{number: d.lastTarget, series: s, shape: shape}
}

// namesake returns the name of the device's series that a file probably means by inFile, or "". An export has the names
// that a cluster has stored, so it means them as they are.
func (j *job) namesake(d *device, inFile series.Series) string {
	if j.OtherCase || j.report.File.IsExport && len(j.Source.Series) == 0 {
		return ""
	}
	return d.otherSpelling(inFile)
}

// choose returns the series under which the readings of a file's series are stored, or the cause why they are not.
func (j *job) choose(s *storedSeries, inFile series.Series) (stored series.Series, refusal string) {
	if len(s.forms) == 0 && s.first == nil {
		s.first = &inFile
	}
	known := s.forms
	if len(known) == 0 {
		known = []series.Series{*s.first, inFile}
	}
	hasUnit := func(form series.Series) bool { return form.Unit == inFile.Unit }
	stored = known[max(slices.IndexFunc(known, hasUnit), 0)]
	stored.Unit = inFile.Unit
	var units []string
	for _, form := range known {
		isTwin := j.report.File.IsExport && joinedName(form) == joinedName(stored)
		if !isSameName(form, stored) && !isTwin {
			return stored, fmt.Sprintf("the series is ambiguous, because an import cannot tell %.100q of the fragment %.100q from %.100q of the fragment %.100q",
				stored.Name, stored.Fragment, form.Name, form.Fragment)
		}
		units = append(units, form.Unit)
	}
	const remedy = "; values are never converted, but the option otherUnits stores them as they are"
	fits := func(unit string) bool { return j.OtherUnits || series.IsSameUnit(unit, inFile.Unit) }
	switch {
	case !slices.ContainsFunc(units, fits):
		refusal = fmt.Sprintf("the reading has %s, but the stored series %.100q has %s", unitsText(inFile.Unit), joinedName(inFile), unitsText(units...)) + remedy
	case len(s.forms) == 0 && !fits(units[0]) && !j.report.File.IsExport: // an export shows what another cluster has accepted
		refusal = fmt.Sprintf("the reading has %s, but the file's oldest reading of %.100q for this device has %s",
			unitsText(inFile.Unit), joinedName(inFile), unitsText(units[0])) + remedy
	}
	return stored, refusal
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
