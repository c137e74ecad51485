package app_test

import (
	"net/http"
	"strings"
	"testing"

	"dormouse/actors/lifecycle"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/suite"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
)

func TestRegisterIsListedThroughTheTimeIndex(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	c := settings(t.TempDir())
	n := start(t, c, app.Options{})
	progressRecords := 3 * int(c.Shards)
	if !pollFor(func() bool {
		n.WakeTask("event-index")
		n.WakeTask("lifecycle-index")
		return n.recordsOfClass(t, wire.ClassTimeline) == progressRecords
	}) {
		t.Fatal("the index does not become complete")
	}
	newDeaf(t, n.CoAP()[0], "meter")
	if body := must[apptest.Reply](t)(n.api.Expect(http.StatusOK, "GET", platform.EventsPath, "")).Body; !strings.Contains(string(body), lifecycle.Registration.String()) {
		t.Errorf("the events are %s", body)
	}
}
