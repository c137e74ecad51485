package historyimport

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/iotest"
	"time"

	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/internal/domain/provision"
	"dormouse/internal/testkit/seedtest"
	"dormouse/node/api"
	"dormouse/node/service/fleet/fleettest"
	"dormouse/node/service/historyimport/source"
	"dormouse/node/service/telemetry"
)

var start = time.Now().UTC().Truncate(time.Hour).AddDate(0, -6, 0)

// world is a node whose management tenant has the devices a, b and c.
type world struct {
	*Service
	t       *testing.T
	node    *fleettest.Node
	devices map[string]ids.Object
	storage api.Storage
	// callsLeft is the number of calls of ImportHistory that succeed before the node seems to be killed.
	callsLeft atomic.Int64
}

type mortalStore struct {
	Store
	w *world
}

func (s mortalStore) ImportHistory(ctx context.Context, id ids.Object, all []history.Measurement, o telemetry.ImportOptions) (telemetry.ImportResult, error) {
	if s.w.callsLeft.Add(-1) < 0 {
		return telemetry.ImportResult{}, api.ErrBusy
	}
	return s.Store.ImportHistory(ctx, id, all, o)
}

func newWorld(t *testing.T) *world {
	n := fleettest.New(t)
	w := &world{t: t, node: n, devices: map[string]ids.Object{}}
	w.callsLeft.Store(1 << 40)
	w.Service = New(Options{Door: n.Door, Dir: t.TempDir(), HasRoom: func(int64) bool { return true }})
	w.runLength = 7
	w.waveLength = 5
	for _, name := range []string{"a", "b", "c"} {
		id, err := n.Fleet.Register(t.Context(), provision.Device{Endpoint: name, Mode: provision.NoSec}, api.IdempotencyKey{})
		if err != nil {
			t.Fatal(err)
		}
		w.devices[name] = id
	}
	return w
}

// csvOf returns a file for rows such as "a 1 w.v 5 l": the device, the hours since start, the series, the value and the
// unit. Rows are separated by commas.
func csvOf(isExport bool, rows string) string {
	header, format := "endpoint,time,series,value,unit\n", "%s,%s,%s,%s,%s\n"
	if isExport {
		header, format = "time,source,device_name,fragment.series,value,unit,endpoint,type\n", "%[2]s,1,name,%[3]s,%[4]s,%[5]s,%[1]s,w\n"
	}
	file := []byte(header)
	for row := range strings.SplitSeq(rows, ",") {
		var device, name, value, unit string
		var hours int
		_, _ = fmt.Sscan(row, &device, &hours, &name, &value, &unit) // the unit is optional
		file = fmt.Appendf(file, format, device, start.Add(time.Duration(hours)*time.Hour).Format(time.RFC3339), name, value, unit)
	}
	return string(file)
}

func (w *world) tenant(id string) Tenant {
	return Tenant{id, w.node.Backend(id), mortalStore{w.node.Telemetry(id).(Store), w}, w.storage}
}

func (w *world) try(ctx context.Context, tenant, file string, r Request, consent ...string) (Report, error) {
	received, err := w.Receive(ctx, w.tenant(tenant), strings.NewReader(file), r)
	if err != nil {
		return Report{}, err
	}
	if err := api.Consent(consent).Require(received.Plan.Effects...); err != nil {
		received.Discard()
		return Report{}, err
	}
	problems := 0
	report, err := received.Run(ctx, consent, Observer{Storing: func(Totals) {}, Event: func(e Event) error {
		if e.Problem != nil {
			problems++
		}
		return nil
	}})
	if err == nil && (problems != report.Problems || report.Added+report.Present > report.Readings) {
		w.t.Errorf("%d problems were sent, and the totals are %+v", problems, report.Totals)
	}
	return report, err
}

func (w *world) load(file string, r Request) Report {
	w.t.Helper()
	report, err := w.try(w.t.Context(), "management", file, r, EffectReplace)
	if err != nil {
		w.t.Fatal(err)
	}
	return report
}

