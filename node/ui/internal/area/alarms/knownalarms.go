package alarms

import (
	"cmp"
	"maps"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/ui/internal/kit/fleetsummary"
	"dormouse/node/ui/internal/kit/statelook"
	"dormouse/node/ui/internal/kit/web"
	"dormouse/node/ui/words"
)

// knownAlarms describes the alarms that a list has presented to the user. "Acknowledge all" and "Clear all" change only
// these. Any other alarm that matches the list's filter may have entered it unseen, for example by becoming critical.
type knownAlarms struct {
	asOf       string   // when the list was loaded, in RFC 3339 format
	rows       []string // the alarms that had a row; see describeRow
	isComplete bool     // the list had no other pages

	// limits holds the number of alarms on all pages, by severity. Only a list that depends on device groups has
	// limits, because only there can an alarm enter the list without being changed.
	limits map[string]int64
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
	fields := web.NonEmptyQuery("known", k.asOf, "rows", strings.Join(k.rows, " "), "complete", strconv.FormatBool(k.isComplete))
	for severity, limit := range k.limits {
		fields.Set(severity, strconv.FormatInt(limit, 10))
	}
	return fields
}

// parseKnownAlarms reads the fields of a list. If a confirmation page was opened without a list, the alarms that it
// has counted are the known ones.
func parseKnownAlarms(v *web.Visit) knownAlarms {
	k := knownAlarms{
		asOf: cmp.Or(v.FormValue("known"), v.PostFormValue("before")), rows: strings.Fields(v.FormValue("rows")),
		isComplete: v.FormValue("complete") == "true", limits: map[string]int64{},
	}
	k.rows = k.rows[:min(len(k.rows), web.RowsPerList)]
	for _, severity := range statelook.SeverityOrder {
		if limit, err := strconv.ParseInt(v.FormValue(severity), 10, 64); err == nil {
			k.limits[severity] = limit
		}
	}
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
	switch {
	case k.isComplete:
		n = min(n, int64(len(k.rows)))
	case len(k.limits) > 0:
		n = min(n, sumOf(k.limits))
	}
	return n, err
}

func sumOf(bySeverity map[string]int64) (sum int64) {
	for _, n := range bySeverity {
		sum += n
	}
	return sum
}

// setStatus changes the known alarms among the selected ones. It warns if it changes fewer than the number on the
// button, which is in the form's field "count", or leaves out an alarm that existed when the list was loaded. Newer
// alarms need no warning, because the list has announced them.
func (k knownAlarms) setStatus(v *web.Visit, selection url.Values, to string) error {
	limited, cancel := web.WithTimeout(v, web.PageTimeout*2/3) // leave time to render the page
	defer cancel()
	bySeverity, err := k.changeRows(limited, to)
	if err == nil && !k.isComplete {
		err = k.changeOtherPages(limited, selection, to, bySeverity)
	}
	var remaining int64
	if err == nil {
		remaining, err = countAlarms(limited, k.until("createdTo", selection))
	}
	if err != nil {
		return describeInterruption(err, limited.Context().Err() != nil)
	}
	changed := sumOf(bySeverity)
	promised, _ := strconv.ParseInt(v.PostFormValue("count"), 10, 64) // 0 if the button shows no number
	const reason = "The list changed after the page was loaded, so "
	switch {
	case changed >= promised && remaining == 0:
	case changed == 0:
		return &web.Error{Status: http.StatusConflict, Message: reason + "no alarm was " + strings.ToLower(to) + "."}
	default:
		v.Warnings = append(v.Warnings, reason+"some alarms were left as they are. This action "+strings.ToLower(to)+" "+
			words.Count(changed, "alarm")+". Check the others before you press the button again.")
	}
	return nil
}

// changeRows changes the alarms that still have the severity and the status of their rows, even if they have been
// repeated. It returns their number by severity.
func (k knownAlarms) changeRows(v *web.Visit, to string) (changed map[string]int64, err error) {
	changed = map[string]int64{}
	for _, row := range k.rows {
		id, _, _ := strings.Cut(row, ".")
		var a fleetsummary.Alarm
		err = v.Get(alarmPath(id), nil, &a)
		if err == nil && describeRow(&a) == row && a.Status != to {
			err = v.Do(http.MethodPut, alarmPath(id), map[string]string{"status": to}, nil)
			changed[a.Severity]++
		}
		if err != nil && !web.IsNotFound(err) {
			return nil, err
		}
	}
	return changed, nil
}

// changeOtherPages changes the selected alarms that have not changed since the list was loaded, and adds their numbers
// to changed. It leaves out a severity whose alarms would exceed their limit.
func (k knownAlarms) changeOtherPages(v *web.Visit, selection url.Values, to string, changed map[string]int64) error {
	for _, severity := range statelook.SeverityOrder {
		if selection.Has("severity") && selection.Get("severity") != severity {
			continue
		}
		unchanged := k.until("lastUpdatedTo", selection)
		unchanged.Set("severity", severity)
		n, err := countAlarms(v, unchanged)
		if err != nil {
			return err
		}
		limit, hasLimit := k.limits[severity]
		if n == 0 || hasLimit && changed[severity]+n > limit {
			continue
		}
		err = v.Do(http.MethodPut, web.WithQuery(platform.AlarmsPath, unchanged), map[string]string{"status": to}, nil)
		if err != nil {
			return err
		}
		changed[severity] += n
	}
	return nil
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
