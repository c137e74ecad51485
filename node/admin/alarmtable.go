package admin

import (
	"bytes"
	"cmp"
	"context"
	"io"
	"net/http"
	"time"

	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/core/table"
	"dormouse/node/view"
)

// alarmTable responds with the matching alarms as a CSV file or an Excel workbook. The table has all of them, unless
// the request has a pageSize. In that case it has one page, and the Link header points to the next page.
func (s *site) alarmTable(
	w http.ResponseWriter, r *http.Request, q *parameters, f api.AlarmFilter, g paging,
) (answer, error) {
	form := q.format(r)
	zone := cmp.Or(q.local, time.UTC)
	if q.err != nil {
		return answer{}, q.err
	}
	open := func(to io.Writer) table.Writer {
		if form == mediaCSV {
			return table.Download(to)
		}
		return tableFor(callerOf(r), table.Excel(to, view.AlarmSheet))
	}
	name := "alarms." + q.text("format")
	if q.text("pageSize") == "" {
		fill := func(t table.Writer) error {
			return s.Pacer.Run(r.Context(), owner.ExportWork, func(ctx context.Context) error {
				return view.WriteAlarms(ctx, t, s.telemetry(r), f, zone)
			})
		}
		return s.streamTable(w, r, wholeTable{area: "alarm", form: form, name: name, open: open, fill: fill}), nil
	}
	var body bytes.Buffer
	t := open(&body)
	next, err := s.writeAlarmPage(r, t, f, g, zone)
	closeErr := t.Close()
	if err = cmp.Or(err, closeErr); err != nil {
		return answer{}, err
	}
	w.Header().Set("Content-Disposition", `attachment; filename="`+name+`"`)
	a := tableAnswer(form, body.Bytes())
	a.next = next
	return a, nil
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