// each visits the stored measurements, with the name of the device and the hours since start.
func (w *world) each(visit func(device string, hours int, m *api.StoredMeasurement)) {
	for _, name := range slices.Sorted(maps.Keys(w.devices)) {
		f := api.MeasurementFilter{Source: w.devices[name], HasSource: true}
		err := w.node.Telemetry("management").EachMeasurement(w.t.Context(), f, func(m *api.StoredMeasurement) error {
			visit(name, int(m.Key.At().Sub(start).Hours()), m)
			return nil
		})
		if err != nil {
			w.t.Fatal(err)
		}
	}
}

// stored lists the stored measurements, each like "a 1 v=5l x=6".
func (w *world) stored() string {
	var all []string
	w.each(func(device string, hours int, m *api.StoredMeasurement) {
		text := fmt.Sprint(device, " ", hours)
		for i, one := range m.Shape.Series {
			text += fmt.Sprintf(" %s=%s%s", one.Name, m.Row.Values[i], one.Unit)
		}
		all = append(all, text)
	})
	return strings.Join(all, ", ")
}

func TestTheTimesOfTheDevicesClocksAreStored(t *testing.T) {
	w := newWorld(t)
	file := "time,source,fragment.series,value,endpoint,device_time\n"
	for i, deviceTime := range []string{"2025-01-01T00:00:00Z", "2025-01-01T00:00:00Z", "", "2025-01-01T00:00:01Z"} {
		file += fmt.Sprintf("%s,1,w.v%d,1,a,%s\n", start.Format(time.RFC3339), i, deviceTime)
	}
	w.load(file, Request{})
	var got []string
	w.each(func(_ string, _ int, m *api.StoredMeasurement) {
		got = append(got, fmt.Sprint(len(m.Row.Values), m.Row.Device))
	})
	if want := []string{"2 1735689600000", "1 0", "1 1735689601000"}; !slices.Equal(got, want) {
		t.Errorf("the numbers of values and the times are %q, want %q", got, want)
	}
}

