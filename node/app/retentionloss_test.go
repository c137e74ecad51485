package app_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
)

// wantExpiry makes a request that must be rejected because it would let data expire.
func wantExpiry(t *testing.T, n node, method, path, body, want string, header ...string) {
	t.Helper()
	text := string(must[apptest.Reply](t)(n.api.Expect(http.StatusConflict, method, path, body, header...)).Body)
	if !strings.Contains(text, `"code":"expire-data"`) || !strings.Contains(text, want) {
		t.Errorf("%s %s: %s lacks the code or %q", method, path, text, want)
	}
}

// utility is a tenant whose meter has readings from 500 days ago, which only a retention rule keeps.
type utility struct{ *sale }

func newUtility(t *testing.T) *utility {
	s := &sale{T: t, node: start(t, settings(t.TempDir()), app.Options{}), measured: time.Now().AddDate(0, 0, -500)}
	s.addTenant(seller)
	s.id = s.create(seller, platform.ObjectsPath, `{"name":"meter"}`)
	return &utility{sale: s}
}

func (u *utility) wantExpiry(method, path, body string) {
	u.Helper()
	wantExpiry(u.T, u.node, method, path, body, "3 measurements from between "+u.measured.UTC().Format("2006"), "X-Dormouse-Tenant", seller)
}

func (u *utility) confirm(status int, method, path, body string) {
	u.Helper()
	must[apptest.Reply](u.T)(u.api.Expect(status, method, path, body, "X-Dormouse-Tenant", seller, platform.ConfirmHeader, "expire-data"))
}

func (u *utility) wantReadings(n int64) {
	u.Helper()
	check(u.T, u.ExpireData(u.Context()))
	u.wantCounts(seller, "&source="+u.id, [3]int64{n, 0, 0})
}

func TestChangeOfRulesThatExpiresDataNeedsConfirmation(t *testing.T) {
	t.Parallel()
	u := newUtility(t)
	rule := platform.RetentionPath + "/" + u.create(seller, platform.RetentionPath, `{"dataType":"MEASUREMENT","maximumAge":1825}`)
	u.measure(seller, 3)
	u.wantExpiry("DELETE", rule, "")
	u.wantExpiry("PUT", rule, `{"maximumAge":499}`)
	u.wantExpiry("PUT", rule, `{"type":"other"}`)
	u.wantExpiry("POST", platform.RetentionPath, `{"dataType":"MEASUREMENT","maximumAge":60,"source":"`+u.id+`"}`)

	u.create(seller, platform.RetentionPath, `{"maximumAge":60}`)
	u.create(seller, platform.RetentionPath, `{"maximumAge":3,"source":"`+u.id+`"}`)
	u.create(seller, platform.RetentionPath, `{"dataType":"MEASUREMENT","type":"other","maximumAge":1}`)
	u.ask(seller, 200, "PUT", rule, `{"maximumAge":600}`)
	u.wantReadings(3)

	u.confirm(204, "DELETE", rule, "")
	u.wantReadings(0)
}

