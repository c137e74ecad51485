package cli

import (
	"net/http/httptest"
	"strings"
	"testing"

	"dormouse/codec/platform"
	"dormouse/node/admin"
	"dormouse/node/api"
	"dormouse/node/api/access/accesstest"
	"dormouse/node/service/campaigns/campaignstest"
)

func TestBulk(t *testing.T) {
	t.Parallel()
	n := campaignstest.New(t)
	group, relay := n.Object(`{"name":"hall","c8y_IsDeviceGroup":{}}`), n.Object(`{"name":"relay","c8y_IsDevice":{}}`)
	if err := n.Fleet.AddChild(t.Context(), group, platform.ChildAssets, relay); err != nil {
		t.Fatal(err)
	}
	n.Env.Config.MaxQueued = 0 // each operation fails at once
	server := httptest.NewServer(admin.NewHandler(admin.Options{
		Access: accesstest.Everybody{}, Backend: func(string) api.Backend { return n.Fleet }, BulkOperations: n.Serve(),
	}))
	defer server.Close()
	for _, c := range []struct {
		args   string
		status int
		says   string
	}{
		{"run read /3", Usage, "one of --filter"},
		{"run --filter a --filter b read /3", Usage, "only once"},
		{"run --filter batery:<5 read /3", Failed, "battery"},
		{"run --group hall --every 5 read /3", Usage, "needs a unit"},
		{"run --group hall --wait 1m write /1/0/1 -5", Failed, "1 in all: 0 successful, 1 failed"},
		{"devices 1 failed", Done, "relay  FAILED"},
		{"devices 1 broken", Failed, "is not valid: it must be"},
		{"retry 1 --start 2100-01-01 --every 500ms --wait 1ms --json", Waits, `"creationRamp":0.5`},
		{"cancel 2 --wait 1m", Failed, "1 skipped"},
		{"firmware meter 2.0 --filter nobody --wait 1m", Failed, "no devices match the selection"},
		{"show 3", Done, "firmware meter 2.0"},
		{"list", Done, "write /1/0/1 -5"},
		{"show 9", Failed, "Bulk operation 9 does not exist"},
		{"show x", Usage, "not a valid bulk operation ID"},
	} {
		var out strings.Builder
		status := Run("bulk", strings.Fields(c.args), System{Out: &out, Err: &out, Getenv: func(name string) string { return map[string]string{APIVariable: server.URL}[name] }})
		if status != c.status || !strings.Contains(out.String(), c.says) {
			t.Errorf("%s: status %d, want %d and %q:\n%s", c.args, status, c.status, c.says, out.String())
		}
	}
}
