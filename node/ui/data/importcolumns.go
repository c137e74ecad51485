package data

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/internal/util/human"
	"dormouse/node/service/historyimport/source"
	"dormouse/node/service/telemetry/fleetseries"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
)

// These are the meanings of a column that are no source.Role.
const (
	existingSeries = "series:" // followed by the name
	newSeries      = "new"
)

const (
	// namesField lists the names in the column of the series that only a check of the whole file has found.
	namesField = "names"
	// maxOfferedSeries limits the options of each list. Any other series can be typed.
	maxOfferedSeries = 100
	// maxDeviceLookups limits the columns in which the name of a device is looked for.
	maxDeviceLookups = 10
)

// columnRoles are the meanings of a column that has nothing to do with the values.
var columnRoles = []web.InputOption{
	{Value: string(source.Ignored), Label: "Not imported"},
	{Value: string(source.HoldsDevice), Label: "Device"},
	{Value: string(source.HoldsTime), Label: "Date and time"},
	{Value: string(source.HoldsDate), Label: "Date"},
	{Value: string(source.HoldsClock), Label: "Time of day"},
	{Value: string(source.HoldsOnlyDate), Label: "Date, in a file without times of day"},
}

// rowRoles are the meanings for a table whose rows say what their values are. A list has them after the series.
var rowRoles = []web.InputOption{
	{Value: string(source.HoldsSeries), Label: "Name of the row's series"},
	{Value: string(source.HoldsValues), Label: "Value of the row's series"},
	{Value: string(source.HoldsUnit), Label: "Unit"},
	{Value: string(source.HoldsType), Label: "Type of the measurement"},
}

// roleOfOption has the meaning that takes the place of each option which names a column.
var roleOfOption = map[string]source.Role{
	"deviceColumn": source.HoldsDevice, "timeColumn": source.HoldsClock, "dateColumn": source.HoldsDate, "valueColumn": source.HoldsValues,
	"seriesColumn": source.HoldsSeries, "unitColumn": source.HoldsUnit, "typeColumn": source.HoldsType,
}

// meaningRow has the fields that give a meaning to a column, or to a name in the column of the series.
type meaningRow struct {
	Key      string // ends the names of the fields
	Name     string
	Examples string
	IsLate   bool // the name is not in the sample

	Meaning       string
	Roles, Series []web.InputOption
	RowRoles      []web.InputOption
	NewSeries     string
	Unit          string
	HeaderUnit    string
	Warning       string
}

// postedMeaning reads the fields of a row.
func postedMeaning(v *web.Visit, key, name string) meaningRow {
	return meaningRow{
		Key: key, Name: name, Meaning: v.PostForm.Get("meaning-" + key), NewSeries: v.FormText("series-" + key), Unit: v.FormText("unit-" + key),
	}
}

// offer gives a row its lists, which include the chosen series.
func (f *importForm) offer(r *meaningRow, roles []web.InputOption) {
	r.Roles, r.Series = roles, f.series
	name, isExisting := strings.CutPrefix(r.Meaning, existingSeries)
	if isExisting && !f.offers(name) {
		r.Series = append(slices.Clone(f.series), web.InputOption{Value: r.Meaning, Label: name})
	}
}

func (f *importForm) offers(name string) bool {
	return slices.ContainsFunc(f.series, func(o web.InputOption) bool { return o.Value == existingSeries+name })
}

// chosenSeries returns the series of a row's values, or "". It notes a new series whose name is missing as an open question.
func (f *importForm) chosenSeries(r *meaningRow) string {
	name, isExisting := strings.CutPrefix(r.Meaning, existingSeries)
	switch {
	case isExisting:
		return name
	case r.Meaning != newSeries:
		return ""
	case !source.IsSeries(r.NewSeries) || strings.Contains(r.NewSeries, "="):
		f.Open = append(f.Open, fmt.Sprintf("What is the name of the new series for “%s”? It needs two words with a dot, such as water.volume.", r.Name))
	}
	return r.NewSeries
}