func TestImports(t *testing.T) {
	now := int(time.Since(start).Hours())
	ahead := fmt.Sprintf("a %d w.v 1, a %d w.v 2", now+23, now+26)
	for name, c := range map[string]struct {
		before, file string
		isExport     bool
		request      Request
		want         string
		rows         []int  // of the problems
		cause        string // of the first one
	}{
		"rows in any order":                   {file: "b 2 w.v 1, a 2 w.v 2, a 1 w.v 3, a 2 w.v 4", want: "a 1 v=3, a 2 v=2, a 2 v=4, b 2 v=1"},
		"several series":                      {file: "a 1 w.v 1, a 1 w.x 2, a 1 w.v 3, a 1 z.y 4", want: "a 1 v=1 x=2, a 1 v=3, a 1 y=4"},
		"the rest is added":                   {before: "a 1 w.v 1", file: "a 1 w.v 1, b 1 w.v 9, a 1 w.v 1", want: "a 1 v=1, a 1 v=1, b 1 v=9"},
		"a difference":                        {before: "a 1 w.v 1", file: "a 1 w.x 3, a 1 w.v 2", want: "a 1 v=1, a 1 x=3", rows: []int{3}, cause: "begin with 1"},
		"fewer values":                        {before: "a 1 w.v 1, a 1 w.v 2", file: "a 1 w.v 1", want: "a 1 v=1, a 1 v=2", rows: []int{2}, cause: "differs"},
		"replacing":                           {before: "a 1 w.v 1, a 1 w.x 2", file: "a 1 w.v 3", request: Request{Replace: true}, want: "a 1 x=2, a 1 v=3"},
		"an unknown device":                   {file: "z 1 w.v 1, a 1 w.v 2, z 2 w.v 3", want: "a 1 v=2", rows: []int{2, 4}, cause: `endpoint name "z"`},
		"an expired reading":                  {file: "a 1 w.v 1, a -9000 w.v 2", want: "a 1 v=1", rows: []int{3}, cause: "retention"},
		"another unit":                        {before: "a 5 w.v 1 l", file: "a 1 w.v 2 m3, b 1 w.v 3 m3", want: "a 5 v=1l, b 1 v=3m3", rows: []int{2}, cause: `unit "l"`},
		"no unit":                             {before: "a 5 w.v 1 l", file: "a 1 w.v 2", want: "a 5 v=1l", rows: []int{2}, cause: "no unit"},
		"no unit by choice":                   {before: "a 5 w.v 1 l", file: "a 1 w.v 2", request: Request{OtherUnits: true}, want: "a 1 v=2, a 5 v=1l"},
		"another spelling":                    {before: "a 5 w.v 1 Cel", file: "a 5 w.v 1 °C, a 6 w.v 2 °C", want: "a 5 v=1Cel, a 6 v=2Cel"},
		"two units in a file":                 {file: "a 1 w.v 1 l, a 2 w.v 2 m3", want: "a 1 v=1l", rows: []int{3}, cause: `unit "l"`},
		"other units by choice":               {before: "a 5 w.v 1 l", file: "a 1 w.v 2 m3", request: Request{OtherUnits: true}, want: "a 1 v=2m3, a 5 v=1l"},
		"another case":                        {before: "a 5 W.v 1", file: "a 1 w.v 2, b 1 w.v 3", want: "a 5 v=1, b 1 v=3", rows: []int{2}, cause: `series "W.v"`},
		"two cases in a file":                 {file: "a 2 w.v 1, a 1 w.V 2", want: "a 1 V=2", rows: []int{2}, cause: `series "w.V"`},
		"another case by choice":              {before: "a 5 w.V 1", file: "a 1 w.v 2", request: Request{OtherCase: true}, want: "a 1 v=2, a 5 V=1"},
		"an export with two cases":            {before: "a 5 w.V 1", file: "a 1 w.v 2, a 2 w.V 3", isExport: true, want: "a 1 v=2, a 2 V=3, a 5 V=1"},
		"a time in the future":                {file: ahead, want: fmt.Sprintf("a %d v=1", now+23), rows: []int{3}, cause: "in the future"},
		"an export with a time in the future": {file: ahead, isExport: true, want: fmt.Sprintf("a %d v=1, a %d v=2", now+23, now+26)},
		"an export with two units": {
			file: "a 1 w.v 1 l, a 2 w.v 2 l, a 3 w.v 3 m3", isExport: true, want: "a 1 v=1l, a 2 v=2l, a 3 v=3m3",
		},
		"an export with a new unit": {
			before: "a 5 w.v 1 l", file: "a 1 w.v 1 l, a 2 w.v 2 m3", isExport: true, want: "a 1 v=1l, a 5 v=1l", rows: []int{3}, cause: `unit "l"`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			if c.before != "" {
				w.load(csvOf(false, c.before), Request{})
			}
			file := csvOf(c.isExport, c.file)
			before := w.stored()
			dry := c.request
			dry.DryRun = true
			predicted := w.load(file, dry)
			if got := w.stored(); got != before {
				t.Errorf("a dry run has stored %s", got)
			}
			for turn := range 2 {
				report := w.load(file, c.request)
				var rows []int
				for _, p := range report.FirstProblems {
					rows = append(rows, p.Row)
				}
				if got := w.stored(); got != c.want || !slices.Equal(rows, c.rows) || rows != nil && !strings.Contains(report.FirstProblems[0].Cause, c.cause) {
					t.Errorf("turn %d has stored %s, with the problems %v", turn, got, report.FirstProblems)
				}
				if turn == 0 && report.Totals != predicted.Totals || turn == 1 && report.Added != 0 {
					t.Errorf("turn %d has the totals %+v, and the dry run %+v", turn, report.Totals, predicted.Totals)
				}
			}
		})
	}
}

