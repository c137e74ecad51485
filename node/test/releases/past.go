package releases

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/service/consumption"
	"dormouse/node/service/historyimport"
)

// This file has the features that concern a device's past: imported readings, erasures, replacements and timelines.

// reading is a total of a water meter. Its time is a number of hours before the time that hoursAgo counts from.
type reading struct{ hoursAgo, value int }

// hoursAgo returns a time that is the same in Store and in Resume, because it counts from the first call in Store.
func (v *visit) hoursAgo(hours int) string {
	const note = "origin of the readings"
	if v.Notes[note] == "" {
		v.Notes[note] = v.timeIn(0)
	}
	origin := must[time.Time](v.t)(time.Parse(time.RFC3339, v.Notes[note]))
	return origin.Add(-time.Duration(hours) * time.Hour).Format(time.RFC3339)
}

// measurementOf returns the body of a request that stores a reading.
func (v *visit) measurementOf(name string, r reading) string {
	return fmt.Sprintf(`{"source":{"id":%q},"time":%q,"type":"water","water":{"volume":{"value":%d,"unit":"m3"}}}`,
		v.Devices[name].ID, v.hoursAgo(r.hoursAgo), r.value)
}

func (v *visit) addReadings(name string, readings ...reading) {
	v.t.Helper()
	for _, r := range readings {
		v.do(http.MethodPost, platform.MeasurementsPath, v.measurementOf(name, r))
	}
}

// importReadings imports a CSV file, and checks the totals of the import. A reading replaces any other value that is
// stored for its time.
func (v *visit) importReadings(name string, want historyimport.Totals, readings ...reading) {
	v.t.Helper()
	var file strings.Builder
	file.WriteString("endpoint,time,series,value,unit\n")
	for _, r := range readings {
		fmt.Fprintf(&file, "%s,%s,water.volume,%d,m3\n", name, v.hoursAgo(r.hoursAgo), r.value)
	}
	response := v.do(http.MethodPost, historyimport.Path+"?replace=true", file.String(), "Content-Type", "text/csv", platform.ConfirmHeader, "replace-readings")
	var got historyimport.Totals
	check(v.t, json.Unmarshal(response, &got))
	want.Readings = len(readings)
	want.Devices = 1
	if got != want {
		v.t.Errorf("the import for %s should have the totals %+v: %s", name, want, response)
	}
}

// readingsPath returns the path of a device's measurements.
func (v *visit) readingsPath(name string) string {
	return platform.MeasurementsPath + "?source=" + v.Devices[name].ID
}

// expectReadings checks the values of all of a device's readings, in ascending order.
func (v *visit) expectReadings(name string, want ...int) {
	v.t.Helper()
	var got []int
	for _, item := range v.list(platform.MeasurementsPath, "&source="+v.Devices[name].ID) {
		m := must[platform.Measurement](v.t)(platform.ParseMeasurement(item))
		got = append(got, int(m.Values[0].Float64()))
	}
	slices.Sort(got)
	if !slices.Equal(got, want) {
		v.t.Errorf("%s has the readings %v, not %v", name, got, want)
	}
}

// devicePath returns the path of one of a device's resources.
func (v *visit) devicePath(name, resource string) string {
	return platform.DeviceAddress(v.Devices[name].ID, resource)
}

func (v *visit) storeImportedReadings() {
	v.configure("imported", "")
	v.importReadings("imported", historyimport.Totals{Added: 3}, reading{2400, 1}, reading{48, 2}, reading{24, 3})
	v.watch(v.readingsPath("imported"))
}

// resumeImportedReadings imports a longer file, in which the import must recognize the stored readings.
func (v *visit) resumeImportedReadings() {
	v.importReadings("imported", historyimport.Totals{Present: 3, Added: 1}, reading{2400, 1}, reading{48, 2}, reading{24, 3}, reading{12, 4})
	v.expectReadings("imported", 1, 2, 3, 4)
}

// erase erases a device's history up to a time, and waits until the erasure has finished.
func (v *visit) erase(name string, hoursAgo int) {
	v.t.Helper()
	path := v.devicePath(name, api.ErasureResource)
	until := v.hoursAgo(hoursAgo)
	v.do(http.MethodPost, path, fmt.Sprintf(`{"until":%q}`, until), platform.ConfirmHeader, "erase-data")
	v.eventually(func() error {
		var state api.DeviceErasure
		v.decode(path, &state)
		if state.Unfinished || state.Until.UTC().Format(time.RFC3339) != until {
			return fmt.Errorf("the erasure of %s until %s has the state %+v", name, until, state)
		}
		return nil
	})
}

