package alarms

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"dormouse/codec/platform"
	"dormouse/node/ui/web"
)

// An alarm that the user has changed keeps its row until the list is opened again, even if it has left the list. Otherwise
// the next alarm would slide under the pointer, and a second click would change that one.

// keptRows holds the IDs of such alarms by their position in the list. Its text has the form "0:ID 3:ID".
type keptRows map[int]string

// keepChangedAlarms puts the alarms that the user has just changed back into a list.
func keepChangedAlarms(v *web.Visit, list []platform.AlarmJSON) ([]platform.AlarmJSON, keptRows) {
	wanted := keptRows{}
	for field := range strings.FieldsSeq(v.Outcome.Rows) {
		position, id, _ := strings.Cut(field, ":")
		if len(wanted) < web.RowsPerList {
			wanted[max(web.AtoiOrZero(position), 0)] = id
		}
	}
	kept := keptRows{}
	for _, position := range slices.Sorted(maps.Keys(wanted)) {
		id := wanted[position]
		if slices.ContainsFunc(list, func(a platform.AlarmJSON) bool { return a.ID == id }) {
			continue
		}
		var alarm platform.AlarmJSON
		err := v.Get(alarmPath(id), nil, &alarm)
		if err != nil { // the alarm has been deleted, or is hidden from the user
			continue
		}
		position = min(position, len(list))
		list = slices.Insert(list, position, alarm)
		kept[position] = id
	}
	return list, kept
}

func (k keptRows) has(id string) bool { return slices.Contains(slices.Collect(maps.Values(k)), id) }

// place tells the row at a position whether it is kept, and which rows are to be kept once its alarm has been changed.
func (k keptRows) place(row *alarmRow, position int) {
	row.IsKept = k.has(row.ID)
	row.IsWatched = !row.IsKept
	row.Place = strconv.Itoa(position) + ":" + row.ID
	row.KeptRows = row.Place
	for _, other := range slices.Sorted(maps.Keys(k)) {
		if other != position && len(k) < web.RowsPerList {
			row.KeptRows += " " + strconv.Itoa(other) + ":" + k[other]
		}
	}
}
