package clusterview

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"dormouse/node/api"
	"dormouse/node/ui/web/webtest"
	"dormouse/node/ui/web/words"
)

func TestWaitingRoomOfAllNodes(t *testing.T) {
	clock := words.Clock{Now: time.Date(2027, 1, 15, 8, 0, 0, 0, time.UTC)}
	earlier := clock.Now.Add(-time.Hour)
	calm, old := api.NodeStatus{WaitingRoom: &api.WaitingRoom{}}, api.NodeStatus{}
	busy := api.NodeStatus{WaitingRoom: &api.WaitingRoom{
		Devices: 300, WaitSeconds: 4, PeakDevices: api.Peak{Value: 500, Time: clock.Now},
		PeakWaitSeconds: api.Peak{Value: 5, Time: clock.Now},
	}}
	overrun := api.NodeStatus{WaitingRoom: &api.WaitingRoom{
		Devices: 20, WaitSeconds: 2, PeakDevices: api.Peak{Value: 900, Time: earlier},
		PeakWaitSeconds: api.Peak{Value: 60, Time: earlier},
		Shed:            api.Drops{Count: 3, Last: earlier},
		Expired:         api.Drops{Count: 4, Last: earlier.Add(time.Minute)},
	}}
	const title = "Overload queue "
	for want, nodes := range map[string][]api.NodeStatus{
		"": {old},
		title + "No devices are waiting, and no peak was recorded in the last 24 hours.": {calm, calm},
		title + "No devices are waiting, and no peak was recorded in the last 24 hours. " +
			"1 node is not included. Nodes that do not respond " +
			"cannot be counted.": {calm, old},
		title + "Devices waiting now 300 for up to 4 s Peak in 24 hours 500 08:00 " +
			"Longest wait in 24 hours 5 s 08:00": {busy},
		title + "Devices waiting now 320 for up to 4 s Peak in 24 hours 900 07:00, on a single node " +
			"! Longest wait in 24 hours 60 s 07:00 " +
			"! Dropped in 24 hours 7 datagrams, most recently 07:01": {busy, overrun, calm},
	} {
		var html strings.Builder
		err := webtest.Render(&html, "waiting-room", NewWaitingRoomView(clock, nodes...))
		text := regexp.MustCompile(`<use [^>]*s-late[^>]*>`).ReplaceAllString(html.String(), "!")
		text = regexp.MustCompile(`<[^>]*>`).ReplaceAllString(text, " ")
		if got := strings.Join(strings.Fields(text), " "); err != nil || got != want {
			t.Errorf("%v\n got %q\nwant %q", err, got, want)
		}
	}
}