// readMeanings gives the columns the meanings that the user has chosen, or else the proposed ones.
func (f *importForm) readMeanings(v *web.Visit) {
	isProposed := v.PostForm.Get(shapeField) != shapeOf(f.outline)
	if isProposed {
		f.proposeDevice(v)
	}
	f.loadSeries(v)
	for i := range f.outline.Columns {
		c := &f.outline.Columns[i]
		key := fmt.Sprint(i + 1)
		if isProposed {
			f.postProposal(v, key, c)
		}
		row := postedMeaning(v, key, c.Name)
		row.Examples, row.HeaderUnit = f.examplesOf(i), c.HeaderUnit
		f.offer(&row, columnRoles)
		row.RowRoles = rowRoles
		c.Role, c.Series, c.Unit = source.Role(row.Meaning), f.chosenSeries(&row), row.Unit
		if c.Series != "" || row.Meaning == newSeries {
			c.Role = source.HoldsValues
		}
		if c.Role == source.HoldsValues && c.HeaderUnit != "" && row.Unit != "" && !series.IsSameUnit(row.Unit, c.HeaderUnit) {
			row.Warning = fmt.Sprintf("The header says “%s”. The values are stored as they are, without a conversion.", c.HeaderUnit)
		}
		f.Columns = append(f.Columns, row)
	}
	if f.outline.Has(source.HoldsSeries) {
		for _, name := range slices.Concat(f.outline.SeriesNames(), v.PostForm[namesField]) {
			f.addName(v, name)
		}
	}
	f.checkMeanings()
}

// postProposal fills in the fields of a column as if the user had chosen what the outline proposes.
func (f *importForm) postProposal(v *web.Visit, key string, c *source.OutlineColumn) {
	meaning, name := string(c.Role), ""
	switch {
	case c.Role != source.HoldsValues, f.outline.Has(source.HoldsSeries):
	case f.offers(c.Series):
		meaning = existingSeries + c.Series
	case c.Series != "":
		meaning, name = newSeries, c.Series
	}
	v.PostForm.Set("meaning-"+key, meaning)
	v.PostForm.Set("series-"+key, name)
	v.PostForm.Del("unit-" + key)
}

// proposeDevice looks for a column whose first cell is the endpoint name of a device.
func (f *importForm) proposeDevice(v *web.Visit) {
	columns := f.outline.Columns
	if f.outline.Has(source.HoldsDevice) || len(f.outline.Rows) == 0 {
		return
	}
	for i := range columns[:min(len(columns), maxDeviceLookups)] {
		name := f.outline.Rows[0].Cells[i]
		if columns[i].Role == source.Ignored && name != "" && v.Get(platform.ExternalIDAddress(platform.Serial, name), nil, nil) == nil {
			columns[i].Role = source.HoldsDevice
			return
		}
	}
}

// loadSeries lists the series of all devices. If there are too many devices for that, it lists those of the file's first one.
func (f *importForm) loadSeries(v *web.Visit) {
	limited, cancel := web.WithTimeout(v, web.SidebarTimeout)
	defer cancel()
	var list fleetseries.SeriesList
	err := limited.Get(fleetseries.SeriesPath, nil, &list)
	if err != nil {
		_ = v.Get(fleetseries.SeriesPath, url.Values{"q": {"id:" + f.firstDevice(v)}}, &list) // without a list, the user types the series
	}
	for _, s := range list.Series[:min(len(list.Series), maxOfferedSeries)] {
		f.series = append(f.series, web.InputOption{Value: existingSeries + s.Series, Label: fleetview.SeriesTitle(s.Series) + " (" + s.Series + ")"})
	}
	slices.SortFunc(f.series, func(a, b web.InputOption) int { return strings.Compare(a.Label, b.Label) })
}

