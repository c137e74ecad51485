package app_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"testing"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/app/apptest"
)

// Each of three nodes is killed in turn while a bulk operation creates its operations.
// In the end each device has exactly one.
func TestBulkOperationSurvivesKills(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	const devices = 120
	all := []*mate{newMate(t, "one"), newMate(t, "two"), newMate(t, "three")}
	shareSeal(t, all...)
	for i, m := range all {
		m.start(all[:i]...)
	}
	formed(t, 3, all...)
	post := func(path, body string) {
		check(t, apptest.Eventually(func() error {
			_, err := all[0].api.Expect(http.StatusCreated, http.MethodPost, path, body, "Idempotency-Key", fmt.Sprintf("%.40x", body))
			return err
		}))
	}
	for i := range devices {
		post(platform.RegistrationsPath, fmt.Sprintf(`{"endpointId":"meter-%d","securityMode":"NO_SEC"}`, i))
	}
	post(platform.BulkOperationsPath, `{"filter":"meter","creationRamp":0.08,"operationPrototype":{"c8y_Restart":{}}}`)

	// created waits until a node says that so many operations are there.
	created := func(at *mate, least int64) (n int64) {
		check(t, apptest.Eventually(func() error {
			var b platform.BulkOperation
			reply, err := at.api.Expect(http.StatusOK, http.MethodGet, platform.BulkOperationAddress(1), "")
			if err == nil {
				err = json.Unmarshal(reply.Body, &b)
			}
			if n = b.Progress.Pending - b.Details.Planned; err == nil && (b.Progress.All != devices || n < min(least, devices)) {
				err = fmt.Errorf("the bulk operation is %s", reply.Body)
			}
			return err
		}))
		return n
	}
	for i, m := range all {
		before := created(m, 1)
		m.kill()
		t.Logf("killed %s after %d operations", m.name, before)
		created(all[(i+1)%3], before+5)
		m.start()
		formed(t, 3, all...)
	}
	for n := int64(0); n < devices; {
		n = created(all[0], n+20)
	}
	check(t, apptest.Eventually(func() error {
		total, reached := 0, map[ids.Object]bool{}
		err := all[1].api.Each(platform.OperationsPath+"?pageSize=2000", platform.Operations, func(item []byte) error {
			op, err := platform.ParseOperation(item)
			total, reached[op.Device] = total+1, true
			return err
		})
		if err == nil && (total != devices || len(reached) != devices) {
			t.Errorf("%d operations for %d of %d devices", total, len(reached), devices)
		}
		return err
	}))
}
