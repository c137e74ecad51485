package app_test

import (
	"fmt"
	"testing"
	"time"

	"dormouse/internal/testkit/suite"
	"dormouse/node/api"
	"dormouse/node/app/apptest"
)

func TestReplicaMetricsAddUpWhileNodesFail(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	a, b, c := threeWithDevice(t)
	var layout api.Layout
	check(t, a.get("/cluster/shards", &layout))
	shards := float64(len(layout.Shards) - 1)
	type sums struct{ missing, unavailable, registered float64 }
	await := func(want sums, running ...*mate) {
		t.Helper()
		check(t, apptest.Eventually(func() error {
			<-time.After(lookEvery)
			var got sums
			for _, m := range running {
				values, err := m.api.Metrics()
				if err != nil {
					return err
				}
				got.missing += values["dormouse_replicas_missing"]
				got.unavailable += values["dormouse_shards_unavailable"]
				got.registered += values["dormouse_devices_registered"]
			}
			if got != want {
				return fmt.Errorf("the sums over %d nodes are %+v, want %+v", len(running), got, want)
			}
			return nil
		}))
	}
	await(sums{registered: 1}, a, b, c)
	c.kill()
	await(sums{missing: shards, registered: 1}, a, b)
	b.kill()
	await(sums{missing: 2 * shards, unavailable: shards + 1}, a)
}
