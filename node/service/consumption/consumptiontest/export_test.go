package consumptiontest_test

import (
	"archive/zip"
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/internal/domain/search"
	"dormouse/internal/testkit/suite"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/service/consumption"
)

func TestExportHasAttributeColumns(t *testing.T) {
	f := newFixture(t)
	n1, n2, g := f.addMeters()
	var file strings.Builder
	if err := f.Export(t.Context(), &file, f.query(longDay), consumption.CSV); err != nil {
		t.Fatal(err)
	}
	want := fmt.Sprintf("\ufeffid,name,period,value,unit,unallocated,readings,expected,flags,attr.customer,attr.street\r\n"+
		"%s,g,2026-10-25,,l,0,0,50,missing,,\r\n"+
		"%s,n1,2026-10-25,500,l,0,50,50,,004711,\r\n"+
		"%s,n2,2026-10-25,480,l,0,48,50,gap,,\"'=Quay, 1\"\r\n", g, n1, n2)
	if file.String() != want {
		t.Errorf("got\n%s\nwant\n%s", &file, want)
	}
}

// newLargeFixture has more devices than a JSON response or one block of an export can have.
func newLargeFixture(t *testing.T) *fixture {
	f := newFixture(t)
	for i := range consumption.MaxDevices + 1 {
		f.addDevice("meter-"+strconv.Itoa(i), nil)
	}
	return f
}

func TestLargeExportHasEveryDeviceInOrder(t *testing.T) {
	f := newLargeFixture(t)
	var file bytes.Buffer
	if err := f.Export(t.Context(), &file, f.query(longDay), consumption.CSV); err != nil {
		t.Fatal(err)
	}
	rows, err := csv.NewReader(&file).ReadAll()
	if err != nil || len(rows) != len(f.devices)+1 {
		t.Fatalf("%d rows, %v", len(rows), err)
	}
	for i, row := range rows[1:] {
		if row[0] != f.devices[i].ID || row[1] != f.devices[i].Name {
			t.Fatalf("row %d is %v", i, row)
		}
	}
	err = f.Export(t.Context(), &file, f.query("dateFrom=2026-01-01&"+longDay), consumption.Excel)
	if wantRefusal(t, "three million rows", err, 422, "the limit is 1048575. Export CSV"); file.Len() > 0 {
		t.Error("the rejected export has written something")
	}
}

// lineCounter counts the lines that are written to it.
type lineCounter struct{ lines int }

func (c *lineCounter) Write(b []byte) (int, error) {
	c.lines += bytes.Count(b, []byte("\n"))
	return len(b), nil
}

func TestCSVCanHaveMoreRowsThanASheet(t *testing.T) {
	suite.Integration(t)
	const days = 117
	f := newLargeFixture(t)
	var file lineCounter
	err := f.Export(t.Context(), &file, f.query("dateFrom=2026-07-01&"+longDay), consumption.CSV)
	if err != nil || file.lines != 1+days*len(f.devices) {
		t.Errorf("%d lines: %v", file.lines, err)
	}
}

func TestFailedExportIsNoValidFile(t *testing.T) {
	f := newLargeFixture(t)
	for _, format := range []string{consumption.CSV, consumption.Excel} {
		var file bytes.Buffer
		f.Reader = interceptor{f.node, func(*consumption.Request, *consumption.Part) error {
			if file.Len() > 0 {
				return api.ErrBusy
			}
			return nil
		}}
		if err := f.Export(t.Context(), &file, f.query(longDay), format); !errors.Is(err, api.ErrBusy) {
			t.Fatalf("%s: %v", format, err)
		}
		_, err := zip.NewReader(bytes.NewReader(file.Bytes()), int64(file.Len()))
		if format == consumption.CSV {
			if !strings.HasSuffix(file.String(), "missing\r\n"+consumption.IncompleteMark) {
				t.Errorf("the file ends with %q", file.Bytes()[file.Len()-80:])
			}
			_, err = csv.NewReader(&file).ReadAll()
		}
		if err == nil {
			t.Errorf("the incomplete %s file can be read", format)
		}
	}
}

func TestAnExportRestsWhileDevicesWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const step = 10 * time.Millisecond
		f := newFixture(t)
		for i := range 20 {
			f.addDevice("meter-"+strconv.Itoa(i), nil)
		}
		f.Pacer = &owner.Pacer{Pressure: func() owner.Pressure { return owner.PressureWaiting }}
		var lastRead atomic.Value
		f.Reader = interceptor{f.node, func(r *consumption.Request, _ *consumption.Part) error {
			if !r.IsExport {
				t.Error("the leader is not asked to give way to devices")
			}
			<-time.After(step)
			lastRead.Store(time.Now())
			return nil
		}}
		began := time.Now()
		var untilWritten time.Duration
		err := f.Export(t.Context(), writerFunc(func(b []byte) (int, error) {
			untilWritten = time.Since(began)
			return len(b), nil
		}), f.query(longDay), consumption.CSV)
		worked := lastRead.Load().(time.Time).Sub(began)
		if err != nil || untilWritten != 4*worked {
			t.Errorf("the export worked for %s of %s, want a quarter of the time: %v", worked, untilWritten, err)
		}
	})
}

// writerFunc is an io.Writer that calls itself.
type writerFunc func([]byte) (int, error)

func (w writerFunc) Write(b []byte) (int, error) { return w(b) }

func TestOneExportPerTenant(t *testing.T) {
	f := newFixture(t)
	other := *f.Service
	other.Tenant = "other"
	q, errFull := f.query(longDay), errors.New("the disk is full")
	for _, format := range []string{consumption.CSV, consumption.Excel} {
		err := f.Export(t.Context(), writerFunc(func([]byte) (int, error) {
			wantRefusal(t, "a second export", f.Export(t.Context(), io.Discard, q, format), 429, "Another consumption export")
			if err := other.Export(t.Context(), io.Discard, q, format); err != nil {
				t.Errorf("the export of another tenant: %v", err)
			}
			return 0, errFull
		}), q, format)
		if !errors.Is(err, errFull) {
			t.Errorf("%s: %v", format, err)
		}
	}
}

func TestQueriesOfScheduledReports(t *testing.T) {
	const valid = "q=group:North&series=W.use&unit=l&kind=interval&interval=30m"
	if err := consumption.CheckReportQuery(valid+"&period=day", "month"); err != nil {
		t.Error(err)
	}
	for more, message := range map[string]string{
		"&period=month": "daily report", "&dateFrom=2026-10-01": "the report sets it", "&rolover=9": "unknown parameter",
		"&unit=m3": "more than once", "&by=type": "device or group", "&%": "URL-encoded",
	} {
		wantRefusal(t, more, consumption.CheckReportQuery(valid+more, "day"), 422, message)
	}
	f, berlin := newFixture(t), loadZone(t, "Europe/Berlin")
	f.addMeters()
	date := func(month time.Month, day int) time.Time {
		return time.Date(2026, month, day, 0, 0, 0, 0, berlin).UTC()
	}
	for want, days := range map[string][2]time.Time{
		",n1,2026-10,520,": {date(10, 1), date(11, 1)}, ",n1,2026-10-25,500,": {date(10, 25), date(10, 26)},
	} {
		var file strings.Builder
		if _, err := f.WriteReport(t.Context(), &file, valid, search.Selection{Text: "group:North"}.Search(), days[0], days[1], berlin, "csv", false); err != nil || !strings.Contains(file.String(), want) {
			t.Errorf("the report lacks %s: %v\n%s", want, err, &file)
		}
	}
}