func TestRuleForAGroupKeepsTheDataOfItsDevices(t *testing.T) {
	t.Parallel()
	u := newUtility(t)
	children := func(group string) string { return platform.ObjectsPath + "/" + group + "/childAssets" }
	reference := func(id string) string { return fmt.Sprintf(`{"managedObject":{"id":%q}}`, id) }
	group := map[string]string{}
	for _, name := range []string{"north", "street", "trial"} {
		group[name] = u.create(seller, platform.ObjectsPath, fmt.Sprintf(`{"name":%q,"c8y_IsDeviceGroup":{}}`, name))
	}
	u.ask(seller, 201, "POST", children(group["north"]), reference(group["street"]))
	u.ask(seller, 201, "POST", children(group["street"]), reference(u.id))
	u.create(seller, platform.RetentionPath, `{"maximumAge":3650,"source":"`+group["north"]+`"}`)
	u.create(seller, platform.RetentionPath, `{"maximumAge":7,"source":"`+group["trial"]+`"}`)
	u.ask(seller, 422, "POST", platform.RetentionPath, `{"dataType":"OPERATION","maximumAge":7,"source":"`+group["trial"]+`"}`)
	u.measure(seller, 3)

	u.wantExpiry("DELETE", children(group["street"])+"/"+u.id, "")
	u.wantExpiry("DELETE", children(group["north"])+"/"+group["street"], "")
	u.wantExpiry("DELETE", platform.ObjectsPath+"/"+group["north"]+"?cascade=false", "")
	u.wantExpiry("DELETE", platform.ObjectsPath+"/"+group["street"]+"?cascade=false", "")
	u.wantReadings(3)

	u.ask(seller, 201, "POST", children(group["north"]), reference(u.id))
	u.ask(seller, 204, "DELETE", children(group["street"])+"/"+u.id, "")
	u.create(seller, platform.RetentionPath, `{"maximumAge":800}`)
	wantExpiry(t, u.node, "DELETE", children(group["north"])+"/"+u.id, "", "3 measurements would be kept for a shorter time", "X-Dormouse-Tenant", seller)
	u.confirm(204, "DELETE", children(group["north"])+"/"+u.id, "")
	u.wantExpiry("POST", children(group["trial"]), reference(u.id))
	u.wantReadings(3)

	u.confirm(201, "POST", children(group["trial"]), reference(u.id))
	u.wantReadings(0)
}

func TestMoveThatExpiresDataNeedsConfirmation(t *testing.T) {
	t.Parallel()
	s := newSale(t)
	s.create(seller, platform.RetentionPath, `{"maximumAge":1825}`)
	s.measured = time.Now().AddDate(0, 0, -500)
	s.measure(seller, 3)
	path := platform.DevicesPath + "/" + s.id + "/move"
	body := `{"tenant":"` + buyer + `"}`
	wantExpiry(t, s.node, "POST", path, body, "would expire at once", platform.ConfirmHeader, "discard-payloads")
	if text := s.ask(seller, 409, "POST", path, body, platform.ConfirmHeader, "expire-data"); !strings.Contains(text, `"counts":{"payloads":1}`) {
		t.Errorf("the payload that waits for its decoder is not mentioned: %s", text)
	}
	s.create(buyer, platform.RetentionPath, `{"maximumAge":600}`)
	wantExpiry(t, s.node, "POST", path, body, "would be kept for a shorter time", platform.ConfirmHeader, "discard-payloads")
	s.create(buyer, platform.RetentionPath, `{"maximumAge":1825}`)
	s.move(seller, buyer)
	if got := s.counts(buyer, "&source="+s.id); got[0] < 3 {
		t.Errorf("the buyer has %v", got)
	}
}

func TestReleasingADeviceThatOnlyItsGroupProtectsNeedsConfirmation(t *testing.T) {
	t.Parallel()
	s := newSale(t)
	s.create(seller, platform.RetentionPath, `{"maximumAge":1825,"source":"`+s.group+`"}`)
	s.measured = time.Now().AddDate(0, 0, -500)
	s.measure(seller, 3)
	wantExpiry(t, s.node, "POST", platform.DevicesPath+"/meter/release", "", "would expire at once", "X-Dormouse-Tenant", seller)
	s.create(seller, platform.RetentionPath, `{"maximumAge":1825,"source":"`+s.id+`"}`)
	s.cleanUp()
}

func TestRemovingADecoderWithPayloadsNeedsConfirmation(t *testing.T) {
	t.Parallel()
	s := newSale(t)
	const decoder = "/service/lwm2m-agent/decoders/far"
	s.ask(seller, 204, "DELETE", "/service/lwm2m-agent/deviceProtocols/3/resources/9", "")
	if text := s.ask(seller, 409, "DELETE", decoder, ""); !strings.Contains(text, `"code":"discard-payloads"`) {
		t.Error(text)
	}
	s.ask(seller, 204, "DELETE", decoder, "", platform.ConfirmHeader, "discard-payloads")
}

