package app_test

import (
	"fmt"
	"strings"
	"testing"

	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/app"
)

func TestExpiriesThatAreRejected(t *testing.T) {
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	c := caller{t, n.api}
	n.runCommand(t, "devices", "add", "valve")
	device := c.awaitDevice("valve")
	const read, later = `"c8y_Command":{"text":"read /3/0/0"},"dormouse_ExpiresAt":`, `"2199-01-01T00:00:00Z"`
	for fields, status := range map[string]int{
		read + later: 201, read + `null`: 201,
		read + `"2020-01-01T00:00:00Z"`: 422, read + `"2199-01-01T00:00:00"`: 422, read + `"8h"`: 422, read + `""`: 422, read + `7258118400`: 422,
		`"c8y_Command":{"text":"read /3/0/0","dormouse_ExpiresAt":` + later + `}`:                            422,
		strings.ToLower(`"dormouse_ExpiresAt":`) + later + `,"c8y_Restart":{}`:                               422,
		`"c8y_Firmware":{"name":"a","version":"2","url":"coap://127.0.0.1/a"},"dormouse_ExpiresAt":` + later: 422,
	} {
		c.expectStatus(status, "POST", platform.OperationsPath, fmt.Sprintf(`{"deviceId":%q,%s}`, device, fields))
		c.expectStatus(status, "POST", platform.BulkOperationsPath, `{"filter":"*","operationPrototype":{`+fields+`}}`)
	}
	c.expectStatus(422, "POST", platform.BulkOperationsPath, `{"filter":"*","startDate":`+later+`,"operationPrototype":{`+read+later+`}}`)

	id, _ := typed(t, n)(0, "", "bulk", "run", "--filter", "*", "--start", "2199-01-01T22:00Z", "--expires", "8h", "read /3/0/0")
	c.await(platform.BulkOperationsPath+"/"+strings.TrimSpace(id), "2199-01-02T06:00:00")
}

func TestBulkOperationEndsAtItsExpiry(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	for i := range 3 {
		n.runCommand(t, "devices", "add", fmt.Sprint("valve-", i))
	}
	id, _ := typed(t, n)(0, "", "bulk", "run", "--filter", "*", "--every", "24h", "--expires", "10s", "read /3/0/0")
	caller{t, n.api}.await(platform.BulkOperationsPath+"/"+strings.TrimSpace(id), `"The operation expired. Its command did not run.":3`)
	id, _ = typed(t, n)(0, "", "bulk", "retry", strings.TrimSpace(id), "--expires", "30h")
	caller{t, n.api}.await(platform.BulkOperationsPath+"/"+strings.TrimSpace(id), "expires before it has reached all devices")
}