func TestAnExportOfOddNamesIsNotStoredAgain(t *testing.T) {
	for name, c := range map[string]struct {
		stored   []series.Series
		problems int
	}{
		"outer blanks":             {stored: []series.Series{{Fragment: " w", Name: "v ", Unit: " l "}}},
		"a dot in the fragment":    {stored: []series.Series{{Fragment: "w.x", Name: "v"}}},
		"two places for the dot":   {stored: []series.Series{{Fragment: "w.x", Name: "v"}, {Fragment: "w", Name: "x.v"}}},
		"a reserved fragment":      {stored: []series.Series{{Fragment: "time", Name: "v"}, {Fragment: "id", Name: "x.v"}}},
		"with and without a blank": {stored: []series.Series{{Fragment: "w", Name: "v"}, {Fragment: "w", Name: "v "}}, problems: 2},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			m := history.Measurement{Shape: series.Shape{Type: " t ", Series: c.stored}, Time: start, Values: make([]series.Number, len(c.stored))}
			file := "time,source,device_name,fragment.series,value,unit,endpoint,type\n"
			for i, one := range c.stored {
				file += fmt.Sprintf("%s,1,a,%s,%s,%s,a, t \n", start.Format(time.RFC3339), joinedName(one), m.Values[i], one.Unit)
			}
			_, err := w.tenant("management").Store.ImportHistory(t.Context(), w.devices["a"], []history.Measurement{m}, telemetry.ImportOptions{})
			if err != nil {
				t.Fatal(err)
			}
			before := w.stored()
			report := w.load(file, Request{})
			if got := w.stored(); got != before || report.Problems != c.problems || report.Present != len(c.stored)-c.problems {
				t.Errorf("stored %s instead of %s, with the totals %+v and the problems %v", got, before, report.Totals, report.FirstProblems)
			}
		})
	}
}

func TestAUnitWhoseValuesWereDeletedDoesNotCount(t *testing.T) {
	w := newWorld(t)
	w.load(csvOf(false, "a 1 w.v 1 l"), Request{})
	if err := w.node.Telemetry("management").DeleteMeasurements(t.Context(), api.MeasurementFilter{Source: w.devices["a"], HasSource: true}); err != nil {
		t.Fatal(err)
	}
	w.load(csvOf(false, "a 1 w.v 2 m3"), Request{})
	w.load(csvOf(false, "a 2 w.v 3 l"), Request{})
	if got := w.stored(); got != "a 1 v=2m3" {
		t.Errorf("stored %s", got)
	}
}

func TestASpellingWhoseValuesWereDeletedDoesNotCount(t *testing.T) {
	w := newWorld(t)
	w.load(csvOf(false, "a 1 w.v 1"), Request{})
	err := w.node.Telemetry("management").DeleteMeasurements(t.Context(), api.MeasurementFilter{Source: w.devices["a"], HasSource: true})
	if err != nil {
		t.Fatal(err)
	}
	w.load(csvOf(false, "a 1 w.V 2"), Request{})
	w.load(csvOf(false, "a 2 w.v 3"), Request{})
	if got := w.stored(); got != "a 1 V=2" {
		t.Errorf("stored %s", got)
	}
}

func TestEachCauseIsReportedOnce(t *testing.T) {
	report := newWorld(t).load(csvOf(false, "a -9000 w.v 1, x 1 w.v 1, b -9001 w.v 1, y 2 w.v 1, a 1 w.v 1, a -9002 w.v 1"), Request{})
	var got []string
	for _, c := range report.Causes {
		got = append(got, fmt.Sprint(c.Count, c.First.Row, c.Rows))
	}
	if want := []string{"3 2 [2 4 7]", "2 3 [3 5]"}; !slices.Equal(got, want) {
		t.Errorf("the causes are %+v", report.Causes)
	}
}