// storeErasure stores a device whose older readings have been erased.
func (v *visit) storeErasure() {
	v.configure("handed-over", "")
	v.addReadings("handed-over", reading{72, 11}, reading{48, 12}, reading{24, 13})
	v.erase("handed-over", 60)
	v.watch(v.readingsPath("handed-over"))
	v.watchLasting(v.devicePath("handed-over", api.ErasureResource))
	v.Responses = append(v.Responses, Response{Tenant: "management", Path: api.ErasuresPath, Lasting: true})
}

// resumeErasure checks that the cut-off still rejects older readings, and accepts later ones.
func (v *visit) resumeErasure() {
	v.expectStatus(http.StatusUnprocessableEntity, http.MethodPost, platform.MeasurementsPath, v.measurementOf("handed-over", reading{61, 11}))
	v.importReadings("handed-over", historyimport.Totals{Problems: 1, Added: 1}, reading{72, 11}, reading{12, 14})
	v.expectReadings("handed-over", 12, 13, 14)
}

// storeReplacement stores the exchange of a meter, with the dial readings of both meters.
func (v *visit) storeReplacement() {
	broken := v.configure("broken", "")
	spare := v.configure("spare", "")
	v.do(http.MethodPut, platform.ObjectsPath+"/"+broken, `{"name":"Harbour Road 12"}`)
	group := v.addGroup("South", broken)
	v.addReadings("broken", reading{96, 100}, reading{72, 110})
	v.addReadings("spare", reading{24, 25})
	v.do(http.MethodPut, v.devicePath("broken", "replacement"), fmt.Sprintf(`{"device":"spare","at":%q,"oldReading":115,"newReading":20}`, v.hoursAgo(48)))
	v.Notes["group of the replacement"] = group
	v.watchLasting(v.devicePath("broken", "replacement"), v.devicePath("spare", "replacement"))
	day := func(hoursAgo int) string { return v.hoursAgo(hoursAgo)[:len(time.DateOnly)] }
	v.watch(platform.ObjectsPath+"/"+broken, platform.ObjectsPath+"/"+spare, v.readingsPath("broken"), v.readingsPath("spare"),
		consumption.Path+"?q=group:South&series=water.volume&unit=m3&kind=total&period=day&dateFrom="+day(96)+"&dateTo="+day(24))
}

// resumeReplacement checks that the old meter stays out of service until the replacement is undone, and that the undo
// takes back what the new meter has inherited.
func (v *visit) resumeReplacement() {
	members := func() int {
		return len(v.list(platform.ObjectsPath+"/"+v.Notes["group of the replacement"]+"/childAssets", ""))
	}
	if members() != 2 {
		v.t.Error("the new meter has not inherited the old meter's group")
	}
	v.expectStatus(http.StatusConflict, http.MethodPut, v.devicePath("broken", "suspension"), `{"suspended":false}`)
	v.do(http.MethodDelete, v.devicePath("broken", "replacement"), "")
	v.await(platform.ObjectsPath+"/"+v.Devices["spare"].ID, `"name":"spare"`)
	if members() != 1 {
		v.t.Error("the undo has left the new meter in the old meter's group")
	}
	v.register("broken")
}

// storeTimeline stores a device that has registered, executed a command, and been rejected during a suspension.
func (v *visit) storeTimeline() {
	from := v.timeIn(-time.Hour)
	client, id := v.addDevice(v.caller, "troubled")
	v.run(id, "read /3/0/0", platform.Successful)
	suspension := v.devicePath("troubled", "suspension")
	v.do(http.MethodPut, suspension, `{"suspended":true}`)
	err := client.Register()
	if err == nil {
		v.t.Fatal("a suspended device has registered")
	}
	v.do(http.MethodPut, suspension, `{"suspended":false}`)
	v.await(v.devicePath("troubled", "timeline"), `"kind":"rejection"`)
	v.watch(v.devicePath("troubled", "timeline") + "?dateFrom=" + from + "&dateTo=" + v.timeIn(2*time.Second))
}

// resumeTimeline checks that new occurrences are added to the stored counts.
func (v *visit) resumeTimeline() {
	v.register("troubled")
	v.do(http.MethodPut, v.devicePath("troubled", "suspension"), `{"suspended":true}`)
	want := map[string]uint64{platform.TimelineRegister: 2, platform.TimelineSuspension: 3, platform.TimelineCommand: 1}
	v.eventually(func() error {
		var timeline platform.DeviceTimeline
		v.decode(v.devicePath("troubled", "timeline"), &timeline)
		got := map[string]uint64{}
		for _, e := range timeline.Entries {
			got[e.Kind] += max(e.Count, 1)
		}
		for kind, count := range want {
			if got[kind] != count {
				return fmt.Errorf("the timeline has %d occurrences of the kind %s, not %d: %+v", got[kind], kind, count, timeline.Entries)
			}
		}
		return nil
	})
}
