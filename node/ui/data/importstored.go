package data

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/node/client"
	"dormouse/node/service/historyimport"
	"dormouse/node/service/historyimport/source"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
)

// This file makes the settings of an import fit what the tenant has stored.

// storedForm is the type and the unit of the newest reading of a series.
type storedForm struct{ measurementType, unit string }

// continueSeries returns the unit and the type with which readings continue a series, so that queries and retention rules
// treat them like its other readings. The unit is the typed one, unless the series has another spelling of the file's unit.
// rowName is the name that the rows have for the series, if they have one.
func (f *importForm) continueSeries(v *web.Visit, name, typedUnit, columnUnit, rowName string) (unit, measurementType string) {
	stored := f.storedFormOf(v, name)
	if stored == (storedForm{}) {
		return typedUnit, ""
	}
	if f.options.Type == "" {
		measurementType = stored.measurementType
	}
	isOther := func(unit string) bool { return !series.IsSameUnit(unit, stored.unit) }
	fits := !isOther(cmp.Or(typedUnit, columnUnit))
	if typedUnit == "" && f.outline.Has(source.HoldsUnit) { // a stated unit would refuse the rows that have another one
		fits = !v.PostForm.Has(historyimport.ParamOtherUnits) && !slices.ContainsFunc(f.unitCells(rowName), isOther)
	}
	if fits {
		return stored.unit, measurementType
	}
	return typedUnit, measurementType
}

// storedFormOf prefers the readings of the file's first device. It returns the zero value for a series without readings.
func (f *importForm) storedFormOf(v *web.Visit, name string) storedForm {
	form, exists := f.stored[name]
	if !exists {
		return storedForm{}
	}
	if form != nil {
		return *form
	}
	limited, cancel := web.WithTimeout(v, previewTimeout)
	defer cancel()
	var found storedForm
	var err error
	device := f.firstDevice(v)
	if device != "0" {
		found, err = readStoredForm(limited, name, device)
	}
	if err == nil && found.measurementType == "" {
		found, err = readStoredForm(limited, name, "")
	}
	if err != nil && f.options.Type == "" && !f.outline.Has(source.HoldsType) {
		f.Open = append(f.Open, fmt.Sprintf("Which type do the measurements of %s have? It could not be read, so enter it under “%s”.", name, readingFold))
	}
	f.stored[name] = &found
	return found
}

// readStoredForm reads the newest reading of a series. The device is "" for all devices.
func readStoredForm(v *web.Visit, name, device string) (storedForm, error) {
	fragment, last, _ := strings.Cut(name, ".")
	query := web.NonEmptyQuery("source", device, "valueFragmentType", fragment, "valueFragmentSeries", last,
		"dateFrom", "1970-01-01", "revert", "true", "pageSize", "1")
	newest, _, err := web.GetListPage[client.Measurement](v, platform.MeasurementsPath, platform.MeasurementsList, query)
	for _, m := range newest {
		for _, value := range m.Values {
			if value.Fragment == fragment && value.Series == last {
				return storedForm{m.Type, value.Unit}, nil
			}
		}
	}
	return storedForm{}, err
}

func (f *importForm) columnOf(role source.Role) int {
	return slices.IndexFunc(f.outline.Columns, func(c source.OutlineColumn) bool { return c.Role == role })
}

// unitOfValues returns the unit of the one column of values in a table whose rows name their series.
func (f *importForm) unitOfValues() string {
	at := f.columnOf(source.HoldsValues)
	if at < 0 {
		return ""
	}
	return cmp.Or(f.outline.Columns[at].Unit, f.outline.Columns[at].HeaderUnit)
}

// unitCells returns the sample's cells in the column of the unit, for the rows that have a name for their series, or for all.
func (f *importForm) unitCells(rowName string) (units []string) {
	unit, names := f.columnOf(source.HoldsUnit), f.columnOf(source.HoldsSeries)
	for _, row := range f.outline.Rows {
		if names < 0 || strings.TrimSpace(row.Cells[names]) == rowName {
			units = append(units, row.Cells[unit])
		}
	}
	return units
}

// externalIDTypes suggests the types of the external IDs that the first few devices have.
func externalIDTypes(v *web.Visit) []web.InputOption {
	limited, cancel := web.WithTimeout(v, web.SidebarTimeout)
	defer cancel()
	found, _ := fleetview.FindDevices(limited, "", "", maxDeviceLookups) // without suggestions, the user types the type
	var types []string
	for _, d := range found.Devices {
		var list platform.ExternalIDList
		_ = limited.Get(platform.GlobalIDsPath+"/"+d.ID+"/externalIds", nil, &list)
		for _, id := range list.IDs {
			types = append(types, id.Type)
		}
	}
	slices.Sort(types)
	return plainOptions(slices.Compact(types))
}
