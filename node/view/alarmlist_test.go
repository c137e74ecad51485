package view

import (
	"context"
	"errors"
	"io"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/node/api"
	"dormouse/node/core/owner"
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

// slowPages takes 10 ms for each page, and notes when it was asked for it.
type slowPages struct {
	pages
	askedAt []time.Time
}

func (s *slowPages) Alarms(ctx context.Context, f api.AlarmFilter, page api.Page) (api.List[platform.Alarm], error) {
	s.askedAt = append(s.askedAt, time.Now())
	<-time.After(10 * time.Millisecond)
	return s.pages.Alarms(ctx, f, page)
}

func TestWriteRestsBetweenPagesWhileDevicesWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		source := slowPages{pages: make(pages, 2)}
		pacer := owner.Pacer{Pressure: func() owner.Pressure { return owner.PressureWaiting }}
		err := pacer.Run(t.Context(), owner.ExportWork, func(ctx context.Context) error {
			return WriteAlarms(ctx, table.CSV(io.Discard), &source, api.AlarmFilter{}, time.UTC)
		})
		if err != nil || source.askedAt[1].Sub(source.askedAt[0]) != 40*time.Millisecond {
			t.Errorf("the pages were requested at %v, want a rest as long as three pages: %v", source.askedAt, err)
		}
	})
}

func TestWriteHasNoLimit(t *testing.T) {
	const pageCount = 30
	page := api.List[platform.Alarm]{Items: make([]platform.Alarm, platform.MaxPageSize)}
	var file strings.Builder
	out := table.CSV(&file)
	err := WriteAlarms(t.Context(), out, slices.Repeat(pages{page}, pageCount), api.AlarmFilter{}, time.UTC)
	err = errors.Join(err, out.Close())
	if lines := strings.Count(file.String(), "\n"); err != nil || lines != 1+pageCount*platform.MaxPageSize {
		t.Errorf("%d lines: %v", lines, err)
	}
}
