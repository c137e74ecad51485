package view

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"testing"
	"time"

	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/node/api"
	"dormouse/node/core/table"
)

// pages is an AlarmSource that returns fixed pages.
type pages []api.List[platform.Alarm]

func (p pages) Alarms(_ context.Context, _ api.AlarmFilter, page api.Page) (api.List[platform.Alarm], error) {
	at, _ := strconv.Atoi(page.Cursor)
	list := p[at]
	if at+1 < len(p) {
		list.Cursor = strconv.Itoa(at + 1)
	}
	return list, nil
}

func TestWriteFollowsAllPages(t *testing.T) {
	at := time.Date(2026, 10, 25, 6, 30, 0, 0, time.UTC)
	leak := platform.Alarm{
		ID: "a", Source: 7, Name: "=n1", Type: "leak", Text: "Leak, 3 l/h", Severity: series.Major,
		Status: series.Active, Time: at, First: at.Add(-time.Hour), Count: 2,
	}
	var file strings.Builder
	out, page := table.CSV(&file), api.List[platform.Alarm]{Items: []platform.Alarm{leak}}
	err := WriteAlarms(t.Context(), out, pages{page, {}, page}, api.AlarmFilter{}, time.FixedZone("", 3600))
	const row = `2026-10-25T07:30:00.000+01:00,7,'=n1,MAJOR,ACTIVE,leak,"Leak, 3 l/h",2,` +
		"2026-10-25T06:30:00.000+01:00,a\r\n"
	const want = "time,source,device_name,severity,status,type,text,count,first_time,id\r\n" + row + row
	if err = errors.Join(err, out.Close()); err != nil || file.String() != want {
		t.Errorf("%v\n%s\nwant\n%s", err, file.String(), want)
	}
}

func TestWriteRejectsTooManyAlarms(t *testing.T) {
	long := platform.Alarm{Text: strings.Repeat("x", 1<<20)}
	large := api.List[platform.Alarm]{}
	for range MaxAlarmBytes>>20 + 1 {
		large.Items = append(large.Items, long)
	}
	for name, source := range map[string]pages{"number": {{Total: MaxAlarms + 1}}, "size": {large}} {
		err := WriteAlarms(t.Context(), table.CSV(new(strings.Builder)), source, api.AlarmFilter{}, time.UTC)
		if !errors.Is(err, api.ErrUnprocessable) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
