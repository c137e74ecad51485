package app_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"dormouse/actors/operations"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
)

func (n node) recordsOfClass(t *testing.T, class wire.Class) (count int) {
	check(t, n.EachRecord(class, func(_, _ []byte) { count++ }))
	return count
}

// storeOldOperations stores one successful operation for each age in days.
func (n node) storeOldOperations(t *testing.T, ages ...int) {
	device := must[ids.Endpoint](t)(apptest.EndpointOf(newDeaf(t, n.CoAP()[0], "meter").location)).Object()
	shard := n.ShardOfObject(device)
	check(t, n.WriteLive(shard, func(b *wire.Batch) {
		for _, days := range ages {
			at := time.Now().AddDate(0, 0, -days)
			operations.Create(b, "", &operations.Operation{
				ID: ids.NextOperation(shard, at, 0), Endpoint: device.Endpoint(), Device: device, Status: operations.Successful, Text: "read /3", Updated: at,
			})
		}
	}))
}

func (n node) expireOperationsDownTo(t *testing.T, want int) {
	t.Helper()
	if !pollFor(func() bool { n.WakeTask("operation-expiry"); return n.recordsOfClass(t, wire.ClassOperation) == want }) {
		t.Fatalf("%d operations are left, want %d", n.recordsOfClass(t, wire.ClassOperation), want)
	}
}

func TestNewClusterKeepsOperationsFor400Days(t *testing.T) {
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	n.runCommand(t, "retention", "add", "*", "2")
	n.storeOldOperations(t, 401, 399, 10)
	n.expireOperationsDownTo(t, 2)
	wantExpiry(t, n, "POST", platform.RetentionPath, `{"dataType":"OPERATION","maximumAge":30}`, "1 operation from")
	id := strings.Fields(n.runCommand(t, "retention", "add", "operation", "30", "--confirm", "expire-data"))[3]
	n.expireOperationsDownTo(t, 1)
	before := n.runCommand(t, "retention", "list")
	n.runCommand(t, "retention", "remove", id)
	if after := n.runCommand(t, "retention", "list"); !strings.Contains(before, "OPERATION") || strings.Contains(after, "OPERATION") {
		t.Errorf("the rules were %q, and are %q", before, after)
	}
	must[apptest.Reply](t)(n.api.Expect(http.StatusUnprocessableEntity, "POST", platform.RetentionPath, `{"dataType":"OPERATION","type":"a","maximumAge":1}`))
}

func TestUpgradedClusterKeepsOperationsUntilThereIsARule(t *testing.T) {
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	wantSuggestion := func(want bool) {
		t.Helper()
		body := must[apptest.Reply](t)(n.api.Expect(http.StatusOK, "GET", api.DoctorPath, "")).Body
		if strings.Contains(string(body), "retention add OPERATION") != want {
			t.Errorf("the diagnosis is %s", body)
		}
	}
	wantSuggestion(false)
	check(t, n.WriteLive(ids.System, func(b *wire.Batch) {
		b.Delete(wire.ClassMeta, []byte("operations expire"))
	}))
	n.storeOldOperations(t, 410, 402)
	if text := n.runCommand(t, "retention", "defaults"); !strings.Contains(text, "kept until they are deleted") {
		t.Error(text)
	}
	wantSuggestion(true)
	n.runCommand(t, "retention", "add", "OPERATION", "405", "--confirm", "expire-data")
	wantSuggestion(false)
	n.expireOperationsDownTo(t, 1)
}
