package view

import (
	"cmp"
	"context"
	"io"

	"dormouse/node/api"
	"dormouse/node/core/table"
	"dormouse/node/service/dataout/mail"
)

// WriteAlarmReport writes the file of an alarm report.
func WriteAlarmReport(ctx context.Context, w io.Writer, s mail.AlarmSource, f api.AlarmFilter, e mail.ReportExport) error {
	var t table.Writer
	if e.Format == mail.CSV {
		t = table.Download(w)
	} else {
		t = table.Excel(w, AlarmSheet)
	}
	err := WriteAlarms(ctx, t, s, f, e.Zone)
	closeErr := t.Close()
	return cmp.Or(err, closeErr)
}
