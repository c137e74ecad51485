package mail_test

import (
	"context"
	"io"
	"slices"
	"testing"

	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/service/dataout/mail"
)

// boundSelector selects the device 7 for a stored selection, and nothing otherwise.
type boundSelector struct{}

func (boundSelector) SelectDevices(_ context.Context, s search.Search) (*api.DeviceSet, error) {
	if !s.IsStored {
		return api.NewDeviceSet(nil), nil
	}
	return api.NewDeviceSet([]ids.Object{7}), nil
}

func TestAnAlarmReportListsTheDevicesOfItsStoredFilter(t *testing.T) {
	t.Parallel()
	level := format.Ninth
	var written api.AlarmFilter
	x := mail.AlarmExporter{
		Source:      func(string) mail.AlarmSource { return nil },
		Devices:     func(string) api.DeviceSelector { return boundSelector{} },
		FormatLevel: func() format.Level { return level },
		WriteTable: func(_ context.Context, _ io.Writer, _ mail.AlarmSource, f api.AlarmFilter, _ mail.ReportExport) error {
			written = f
			return nil
		},
	}
	for query, isValid := range map[string]bool{"q=hw:M200": true, "q=": false, "q=stat:late": false, "q=a&q=b": false} {
		err := x.Check(t.Context(), "", query, mail.ReportDay)
		if (err == nil) != isValid {
			t.Errorf("the query %q gives the error %v", query, err)
		}
	}
	export := mail.ReportExport{Query: "q=hw:M200", Devices: search.Selection{Text: "hw:M200"}.Search()}
	_, err := x.Write(t.Context(), io.Discard, export)
	if err != nil || written.Devices == nil || !slices.Equal(written.Devices.IDs, []ids.Object{7}) {
		t.Errorf("the report selects %v, with the error %v", written.Devices, err)
	}
	level = format.Ninth - 1
	if x.Check(t.Context(), "", export.Query, mail.ReportDay) == nil {
		t.Error("a filter is accepted while nodes of the last release may be running")
	}
}