// firstDevice returns the ID of the device that has the endpoint name in the first row, or "0".
func (f *importForm) firstDevice(v *web.Visit) string {
	name := v.FormText("device")
	for i, c := range f.outline.Columns {
		meaning, isPosted := v.PostForm[fmt.Sprint("meaning-", i+1)]
		isDevice := slices.Contains(meaning, string(source.HoldsDevice)) || !isPosted && c.Role == source.HoldsDevice
		if isDevice && len(f.outline.Rows) > 0 {
			name = f.outline.Rows[0].Cells[i]
		}
	}
	id, _ := fleetview.IDByEndpoint(v, name) // the preview reports a device that cannot be found
	return cmp.Or(id, "0")
}

// examplesOf returns the first different cells of a column.
func (f *importForm) examplesOf(column int) string {
	var cells []string
	for _, row := range f.outline.Rows {
		cell := human.Clip(row.Cells[column], 24)
		if cell != "" && len(cells) < 2 && !slices.Contains(cells, cell) {
			cells = append(cells, cell)
		}
	}
	return strings.Join(cells, " · ")
}

// addName adds the row for a name in the column of the series, unless the form has it.
func (f *importForm) addName(v *web.Visit, name string) {
	var names []string
	for _, row := range f.Names {
		names = append(names, row.Name)
	}
	if len(source.AddSeriesName(names, name)) == len(names) {
		return
	}
	row := postedMeaning(v, "of-"+web.DigestOf(name), name)
	row.IsLate = !slices.Contains(f.outline.SeriesNames(), name)
	unchosen := web.InputOption{Label: "No series: its rows are left out"}
	if source.IsSeries(name) {
		unchosen.Label = "Keep this name as the series"
	}
	f.offer(&row, []web.InputOption{unchosen})
	chosen := f.chosenSeries(&row)
	if chosen != "" {
		f.options.Series = append(f.options.Series, source.Mapping(name, chosen, row.Unit))
	}
	f.Names = append(f.Names, row)
}

// checkMeanings adds a question for each meaning that is missing, or that too many columns have.
func (f *importForm) checkMeanings() {
	count := func(roles ...source.Role) (n int) {
		for _, c := range f.outline.Columns {
			if slices.Contains(roles, c.Role) {
				n++
			}
		}
		return n
	}
	isLong := f.outline.Has(source.HoldsSeries)
	hasOwnSeries := func(r meaningRow) bool { return r.Meaning == newSeries || strings.HasPrefix(r.Meaning, existingSeries) }
	isImported := func(r meaningRow) bool { return r.Meaning != "" || source.IsSeries(r.Name) }
	for _, check := range []struct {
		isOpen   bool
		question string
	}{
		{count(source.HoldsDevice) == 0 && f.options.Device == "", "Which column names the device, or which device do all rows belong to?"},
		{count(source.HoldsTime, source.HoldsDate, source.HoldsOnlyDate) == 0, "Which column has the date?"},
		{count(source.HoldsValues) == 0, "Which columns have values, and of which series?"},
		{isLong && len(f.Names) > 0 && !slices.ContainsFunc(f.Names, isImported), "Which series does each name stand for?"},
		{isLong && (count(source.HoldsValues) > 1 || slices.ContainsFunc(f.Columns, hasOwnSeries)),
			"Which one column has the “Value of the row's series”? Columns cannot have series of their own if the rows name them."},
		{max(count(source.HoldsTime, source.HoldsClock), count(source.HoldsDate, source.HoldsOnlyDate)) > 1, "Which one of the columns with dates or times is meant?"},
		{max(count(source.HoldsDevice), count(source.HoldsSeries), count(source.HoldsUnit), count(source.HoldsType)) > 1,
			"Which one of the columns with the same meaning is meant?"},
	} {
		if check.isOpen {
			f.Open = append(f.Open, check.question)
		}
	}
	for _, row := range f.Columns {
		if !isLong && row.Meaning == string(source.HoldsValues) {
			f.Open = append(f.Open, fmt.Sprintf("Which series do the values in “%s” belong to, or which column names it?", row.Name))
		}
	}
}
