package app_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"testing"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/api/access"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/persistence/store"
)

// BenchmarkDeviceTimeline reads a timeline that has reached its limits: the device has more operations and alarms than
// it shows, and the tenant's audit log is full of changes to other devices.
func BenchmarkDeviceTimeline(b *testing.B) {
	c := settings(b.TempDir())
	first := must[*app.App](b)(app.New(c, app.Options{Store: small}))
	check(b, first.Start())
	check(b, first.Amend(ids.System, func(_ *store.Store, batch *wire.Batch) error {
		for i := range 90_000 {
			e := access.Entry{
				Number: uint64(i + 1), Actor: "management/admin", Activity: "device.changed",
				What: fmt.Sprint(platform.RegistrationsPath, "/", 1<<50+i), Before: json.RawMessage(`{"lifetime":3600}`), After: json.RawMessage(`{"lifetime":86400}`),
			}
			id := access.FirstAudit(time.Now().Add(time.Duration(i-100_000) * time.Second))
			batch.Put(wire.ClassAudit, access.AuditKey(access.ChangeLog.Of(access.Management), id), e.Append(nil))
		}
		return nil
	}))
	check(b, first.Stop())
	n := must[*app.App](b)(app.New(c, app.Options{Store: small}))
	check(b, n.Start())
	b.Cleanup(func() { check(b, n.Stop()) })
	api := apptest.NewAPI(n.HTTP().String())
	id := must[ids.Endpoint](b)(apptest.EndpointOf(device(b, n.CoAP()[0], "meter").Location)).Object()
	for i := range 600 {
		op := must[platform.Operation](b)(api.Submit(id, "read /3/0/0", ""))
		must[platform.Operation](b)(api.Ended(op.ID))
		alarm := fmt.Sprintf(`{%s,"type":"leak%d","text":"Leak","severity":"MAJOR"}`, sourceAndTime(id, time.Hour), i)
		must[apptest.Reply](b)(api.Expect(http.StatusCreated, http.MethodPost, platform.AlarmsPath, alarm, "Accept", "application/json"))
	}
	for b.Loop() {
		must[apptest.Reply](b)(api.Expect(http.StatusOK, http.MethodGet, platform.DeviceAddress("meter", "timeline"), ""))
	}
}
