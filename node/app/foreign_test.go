package app_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/admin"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/config"
)

// TestNobodySeesAnotherTenant: whatever the address, what another tenant has is answered
// to its neighbour as what there is not, and nothing of it changes.
func TestNobodySeesAnotherTenant(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	c := settings(t.TempDir())
	later := c
	later.UnknownTenant = "theirs"
	n := start(t, c, app.Options{Settings: func() (config.Config, error) { return later, nil }})
	if err := n.Reload(); err == nil || !strings.Contains(err.Error(), `the tenant "theirs" does not exist`) {
		t.Errorf("unknown devices for a tenant that there is not: %v", err)
	}
	for _, id := range []string{"ours", "theirs"} {
		must[apptest.Reply](t)(n.api.Expect(201, "POST", "/tenant/tenants", `{"id":"`+id+`","adminName":"ann","adminPass":"`+annsWord+`"}`))
	}
	check(t, n.Reload())
	ours, theirs := n.api.As("ours/ann", annsWord), n.api.As("theirs/ann", annsWord)

	// What they have, by the name of its wildcard, or by the pattern and that.
	device := n.device(t, "their-device")
	id := must[platform.ManagedObject](t)(theirs.DeviceAt(device.Location, device.Name)).ID
	op := must[platform.Operation](t)(theirs.Submit(id, "read /3/0/0", ""))
	must[platform.Operation](t)(theirs.Ended(op.ID))
	check(t, theirs.Provision("their-secret", "their-identity", []byte("0123456789abcdef")))
	must[apptest.Reply](t)(theirs.Expect(201, "POST", registrations, `{"endpointId":"their-registered","securityMode":"NO_SEC"}`))
	token := textOf(t, string(must[apptest.Reply](t)(theirs.Expect(201, "POST", "/service/lwm2m-agent/tokens", `{}`)).Body), "id")
	records := must[apptest.Reply](t)(theirs.Expect(200, "GET", "/audit/auditRecords", ""))
	entry := textOf(t, string(must[apptest.Page](t)(apptest.DecodePage(records.Body, platform.AuditRecordsList)).Items[0]), "id")
	has := map[string]string{
		"id": id.String(), "tenant": "theirs", "endpointId...": "their-secret", "type": platform.Serial, "externalId...": "their-device", "id...": "their-registered", "group": "1",
		"/devicecontrol/operations/{id}": op.ID.String(), "/service/lwm2m-agent/tokens/{id}": token, "/audit/auditRecords/{id}": entry, "/tenant/tenants/{id}": "theirs",
	}
	lacks := map[string]string{"id": "12345", "tenant": "nowhere", "endpointId...": "no-secret", "externalId...": "no-device", "id...": "no-registered", "/tenant/tenants/{id}": "nowhere", "/service/lwm2m-agent/tokens/{id}": "0123456789abcdef"}

	check(t, apptest.Eventually(func() error { // both are written behind the change
		if all := everything(t, theirs); !strings.Contains(all, "credentials.created") || !strings.Contains(all, "c8y_lwm2m_connector") {
			return fmt.Errorf("the audit has no credentials, or there is no connector device: %s", all)
		}
		return nil
	}))
	before := everything(t, theirs)
	asked := 0
	for _, r := range admin.Routes(admin.Options{}) {
		if !strings.Contains(r.Pattern, "{") {
			continue
		}
		fill := func(values map[string]string) string {
			return wildcards.ReplaceAllStringFunc(r.Pattern, func(w string) string {
				name := strings.Trim(w, "{}")
				for _, try := range []string{values[r.Pattern], values[name], has[name], "1"} {
					if try != "" && (try != values[r.Pattern] || name == "id") {
						return try
					}
				}
				return "1"
			})
		}
		for _, body := range []string{"", "{}", `{"name":"mine","status":"FAILED","lwm2mPskId":"x","lwm2mPskKey":"00"}`} {
			there, where := fill(has), fill(lacks)
			got := must[apptest.Reply](t)(ours.Do(r.Method, there, body))
			want := must[apptest.Reply](t)(ours.Do(r.Method, where, body))
			if r.Method == "PUT" && strings.HasPrefix(r.Pattern, platform.CredentialsPath) && got.Status == 409 {
				continue // names of endpoints are unique over all tenants: that one is taken may be known
			}
			if strings.HasPrefix(r.Pattern, "/application/") && string(got.Body) == string(want.Body) {
				continue // the same empty list for whatever name
			}
			if got.Status != want.Status || got.Status < 400 && got.Status != 204 {
				t.Errorf("%s %s %s: %d %s; what there is not: %d %s", r.Method, there, body, got.Status, got.Body, want.Status, want.Body)
			}
			asked++
		}
	}
	if after := everything(t, theirs); after != before || asked < 60 {
		t.Errorf("after %d requests they have\n%s\nand had\n%s", asked, after, before)
	}
	// Nor do lists and counts tell of it.
	if got := everything(t, ours); strings.Contains(got, "their") {
		t.Errorf("the neighbour has %s", got)
	}
	for _, list := range []string{platform.ObjectsPath + "?ids=" + id.String(), platform.OperationsPath + "?deviceId=" + id.String()} {
		if r := must[apptest.Reply](t)(ours.Do("GET", list, "")); strings.Contains(string(r.Body), "their") {
			t.Errorf("%s: %s", list, r.Body)
		}
	}
}

var wildcards = regexp.MustCompile(`\{[^}]*\}`)

// everything is what lists show to somebody.
func everything(t *testing.T, api *apptest.API) (all string) {
	t.Helper()
	for _, l := range [][2]string{
		{platform.ObjectsPath, platform.ManagedObjects}, {platform.OperationsPath, platform.Operations}, {platform.CredentialsPath, platform.CredentialsList}, {registrations, platform.Registrations},
		{"/service/lwm2m-agent/tokens", "tokens"}, {"/audit/auditRecords", platform.AuditRecordsList},
	} {
		check(t, api.Each(l[0]+"?pageSize=100", l[1], func(item []byte) error {
			all += fmt.Sprintf("%s\n", item)
			return nil
		}))
	}
	return all
}
