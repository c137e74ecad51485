package app_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/app/apptest"
)

func TestKeysPageActsOnTheTickedDevices(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	d := newDistricts(t)
	for _, name := range []string{"ticked", "other"} {
		body := fmt.Sprintf(`{"endpointId":%[1]q,"securityMode":"PSK","lwm2mPskId":%[1]q,"lwm2mPskKey":"000102030405060708090a0b0c0d0e0f"}`, name)
		must[apptest.Reply](t)(d.node.api.Expect(http.StatusCreated, http.MethodPost, platform.RegistrationsPath, body))
	}
	f := newFormFiller(t, d.node, "admin", apptest.AdminPassword)
	f.open("/ui/devices", `formaction="/ui/credentials"`)
	withoutKey := d.awaitDevice("n1")
	page := f.open("/ui/credentials/rotate?device="+d.awaitDevice("ticked")+"&device="+withoutKey,
		"Rotate the keys of 1 device?", "No key can be delivered to 1 device without bootstrap")
	if strings.Contains(page, "A campaign delivers") {
		t.Error("the confirmation promises a delivery to a device without bootstrap")
	}
}

func TestGroupsAreFoundAndShownByName(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	d := newDistricts(t)
	f := newFormFiller(t, d.node, "admin", apptest.AdminPassword)
	f.post("/ui/groups", "do=add&path=Old+Town", "This group has no devices.")
	f.open("/ui/devices?q=groupid:"+d.north, `value="group:North"`)
	f.open("/ui/devices?q=group:Old+Town", `href="?q=group%3A%22Old+Town%22"`)
	f.open("/ui/consumption?q=North", `href="?q=group%3ANorth"`)
	f.open("/ui/find?q=old+town", "Old Town, group")
}
