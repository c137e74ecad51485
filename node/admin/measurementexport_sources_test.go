package admin_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"dormouse/codec/platform"
	"dormouse/node/admin"
	"dormouse/node/api"
	"dormouse/node/service/fleet/fleettest"
)

// watchedExport calls a function before it passes on each measurement.
type watchedExport struct {
	api.Telemetry
	before func()
}

func (x watchedExport) EachMeasurement(ctx context.Context, f api.MeasurementFilter, visit func(*api.StoredMeasurement) error) error {
	return x.Telemetry.EachMeasurement(ctx, f, func(m *api.StoredMeasurement) error {
		x.before()
		return visit(m)
	})
}

func TestAnExportLeavesOutADeviceThatIsDeletedMeanwhile(t *testing.T) {
	for _, bySearch := range []bool{true, false} {
		node := fleettest.New(t)
		other := newWorldOn(t, node)
		a, b, c := other.device("a"), other.device("b"), other.device("c")
		for _, id := range []string{a, b, c} {
			other.measureEvery(id, measuredDay, 0, 1)
		}
		deleteB := func() { other.do("DELETE", platform.ObjectsPath+"/"+b, "") }
		w := newWorldOn(t, node, func(o *admin.Options) {
			o.Telemetry = func(tenant string) api.Telemetry { return watchedExport{node.Telemetry(tenant), deleteB} }
		})
		byIDs := api.MeasurementExportPath + "?series=w.V&sources=" + strings.Join([]string{a, b, c}, ",")
		path := byIDs
		if bySearch {
			path = api.MeasurementExportPath + "?series=w.V&q=*"
		}
		if rows := w.csvRows(path); len(rows) != 2 || rows[0][1] != a || rows[1][1] != c {
			t.Errorf("%s: %q", path, rows)
		}
		w.want(404, "GET", byIDs, "")
	}
}

func TestALongUnitIsRejected(t *testing.T) {
	w := newExportWorld(t)
	meter := w.device("meter")
	for length, status := range map[int]int{1024: 201, 1025: 422} {
		w.want(status, "POST", platform.MeasurementsPath, fmt.Sprintf(`{"source":{"id":%q},"type":"t","time":%q,"a":{"b":{"value":1,"unit":%q}}}`,
			meter, platform.AppendTime(nil, measuredDay), strings.Repeat("u", length)))
	}
}