func TestDevicesAreFoundOnlyByUniqueNamesInTheTenant(t *testing.T) {
	w := newWorld(t)
	if err := w.node.Fleet.AddExternalID(t.Context(), platform.ExternalID{Type: "serial", ID: "s1", Object: w.devices["b"]}); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		name    string
		options source.Options
	}{
		{"c", source.Options{DeviceBy: "endpoint"}},
		{w.devices["a"].String(), source.Options{DeviceBy: "id"}},
		{"s1", source.Options{DeviceBy: "external-id", ExternalIDType: "serial"}},
	} {
		c.options.DeviceColumn = "endpoint"
		file := csvOf(false, c.name+" 1 w.v 1, 77 1 w.v 2")
		foreign, err := w.try(t.Context(), "acme", file, Request{Source: c.options})
		own := w.load(file, Request{Source: c.options})
		if err != nil || foreign.Problems != 2 || foreign.Devices != 0 || own.Added != 1 || own.Problems != 1 {
			t.Errorf("%s: %+v, and in another tenant %+v, %v", c.name, own.Totals, foreign.Totals, err)
		}
	}
	if got := w.stored(); got != "a 1 v=1, b 1 v=1, c 1 v=1" {
		t.Errorf("stored %s", got)
	}
}

func TestOnlyAnActualReplacementNeedsAConfirmation(t *testing.T) {
	w := newWorld(t)
	if _, err := w.try(t.Context(), "management", csvOf(false, "a 1 w.v 1"), Request{Replace: true}); err != nil {
		t.Fatal(err)
	}
	_, err := w.try(t.Context(), "management", csvOf(false, "a 1 w.v 2, b 1 w.v 3"), Request{Replace: true})
	effects := api.UnconfirmedEffects(err)
	if len(effects) != 1 || effects[0].Counts["values"] != 1 || w.stored() != "a 1 v=1" {
		t.Errorf("%v; stored %s", err, w.stored())
	}
}

func TestOnlyConsentInAdvanceReplacesValuesOutsideThePlan(t *testing.T) {
	for _, c := range []struct {
		inAdvance api.Consent
		want      string
	}{
		{nil, "1 replaced, 1 refused"},
		{api.Consent{api.EffectEraseData}, "1 replaced, 1 refused"},
		{api.Consent{EffectReplace}, "2 replaced, 0 refused"},
	} {
		w := newWorld(t)
		w.load(csvOf(false, "a 1 w.v 1"), Request{})
		received, err := w.Receive(t.Context(), w.tenant("management"), strings.NewReader(csvOf(false, "a 1 w.v 2, b 1 w.v 3")), Request{Replace: true})
		if err != nil {
			t.Fatal(err)
		}
		w.load(csvOf(false, "b 1 w.v 4"), Request{})
		report, err := received.Run(t.Context(), c.inAdvance, Observer{Storing: func(Totals) {}, Event: func(Event) error { return nil }})
		got := fmt.Sprintf("%d replaced, %d refused", report.Replaced, report.Problems)
		if err != nil || len(received.Plan.Targets) != 1 || got != c.want {
			t.Errorf("with the consent %q, the plan %+v has led to %s, not to %s: %v", c.inAdvance, received.Plan, got, c.want, err)
		}
	}
}

func TestAFailedUploadStoresNothingAndLeavesNoFile(t *testing.T) {
	w := newWorld(t)
	file := csvOf(false, "a 1 w.v 1")
	_, cut := w.Receive(t.Context(), w.tenant("management"), io.MultiReader(strings.NewReader(file), iotest.ErrReader(io.ErrUnexpectedEOF)), Request{})
	w.o.HasRoom = func(int64) bool { return false }
	_, full := w.try(t.Context(), "management", file, Request{})
	left, err := os.ReadDir(w.o.Dir)
	if !errors.Is(cut, api.ErrBadRequest) || !errors.Is(full, api.ErrFull) || len(left) > 0 || err != nil || w.stored() != "" {
		t.Errorf("%v and %v have left %v, %v and stored %q", cut, full, left, err, w.stored())
	}
}

