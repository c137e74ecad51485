package admin

import (
	"bytes"
	"cmp"
	"net/http"
	"time"

	"dormouse/node/api"
	"dormouse/node/core/table"
	"dormouse/node/view"
)

// alarmTable responds with the matching alarms as a CSV file or an Excel workbook. The table has all of them, unless
// the request has a pageSize. In that case it has one page, and the Link header points to the next page.
func (s *site) alarmTable(
	w http.ResponseWriter, r *http.Request, q *parameters, f api.AlarmFilter, g paging,
) (_ answer, err error) {
	form := q.format(r)
	zone := cmp.Or(q.local, time.UTC)
	if q.err != nil {
		return answer{}, q.err
	}
	var body bytes.Buffer
	var t table.Writer
	if form == mediaCSV {
		t = table.Download(&body)
		form = mediaCSV + "; charset=utf-8"
	} else {
		t = table.Excel(&body, view.AlarmSheet)
	}
	t = tableFor(callerOf(r), t)
	next := ""
	if q.text("pageSize") == "" {
		err = view.WriteAlarms(r.Context(), t, s.telemetry(r), f, zone)
	} else {
		next, err = s.writeAlarmPage(r, t, f, g, zone)
	}
	closeErr := t.Close()
	if err = cmp.Or(err, closeErr); err != nil {
		return answer{}, err
	}
	w.Header().Set("Content-Disposition", `attachment; filename="alarms.`+q.text("format")+`"`)
	return answer{status: http.StatusOK, form: form, body: body.Bytes(), next: next}, nil
}

// writeAlarmPage writes a header and one page of alarms to a table. It returns the address of the next page, or ""
// after the last page.
func (s *site) writeAlarmPage(
	r *http.Request, t table.Writer, f api.AlarmFilter, g paging, zone *time.Location,
) (next string, err error) {
	list, err := s.telemetry(r).Alarms(r.Context(), f, g.page())
	if err != nil {
		return "", err
	}
	if list.Cursor != "" {
		next = linkTo(r, g.number+1, g.size, list.Cursor)
	}
	headerErr := view.WriteAlarmHeader(t)
	rowsErr := view.WriteAlarmRows(t, list.Items, zone)
	return next, cmp.Or(headerErr, rowsErr)
}
