package admin_test

import (
	"context"
	"testing"

	"dormouse/codec/platform"
	"dormouse/node/admin"
	"dormouse/node/core/system"
	"dormouse/node/service/devicepast"
)

// emptyTimeline is the timeline of a device to which nothing has happened.
type emptyTimeline struct{}

func (emptyTimeline) Timeline(_ context.Context, _ devicepast.Viewer, q devicepast.Query) (platform.DeviceTimeline, error) {
	return platform.DeviceTimeline{
		From: platform.Stamp(q.From), To: platform.Stamp(q.To), Entries: []platform.TimelineEntry{}, Gaps: []platform.TimelineGap{},
	}, nil
}

var emptyTimelineRoutes = admin.TimelineRoutes(func(string) admin.TimelineSource { return emptyTimeline{} })

func init() {
	features["TimelineRoutes"] = feature{
		declared: emptyTimelineRoutes,
		serve:    func(*testing.T, *system.Group) admin.RouteSet { return emptyTimelineRoutes },
		populate: func(*world, string) map[string]string { return nil },
	}
}
