package app_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/bench/device/secure"
	"dormouse/codec/coap"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
)

func (c caller) timeline(device string, from, to time.Time) (timeline platform.DeviceTimeline) {
	query := url.Values{"dateFrom": {from.Format(time.RFC3339)}, "dateTo": {to.Format(time.RFC3339)}}
	check(c.t, json.Unmarshal(c.do(http.MethodGet, platform.DeviceAddress(device, "timeline")+"?"+query.Encode(), ""), &timeline))
	return timeline
}

// countEntries returns how often each kind of entry has happened. A rejection counts under its cause.
func countEntries(timeline platform.DeviceTimeline) map[string]uint64 {
	counts := map[string]uint64{}
	for _, e := range timeline.Entries {
		counts[cmp.Or(e.Cause, e.Kind)] += max(e.Count, 1)
	}
	return counts
}

// lastingGaps omits the gap for repeated rejections, which depends on how often a device has retransmitted.
func lastingGaps(timeline platform.DeviceTimeline) []platform.TimelineGap {
	return slices.DeleteFunc(slices.Clone(timeline.Gaps), func(g platform.TimelineGap) bool { return strings.Contains(g.Text, "the newest rejections") })
}

// awaitTimeline waits until a device's timeline has at least the given counts, and returns it.
func awaitTimeline(t *testing.T, api *apptest.API, device string, want map[string]uint64) (timeline platform.DeviceTimeline) {
	t.Helper()
	check(t, apptest.Eventually(func() error {
		reply, err := api.Expect(http.StatusOK, http.MethodGet, platform.DeviceAddress(device, "timeline"), "")
		if err == nil {
			timeline, err = apptest.Decode[platform.DeviceTimeline](reply.Body)
		}
		for kind, count := range want {
			if err == nil && countEntries(timeline)[kind] < count {
				err = fmt.Errorf("the timeline lacks %d of %s: %s", count, kind, reply.Body)
			}
		}
		return err
	}))
	return timeline
}

// prepareEventfulMeter lets everything happen to a device that takes no time, and returns the counts of its timeline.
func prepareEventfulMeter(t *testing.T, n node) (ids.Endpoint, map[string]uint64) {
	c := caller{t, n.api}
	meter := device(t, n.CoAP()[0], "meter", "lt=3600")
	for range 11 {
		check(t, meter.Register("lt=3600"))
	}
	id := must[ids.Endpoint](t)(apptest.EndpointOf(meter.Location))
	op := must[platform.Operation](t)(n.api.Submit(id.Object(), "read /3/0/0", ""))
	must[platform.Operation](t)(n.api.Ended(op.ID))
	c.post(platform.AlarmsPath, `{%s,"type":"leak","text":"Leak","severity":"MAJOR"}`, sourceAndTime(id.Object(), time.Hour))
	c.do(http.MethodPut, platform.DeviceAddress("meter", "suspension"), `{"suspended":true}`)
	if code := must[coap.Code](t)(meter.Update()); code != coap.Forbidden {
		t.Fatalf("the suspended device gets %s", code)
	}
	c.do(http.MethodPut, platform.DeviceAddress("meter", "suspension"), `{"suspended":false}`)
	return id, map[string]uint64{
		platform.TimelineHeard: 1, platform.TimelineRegister: 12, platform.TimelineCommand: 1, platform.TimelineAlarm: 1,
		platform.TimelineSuspension: 2, platform.TimelineChange: 2, "suspended": 1,
	}
}

func TestATimelineShowsWhatItsReaderMaySee(t *testing.T) {
	suite.Integration(t)
	t.Parallel() // it waits more than it works
	n := start(t, settings(t.TempDir()), app.Options{})
	c := caller{t, n.api}
	id, want := prepareEventfulMeter(t, n)
	check(t, n.api.Provision("meter", "meter", mouseKey))
	if unprovisioned(t, n, "meter").handshake(secure.Options{Key: []byte("another")}) == nil {
		t.Fatal("the device comes in with another key")
	}
	want["wrong_key"] = 1
	want[platform.TimelineChange]++
	group := c.post(platform.ObjectsPath, `{"name":"South","c8y_IsDeviceGroup":{}}`)
	c.do(http.MethodPost, platform.ObjectsPath+"/"+group+"/childAssets", fmt.Sprintf(`{"managedObject":{"id":"%s"}}`, id.Object()))
	want[platform.TimelineChange]++
	timeline := awaitTimeline(t, n.api, "meter", want)
	if len(lastingGaps(timeline)) != 0 || !strings.Contains(fmt.Sprint(timeline), `added the device to the group "South".`) {
		t.Errorf("the timeline is %+v", timeline)
	}

	var token struct{ Token string }
	check(t, json.Unmarshal(c.do(http.MethodPost, "/service/lwm2m-agent/tokens", `{"label":"few","permissions":["inventory:read"]}`), &token))
	path := platform.DeviceAddress("meter", "timeline")
	few := must[platform.DeviceTimeline](t)(apptest.Decode[platform.DeviceTimeline](c.do(http.MethodGet, path, "", "Authorization", "Bearer "+token.Token)))
	counts := countEntries(few)
	if len(lastingGaps(few)) != 3 || counts["wrong_key"] == 0 || counts[platform.TimelineCommand]+counts[platform.TimelineAlarm]+counts[platform.TimelineChange] != 0 {
		t.Errorf("with inventory:read, the timeline is %+v", few)
	}
	if strings.Contains(fmt.Sprint(few), "127.0.0.1") {
		t.Errorf("with inventory:read, the timeline has the details of events: %+v", few)
	}
	c.expectStatus(http.StatusBadRequest, http.MethodGet, path+"?dateFrom=2027-01-02&dateTo=2027-01-01", "")
	c.expectStatus(http.StatusNotFound, http.MethodGet, platform.DeviceAddress("nobody", "timeline"), "")
}

func TestATimelineSurvivesAFailover(t *testing.T) {
	suite.Integration(t)
	t.Parallel() // it waits more than it works
	nodes := trio(t)
	id, want := prepareEventfulMeter(t, nodes[1])
	awaitTimeline(t, nodes[1].api, "meter", want)
	handOver(t, nodes, ids.Shards(shardsOfATrio).Of(id), nodes[0])
	check(t, nodes[0].Stop())
	awaitTimeline(t, nodes[2].api, "meter", want)
}
