package alarms

import (
	"cmp"
	"maps"
	"math"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/ui/internal/kit/fleetsummary"
	"dormouse/node/ui/internal/kit/web"
)

// knownAlarms describes the alarms that a list has presented to the user. "Acknowledge all" and "Clear all" change only
// these. Any other alarm that matches the list's filter may have entered it unseen, for example by becoming critical.
type knownAlarms struct {
	asOf       string   // when the list was loaded, in RFC 3339 format
	rows       []string // the alarms that had a row; see describeRow
	isComplete bool     // the list had no other pages
	limit      int64    // the largest number of alarms that may be changed
}

// describeRow identifies an alarm together with the severity and the status that its row shows.
func describeRow(a *fleetsummary.Alarm) string { return a.ID + "." + a.Severity + "." + a.Status }

func newKnownAlarms(loaded time.Time, rows []fleetsummary.Alarm, isComplete bool) knownAlarms {
	k := knownAlarms{asOf: loaded.UTC().Format(time.RFC3339Nano), isComplete: isComplete}
	for i := range rows {
		k.rows = append(k.rows, describeRow(&rows[i]))
	}
	return k
}

// Fields returns the form fields or URL parameters that parseKnownAlarms reads.
func (k knownAlarms) Fields() url.Values {
	return web.NonEmptyQuery("known", k.asOf, "rows", strings.Join(k.rows, " "), "complete", strconv.FormatBool(k.isComplete))
}

// parseKnownAlarms reads the fields of a list, and the number on the button from the field "count". If a confirmation
// page was opened without a list, the alarms that it has counted are the known ones.
func parseKnownAlarms(v *web.Visit) knownAlarms {
	k := knownAlarms{
		asOf: cmp.Or(v.FormValue("known"), v.PostFormValue("before")), rows: strings.Fields(v.FormValue("rows")),
		isComplete: v.FormValue("complete") == "true", limit: math.MaxInt64,
	}
	if count, err := strconv.ParseInt(v.PostFormValue("count"), 10, 64); err == nil {
		k.limit = count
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

// count returns the largest number of the selected alarms that setStatus could change now.
func (k knownAlarms) count(v *web.Visit, selection url.Values) (int64, error) {
	n, err := countAlarms(v, k.until("createdTo", selection))
	if k.isComplete {
		n = min(n, int64(len(k.rows)))
	}
	return n, err
}

// setStatus changes the known alarms among the selected ones. It warns if it leaves out an alarm that existed when
// the list was loaded. Newer alarms need no warning, because the list has announced them.
func (k knownAlarms) setStatus(v *web.Visit, selection url.Values, to string) error {
	limited, cancel := web.WithTimeout(v, web.PageTimeout*2/3) // leave time to render the page
	defer cancel()
	changed, skipped, err := k.changeRows(limited, to)
	if err == nil && !k.isComplete {
		err = k.changeOtherPages(limited, selection, to, k.limit-changed)
	}
	var remaining int64
	if err == nil {
		remaining, err = countAlarms(limited, k.until("createdTo", selection))
	}
	if err != nil {
		return describeInterruption(err, limited.Context().Err() != nil)
	}
	if skipped+remaining > 0 {
		v.Warnings = append(v.Warnings, "Some alarms were left as they are, because they or the list of matching alarms "+
			"changed after the page was loaded. Check them before you press the button again.")
	}
	return nil
}

// changeRows changes the alarms that still have the severity and the status of their rows, even if they have been
// repeated. It counts an alarm as skipped if it differs from its row, and is neither cleared nor in the wanted status.
func (k knownAlarms) changeRows(v *web.Visit, to string) (changed, skipped int64, err error) {
	for _, row := range k.rows {
		id, _, _ := strings.Cut(row, ".")
		var a fleetsummary.Alarm
		err = v.Get(alarmPath(id), nil, &a)
		switch {
		case err != nil, a.Status == to, a.Status == "CLEARED":
		case describeRow(&a) != row:
			skipped++
		default:
			err = v.Do(http.MethodPut, alarmPath(id), map[string]string{"status": to}, nil)
			changed++
		}
		if err != nil && !web.IsNotFound(err) {
			return changed, skipped, err
		}
	}
	return changed, skipped, nil
}

// changeOtherPages changes the selected alarms that have not changed since the list was loaded. If there are more than
// limit, it changes none. That happens if a device has joined the selected group or the user's groups.
func (k knownAlarms) changeOtherPages(v *web.Visit, selection url.Values, to string, limit int64) error {
	unchanged := k.until("lastUpdatedTo", selection)
	n, err := countAlarms(v, unchanged)
	if err != nil || n == 0 || n > limit {
		return err
	}
	return v.Do(http.MethodPut, web.WithQuery(platform.AlarmsPath, unchanged), map[string]string{"status": to}, nil)
}

// describeInterruption replaces a server error, which a page would present with the words "Nothing was changed".
func describeInterruption(err error, isTimeout bool) error {
	cause := web.AsError(err)
	if cause.Status < http.StatusInternalServerError && !isTimeout {
		return err
	}
	reason := cause.Message
	if isTimeout {
		reason = "The request ran out of time, because there are very many alarms or some shards do not respond."
	}
	return &web.Error{
		Status:  http.StatusAccepted,
		Message: "Some or all of the alarms may not have been changed. Check them, and try again. " + reason,
	}
}
