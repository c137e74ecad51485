package admin_test

import (
	"context"
	"testing"

	"dormouse/node/admin"
	"dormouse/node/core/system"
	"dormouse/node/ops/clock"
)

// agreeingClock accepts the date of the route's example on any day.
type agreeingClock struct{}

func (agreeingClock) Status() clock.Status                              { return clock.Status{Trusted: true} }
func (agreeingClock) Confirm(context.Context, clock.Confirmation) error { return nil }

func init() {
	features["ClockRoutes"] = feature{
		declared: admin.ClockRoutes(nil),
		serve:    func(*testing.T, *system.Group) admin.RouteSet { return admin.ClockRoutes(agreeingClock{}) },
		populate: func(*world, string) map[string]string { return nil },
	}
}