func TestShorterPeriodAsASideEffectNeedsConfirmation(t *testing.T) {
	t.Parallel()
	u := newUtility(t)
	u.measured = time.Now().AddDate(0, 0, -100)
	rule := platform.RetentionPath + "/" + u.create(seller, platform.RetentionPath, `{"dataType":"MEASUREMENT","maximumAge":1825}`)
	unused := platform.RetentionPath + "/" + u.create(seller, platform.RetentionPath, `{"type":"other","maximumAge":1825}`)
	u.measure(seller, 3)
	const want = "3 measurements would be kept for a shorter time, and the first would expire on "
	wantExpiry(t, u.node, "DELETE", rule, "", want+u.measured.UTC().AddDate(0, 0, 400).Format("2006"), "X-Dormouse-Tenant", seller)
	wantExpiry(t, u.node, "PUT", rule, `{"type":"other"}`, "Nothing is lost if you restore the longer period before", "X-Dormouse-Tenant", seller)

	u.ask(seller, 204, "DELETE", unused, "")
	u.ask(seller, 200, "PUT", rule, `{"maximumAge":900}`)
	u.ask(seller, 200, "PUT", rule, `{"maximumAge":200,"source":"`+u.id+`"}`)
	u.ask(seller, 204, "DELETE", rule, "") // the default is longer
	u.wantReadings(3)
}

func TestConcurrentChangesOfGroupsAreReviewedOneByOne(t *testing.T) {
	t.Parallel()
	u := newUtility(t)
	var memberships []string
	for _, name := range []string{"north", "south"} {
		group := u.create(seller, platform.ObjectsPath, fmt.Sprintf(`{"name":%q,"c8y_IsDeviceGroup":{}}`, name))
		children := platform.ObjectsPath + "/" + group + "/childAssets"
		u.ask(seller, 201, "POST", children, fmt.Sprintf(`{"managedObject":{"id":%q}}`, u.id))
		u.create(seller, platform.RetentionPath, `{"maximumAge":1825,"source":"`+group+`"}`)
		memberships = append(memberships, children+"/"+u.id)
	}
	u.measure(seller, 3)
	replies := make(chan string, len(memberships))
	for _, path := range memberships {
		go func() {
			reply, err := u.api.Do("DELETE", path, "", "X-Dormouse-Tenant", seller)
			replies <- fmt.Sprint(string(reply.Body), err)
		}()
	}
	if both := <-replies + <-replies; strings.Count(both, `"unconfirmed"`) != 1 {
		t.Errorf("exactly one removal must ask for a confirmation: %s", both)
	}
	u.wantReadings(3)
}

func TestChangeOfPathThatExpiresDataNeedsConfirmation(t *testing.T) {
	t.Parallel()
	u := newUtility(t)
	u.id = u.create(seller, platform.RegistrationsPath, `{"endpointId":"billed","securityMode":"NO_SEC"}`)
	configuration := platform.RegistrationAddress(u.id)
	billing := u.create(seller, platform.ObjectsPath, `{"name":"Billing","c8y_IsDeviceGroup":{}}`)
	u.create(seller, platform.RetentionPath, `{"maximumAge":3650,"source":"`+billing+`"}`)
	u.ask(seller, 200, "PUT", configuration, `{"path":"Billing"}`)
	u.measure(seller, 3)

	const change = `{"path":"Trial","name":"moved"}`
	u.wantExpiry("PUT", configuration, change)
	shown := u.ask(seller, 200, "GET", configuration, "")
	if !strings.Contains(shown, `"path":"Billing"`) || strings.Contains(shown, "moved") {
		t.Errorf("the rejected request has changed the configuration: %s", shown)
	}
	u.wantReadings(3)

	u.confirm(200, "PUT", configuration, change)
	u.wantReadings(0)
}
