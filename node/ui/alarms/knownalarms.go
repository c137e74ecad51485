package alarms

import (
	"cmp"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
)

// knownAlarms describes the alarms that a list has presented to the user. "Acknowledge all" and "Clear all" change only
// these. Any other alarm that matches the list's filter may have entered it unseen, for example by becoming critical.
type knownAlarms struct {
	asOf       string   // when the list was loaded, in RFC 3339 format
	rows       []string // the alarms that had a row; see rowKey
	isComplete bool     // the list had no other pages

	// The alarms on other pages are known only by the time of their last change. An alarm can also enter a list without
	// a later change, so a list that has other pages has two more fields.
	members string // the result of readMembersDigest; see checkMembers
	counted string // the result of formatCounts or countActiveAlarmsOf; see describeUncounted
}

// rowKey identifies an alarm together with the severity and the status that its row shows.
func rowKey(a *fleetview.Alarm) string { return a.ID + "." + a.Severity + "." + a.Status }

func newKnownAlarms(loaded time.Time, rows []fleetview.Alarm, isComplete bool) knownAlarms {
	k := knownAlarms{asOf: loaded.UTC().Format(time.RFC3339Nano), isComplete: isComplete}
	for i := range rows {
		if !rows[i].CreationTime.After(loaded) { // a newer alarm gets no row
			k.rows = append(k.rows, rowKey(&rows[i]))
		}
	}
	return k
}

// Fields returns the form fields or URL parameters that parseKnownAlarms reads.
func (k knownAlarms) Fields() url.Values {
	return web.NonEmptyQuery("known", k.asOf, "rows", strings.Join(k.rows, " "),
		"complete", strconv.FormatBool(k.isComplete), "members", k.members, "counted", k.counted)
}

// HiddenFields returns Fields for the template "hidden-fields".
func (k knownAlarms) HiddenFields() []web.Choice {
	fields := k.Fields()
	return web.HiddenFields(fields, slices.Sorted(maps.Keys(fields))...)
}

// parseKnownAlarms reads the fields of a list. If a confirmation page was opened without a list, the alarms that it
// has counted are the known ones.
func parseKnownAlarms(v *web.Visit) knownAlarms {
	k := knownAlarms{
		asOf: cmp.Or(v.FormValue("known"), v.PostFormValue("before")), rows: strings.Fields(v.FormValue("rows")),
		isComplete: v.FormValue("complete") == "true", members: v.FormValue("members"), counted: v.FormValue("counted"),
	}
	k.rows = k.rows[:min(len(k.rows), web.RowsPerList)]
	return k
}

// until returns a copy of an API query in which the given parameter has the time of the list.
func (k knownAlarms) until(parameter string, selection url.Values) url.Values {
	q := maps.Clone(selection)
	q.Set(parameter, k.asOf)
	return q
}

func countAlarms(v *web.Visit, selection url.Values) (n int64, err error) {
	err = v.Get(platform.AlarmsPath+"/count", selection, &n)
	return n, err
}

// count returns the number of the selected alarms that setStatus would clear now.
func (k knownAlarms) count(v *web.Visit, selection url.Values) (n int64, err error) {
	var countedUntil time.Time // n already includes the rows whose alarms were last updated before this time
	if !k.isComplete {
		countedUntil, _ = time.Parse(time.RFC3339Nano, k.asOf)
		n, err = countAlarms(v, k.until("lastUpdatedTo", selection))
	}
	if err != nil {
		return 0, err
	}
	err = k.eachUnchangedRow(v, func(a *fleetview.Alarm) error {
		if !a.LastUpdated.Before(countedUntil) {
			n++
		}
		return nil
	})
	return n, err
}

// eachUnchangedRow calls visit for each alarm that still has the severity and the status of its row, even if it has
// been repeated. It ignores alarms that have been deleted.
func (k knownAlarms) eachUnchangedRow(v *web.Visit, visit func(*fleetview.Alarm) error) error {
	for _, row := range k.rows {
		id, _, _ := strings.Cut(row, ".")
		var a fleetview.Alarm
		err := v.Get(alarmPath(id), nil, &a)
		if err == nil && rowKey(&a) == row {
			err = visit(&a)
		}
		if err != nil && !web.IsNotFound(err) {
			return err
		}
	}
	return nil
}

// checkMembers returns an error if the list covers other devices than when it was loaded.
func (k knownAlarms) checkMembers(v *web.Visit, group string) error {
	if k.members == "" {
		return nil
	}
	current, err := readMembersDigest(v, group)
	if err != nil || current == k.members {
		return err
	}
	return &web.Error{
		Status: http.StatusConflict,
		Message: "The alarms stay as they are, because devices may have joined or left the list since it was loaded. " +
			"Check the current list, and press its button again.",
	}
}
