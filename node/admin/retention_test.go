package admin_test

import (
	"dormouse/node/core/system"
	"dormouse/node/service/retention"
	"dormouse/node/service/telemetry"
	"dormouse/node/service/telemetry/telemetrytest"
)

// newRetention returns the retention rules of a node that stores no data.
func newRetention(group *system.Group) *retention.Service {
	empty := telemetrytest.New(nil, nil)
	s := retention.New(group)
	s.Stores = retention.Stores{Env: &empty.Env.Base, State: empty.Env.State, Telemetry: func(string) *telemetry.Service { return empty.Service }}
	return s
}
