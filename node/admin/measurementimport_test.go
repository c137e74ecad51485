package admin_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/admin"
	"dormouse/node/service/fleet/fleettest"
	"dormouse/node/service/historyimport"
)

func init() {
	features["MeasurementImportRoutes"] = feature{
		declared:    admin.MeasurementImportRoutes(nil, nil),
		serveOnNode: importRoutes,
		populate:    func(*world, string) map[string]string { return nil },
	}
}

func importRoutes(t *testing.T, n *fleettest.Node) admin.RouteSet {
	service := historyimport.New(historyimport.Options{Door: n.Door, Dir: t.TempDir(), HasRoom: func(int64) bool { return true }})
	return admin.MeasurementImportRoutes(service, func(tenant string) historyimport.Store { return n.Telemetry(tenant).(historyimport.Store) })
}

var importedTime = time.Now().UTC().AddDate(0, 0, -1).Format(time.RFC3339)

// readingsFile returns a CSV file with one reading.
func readingsFile(endpoint, value string) string {
	return fmt.Sprintf("endpoint,time,series,value\n%s,%s,water.volume,%s\n", endpoint, importedTime, value)
}

func TestImportOfMeasurements(t *testing.T) {
	w, _ := inhabited(t, "")
	const events = "Accept: " + historyimport.MediaEvents
	for _, c := range []struct {
		query, file, header string
		status              int
		want                string
		entries             int
	}{
		{"?dryRun=true", readingsFile("urn:imei:1", "1"), "", 200, `"added":1`, 0},
		{"", readingsFile("urn:imei:1", "1"), "", 200, `"added":1`, 2},
		{"", readingsFile("nobody", "1"), events, 200, `{"problem":{"row":2,`, 0},
		{"?replace=true", readingsFile("urn:imei:1", "2"), events, 409, historyimport.EffectReplace, 0},
		{"?replace=true", readingsFile("urn:imei:1", "2"), platform.ConfirmHeader + ": " + historyimport.EffectReplace, 200, `"replaced":1`, 2},
		{"?dryrun=true", readingsFile("urn:imei:1", "3"), "", 400, "dryrun", 0},
		{"", "no table", events, 422, `"message"`, 0},
	} {
		before := len(entries(w))
		headers := []string{"Content-Type: text/csv"}
		if c.header != "" {
			headers = append(headers, c.header)
		}
		r := w.do("POST", historyimport.Path+c.query, c.file, headers...)
		if added := len(entries(w)) - before; r.status != c.status || !strings.Contains(r.body, c.want) || added != c.entries {
			t.Errorf("%+v: %d %s, with %d audit entries", c, r.status, r.body, added)
		}
	}
}