// quota is an api.Storage with room for a number of bytes.
type quota struct {
	api.Reservation
	free int64
}

func (q *quota) Limited(string) bool { return true }
func (q *quota) End(error)           {}

func (q *quota) Use(context.Context, string) (api.StorageUse, error) {
	return api.StorageUse{Quota: q.free}, nil
}

func (q *quota) Reserve(_ context.Context, _ string, bytes int64) (api.Reservation, error) {
	if q.free <= 0 {
		return nil, api.Refuse(api.ErrLimit, "The quota is used up.")
	}
	q.free -= bytes
	return q, nil
}

func TestAnImportStopsAtTheQuota(t *testing.T) {
	w := newWorld(t)
	w.waveLength = waveLength
	w.storage = &quota{free: 3000}
	var rows []string
	for hours := range 4000 {
		rows = append(rows, fmt.Sprint("a ", hours, " w.v 1"))
	}
	file := csvOf(false, strings.Join(rows, ","))
	report, err := w.try(t.Context(), "management", file, Request{})
	if !errors.Is(err, api.ErrLimit) || report.Added == 0 || report.Added > 1200 {
		t.Errorf("%+v, %v", report.Totals, err)
	}
	_, err = w.try(t.Context(), "management", file, Request{DryRun: true})
	if _, message := api.Judge(err); !errors.Is(err, api.ErrLimit) || message != "The import would be refused. The quota is used up." {
		t.Errorf("a dry run without room has the error %v", err)
	}
	w.storage = &quota{free: 3000}
	if rest := w.load(file, Request{DryRun: true}); rest.Present != report.Added {
		t.Errorf("%d readings were reported as stored, but %d are", report.Added, rest.Present)
	}
}

func TestReadingsBeyondTheLimitOfOneTimeAreReported(t *testing.T) {
	w := newWorld(t)
	w.runLength = runLength
	header, row, _ := strings.Cut(csvOf(false, "a 1 w.v 1"), "\n")
	report := w.load(header+"\n"+strings.Repeat(row, maxInstant+1500), Request{})
	if report.Added != maxInstant || report.Problems != 1500 || len(report.FirstProblems) != MaxListedProblems || report.FirstProblems[0].Row != maxInstant+2 {
		t.Errorf("%+v, with %d listed problems", report.Totals, len(report.FirstProblems))
	}
}

// An export whose series change their units is the hardest case, because a repetition finds a part of it stored.
func TestAnInterruptedImportIsCompletedByRepeatingIt(t *testing.T) {
	random := seedtest.Rand(t)
	for range 20 {
		var rows []string
		for range 1 + random.IntN(80) {
			hours := random.IntN(12) * 100
			rows = append(rows, fmt.Sprintf("%c %d w.%c %d u%d", 'a'+random.IntN(3), hours, 'x'+random.IntN(2), random.IntN(3), hours/900))
		}
		file := csvOf(true, strings.Join(rows, ","))
		whole, interrupted := newWorld(t), newWorld(t)
		whole.runLength = runLength
		whole.waveLength = waveLength
		if report := whole.load(file, Request{}); report.Added != len(rows) || report.Present != 0 {
			t.Fatalf("%+v for %d rows", report.Totals, len(rows))
		}
		for calls := 1; ; calls += random.IntN(3) {
			interrupted.callsLeft.Store(int64(calls))
			report, err := interrupted.try(t.Context(), "management", file, Request{})
			if report.Problems > 0 || err != nil && !errors.Is(err, api.ErrBusy) {
				t.Fatalf("%v, %v", report.FirstProblems, err)
			}
			if err == nil {
				break
			}
		}
		if got, want := interrupted.stored(), whole.stored(); got != want {
			t.Fatalf("stored %s, want %s", got, want)
		}
	}
}
