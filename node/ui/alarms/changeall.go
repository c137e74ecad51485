package alarms

import (
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"dormouse/codec/platform"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// setStatus changes the known alarms among the selected ones. It warns if it leaves out an alarm that existed when the
// list was loaded, or if the number of changed alarms differs from the number on the button, which is in the form's
// field "count". Newer alarms need no warning, because the list has announced them.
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
	if !k.isComplete {
		return k.changeAllPages(v, selection, to)
	}
	changed, err = k.changeRows(v, to)
	if err != nil {
		return 0, 0, err
	}
	remaining, err = countAlarms(v, k.until("createdTo", selection))
	return changed, remaining, err
}

// changeAllPages implements change for a list that has several pages.
func (k knownAlarms) changeAllPages(v *web.Visit, selection url.Values, to string) (changed, remaining int64, err error) {
	existing := k.until("createdTo", selection)
	before, err := countAlarms(v, existing)
	if err != nil {
		return 0, 0, err
	}
	// The bulk change comes first, so that a device has little time to join after checkMembers.
	inBulk, err := k.changeInBulk(v, selection, to)
	if err != nil {
		return 0, 0, err
	}
	listed, err := k.changeRows(v, to)
	if err != nil {
		return 0, 0, err
	}
	remaining, err = countAlarms(v, existing)
	// The bulk change skips an alarm that is repeated after it was counted, so inBulk can be too high. The result is
	// therefore limited to the number of alarms that have left the selection.
	return max(listed, min(inBulk+listed, before-remaining)), remaining, err
}

// changeRows changes the alarms whose rows are unchanged, and returns their number.
func (k knownAlarms) changeRows(v *web.Visit, to string) (changed int64, err error) {
	err = k.eachUnchangedRow(v, func(a *fleetview.Alarm) error {
		if a.Status == to {
			return nil
		}
		changed++
		return v.Do(http.MethodPut, alarmPath(a.ID), map[string]string{"status": to}, nil)
	})
	return changed, err
}

// changeInBulk changes the selected alarms that have not been updated since the list was loaded, and returns their
// number.
func (k knownAlarms) changeInBulk(v *web.Visit, selection url.Values, to string) (int64, error) {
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
