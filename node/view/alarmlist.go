package view

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/core/table"
)

// alarmPageBytes limits the alarms that WriteAlarms holds at once.
const alarmPageBytes = 16 << 20

// AlarmSheet is the name for the sheet of an Excel workbook that holds the table.
const AlarmSheet = "alarms"

// AlarmSource lists the alarms of a tenant. A page may be short or empty even though more pages follow.
type AlarmSource interface {
	Alarms(ctx context.Context, f api.AlarmFilter, p api.Page) (api.List[platform.Alarm], error)
}

// WriteAlarms writes a header and a row for each matching alarm, with times in the given zone. It does not close the
// table. After an error, the caller must discard the table. If ctx carries an owner.Pass, WriteAlarms pauses after each
// page.
func WriteAlarms(ctx context.Context, t table.Writer, s AlarmSource, f api.AlarmFilter, zone *time.Location) error {
	if err := WriteAlarmHeader(t); err != nil {
		return err
	}
	page := api.Page{Size: platform.MaxPageSize, MaxBytes: alarmPageBytes}
	for {
		list, err := s.Alarms(ctx, f, page)
		if err != nil {
			return err
		}
		if err := WriteAlarmRows(t, list.Items, zone); err != nil || list.Cursor == "" {
			return err
		}
		if err := owner.Pause(ctx); err != nil {
			return err
		}
		page.Cursor = list.Cursor
	}
}

// WriteAlarmHeader writes the names of the columns.
func WriteAlarmHeader(t table.Writer) error {
	var cells []table.Cell
	for _, name := range []string{
		"time", "source", "device_name", "severity", "status", "type", "text", "count", "first_time", "id",
	} {
		cells = append(cells, table.Text(name))
	}
	if err := t.Row(cells...); err != nil {
		return fmt.Errorf("writing the header of the alarm table: %w", err)
	}
	return nil
}

// WriteAlarmRows writes a row for each alarm, with times in the given zone.
func WriteAlarmRows(t table.Writer, alarms []platform.Alarm, zone *time.Location) error {
	timeCell := func(at time.Time) table.Cell { return table.Text(at.In(zone).Format("2006-01-02T15:04:05.000Z07:00")) }
	for i := range alarms {
		a := &alarms[i]
		err := t.Row(timeCell(a.Time), table.Text(a.Source.String()), table.Text(a.Name),
			table.Text(a.Severity.String()), table.Text(a.Status.String()), table.Text(a.Type), table.Text(a.Text),
			table.Number(strconv.FormatUint(a.Count, 10)), timeCell(a.First), table.Text(a.ID))
		if err != nil {
			return fmt.Errorf("writing alarm %s to the table: %w", a.ID, err)
		}
	}
	return nil
}
