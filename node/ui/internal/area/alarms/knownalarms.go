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
	"dormouse/node/ui/internal/kit/fleetsummary"
	"dormouse/node/ui/internal/kit/forms"
	"dormouse/node/ui/internal/kit/web"
	"dormouse/node/ui/words"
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
func rowKey(a *fleetsummary.Alarm) string { return a.ID + "." + a.Severity + "." + a.Status }

func newKnownAlarms(loaded time.Time, rows []fleetsummary.Alarm, isComplete bool) knownAlarms {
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
func (k knownAlarms) HiddenFields() []forms.Choice {
	fields := k.Fields()
	return forms.HiddenFields(fields, slices.Sorted(maps.Keys(fields))...)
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
	var countedUntil time.Time // rows that were last updated before this time are in the count of all pages
	if !k.isComplete {
		countedUntil, _ = time.Parse(time.RFC3339Nano, k.asOf)
		n, err = countAlarms(v, k.until("lastUpdatedTo", selection))
	}
	if err != nil {
		return 0, err
	}
	err = k.eachUnchangedRow(v, func(a *fleetsummary.Alarm) error {
		if !a.LastUpdated.Before(countedUntil) {
			n++
		}
		return nil
	})
	return n, err
}

// eachUnchangedRow calls visit for each alarm that still has the severity and the status of its row, even if it has
// been repeated. It ignores alarms that have been deleted.
func (k knownAlarms) eachUnchangedRow(v *web.Visit, visit func(*fleetsummary.Alarm) error) error {
	for _, row := range k.rows {
		id, _, _ := strings.Cut(row, ".")
		var a fleetsummary.Alarm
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

// setStatus changes the known alarms among the selected ones. It warns if it leaves out an alarm that existed when the
// list was loaded, or changes another number than that on the button, which is in the form's field "count". Newer
// alarms need no warning, because the list has announced them.
func (k knownAlarms) setStatus(v *web.Visit, selection url.Values, to string) error {
	limited, cancel := web.WithTimeout(v, web.PageTimeout*2/3) // leave time to render the page
	defer cancel()
	uncounted, err := k.describeUncounted(limited, selection, to)
	if err != nil {
		return err
	}
	changed, remaining, err := k.change(limited, selection, to)
	if err != nil {
		return describeInterruption(err, limited.Context().Err() != nil)
	}
	if uncounted != "" {
		v.Warnings = append(v.Warnings, "This action also "+strings.ToLower(to)+" "+uncounted+".")
	}
	promised, _ := strconv.ParseInt(v.PostFormValue("count"), 10, 64) // 0 if the button shows no number
	const reason = "The list changed after the page was loaded"
	result := "This action " + strings.ToLower(to) + " " + words.Count(changed, "alarm") + "."
	switch {
	case changed > promised && promised > 0 && remaining == 0 && uncounted == "":
		v.Warnings = append(v.Warnings, reason+". "+result+" That is more than the number on its button.")
	case changed >= promised && remaining == 0:
	case changed == 0:
		return &web.Error{Status: http.StatusConflict, Message: reason + ", so no alarm was " + strings.ToLower(to) + "."}
	case remaining == 0:
		v.Warnings = append(v.Warnings, reason+". "+result+" The others had already been changed, or had left the list.")
	default:
		v.Warnings = append(v.Warnings, reason+", so some alarms were left as they are. "+result+
			" It left "+words.Count(remaining, "alarm")+" that had been repeated, changed or added to the list. "+
			"Check the list before you press the button again.")
	}
	return nil
}

// change changes the known alarms. It returns their number, and the number of selected alarms that remain although
// they existed when the list was loaded.
func (k knownAlarms) change(v *web.Visit, selection url.Values, to string) (changed, remaining int64, err error) {
	existing := k.until("createdTo", selection)
	before, err := countAlarms(v, existing)
	if err != nil {
		return 0, 0, err
	}
	inBulk, err := k.changeOtherPages(v, selection, to) // before the rows, to follow the check of the members closely
	if err != nil {
		return 0, 0, err
	}
	listed, err := k.changeRows(v, to)
	if err != nil {
		return 0, 0, err
	}
	remaining, err = countAlarms(v, existing)
	if k.isComplete {
		return listed, remaining, err
	}
	// The bulk change skips an alarm that is repeated after it was counted, so inBulk can be too high.
	return max(listed, min(inBulk+listed, before-remaining)), remaining, err
}

// changeRows changes the alarms whose rows are unchanged, and returns their number.
func (k knownAlarms) changeRows(v *web.Visit, to string) (changed int64, err error) {
	err = k.eachUnchangedRow(v, func(a *fleetsummary.Alarm) error {
		if a.Status == to {
			return nil
		}
		changed++
		return v.Do(http.MethodPut, alarmPath(a.ID), map[string]string{"status": to}, nil)
	})
	return changed, err
}

// changeOtherPages changes the selected alarms that have not changed since the list was loaded, and returns their
// number. It does nothing if the list had only one page, because changeRows then covers all known alarms.
func (k knownAlarms) changeOtherPages(v *web.Visit, selection url.Values, to string) (int64, error) {
	if k.isComplete {
		return 0, nil
	}
	unchanged := k.until("lastUpdatedTo", selection)
	n, err := countAlarms(v, unchanged)
	if err != nil || n == 0 {
		return 0, err
	}
	return n, v.Do(http.MethodPut, web.WithQuery(platform.AlarmsPath, unchanged), map[string]string{"status": to}, nil)
}

// describeInterruption replaces a server error, which a page would present with the words "Nothing was changed".
func describeInterruption(err error, isTimeout bool) error {
	cause := web.AsError(err)
	reason := cause.Message
	switch {
	case isTimeout, cause.Status == http.StatusServiceUnavailable, cause.Status == http.StatusGatewayTimeout:
		reason = "There were too many alarms for one request, or a part of the cluster did not respond."
	case cause.Status < http.StatusInternalServerError:
		return err
	}
	return &web.Error{
		Status:  http.StatusAccepted,
		Message: "Some or all of the alarms may not have been changed. Check them, and try again. " + reason,
	}
}
