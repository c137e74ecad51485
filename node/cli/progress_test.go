package cli

import (
	"context"
	"net/http/httptest"
	"strings"
	"testing"

	"dormouse/node/admin"
	"dormouse/node/api"
	"dormouse/node/api/access/accesstest"
	"dormouse/node/ops/health"
	"dormouse/node/service/fleet/fleettest"
)

func TestCommandsShowProgressAndRepair(t *testing.T) {
	o := newOffice(t)
	routes := admin.ProgressRoutes(func(context.Context) (health.Progress, error) {
		return health.Progress{ReplicasLeft: 2, BytesDone: 10e6, BytesTotal: 30e6, SecondsLeft: 4, Receivers: []string{"mouse-1"}}, nil
	})
	server := httptest.NewServer(admin.NewHandler(admin.Options{
		Access: accesstest.Everybody{}, Backend: fleettest.New(t).Backend, Cluster: o.crew, Routes: []admin.RouteSet{routes},
	}))
	defer server.Close()
	o.url, o.crew.nodes[2].Repair = server.URL, api.Repair{State: api.RepairRunning, Remaining: 2}

	_, members := o.run(Done, "members", "list")
	_, shards := o.run(Done, "shards")
	o.crew.looks = func(c *crew) { c.leave("mouse 2") }
	drain, err := o.drainAndWait("mouse 2")
	if err != nil {
		t.Fatal(err)
	}
	for command, notes := range map[string]string{"members": members, "shards": shards, "drain": drain} {
		if !strings.Contains(notes, "10 MB of about 30 MB done, about 4 s left.") || !strings.Contains(notes, "The repair of node mouse-3 is running") {
			t.Errorf("%s printed %q", command, notes)
		}
	}
}
