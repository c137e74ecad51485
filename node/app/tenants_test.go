package app_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"dormouse/codec/coap"
	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/app/apptest"
)

// TestDevicesOfTenants: a device belongs to one tenant at all nodes, moves by a
// platform-admin's hand, and is refused while its tenant is suspended.
func TestDevicesOfTenants(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	p := newPair(t)
	as := func(tenant string) string { return tenant + "/" + boss }
	ask := func(n, status int, tenant, method, path, body string) string {
		t.Helper()
		return p.at(n, as(tenant), apptest.AdminPassword, status, method, path, body)
	}
	for _, tenant := range []string{"lamps", "meters"} {
		p.at(1, boss, apptest.AdminPassword, 201, "POST", "/tenant/tenants", `{"id":"`+tenant+`"}`)
	}
	body := `{"endpointId":"d","securityMode":"NO_SEC"}`
	id := textOf(t, ask(0, 201, "lamps", "POST", registrations, body), "id")
	ask(1, 409, "meters", "POST", registrations, body)
	ask(1, 409, "lamps", "POST", registrations, body)
	for _, n := range []int{0, 1} {
		ask(n, 200, "lamps", "GET", registrations+"/d", "")
		for _, path := range []string{registrations + "/d", registrations + "/" + id, platform.ObjectsPath + "/" + id} {
			ask(n, 404, "meters", "GET", path, "")
			ask(n, 404, "meters", "DELETE", path, "")
		}
	}
	if got := ask(1, 200, "meters", "GET", registrations+"?withTotalElements=true", ""); !strings.Contains(got, `"totalElements":0`) {
		t.Errorf("another tenant's list: %s", got)
	}

	move := platform.DevicesPath + "/" + id + "/move"
	p.at(1, boss, apptest.AdminPassword, 422, "POST", move, `{"tenant":"nobody"}`)
	p.at(1, boss, apptest.AdminPassword, 200, "POST", move, `{"tenant":"meters"}`)
	ask(0, 404, "lamps", "GET", registrations+"/d", "")
	ask(0, 200, "meters", "GET", registrations+"/d", "")
	if got := ask(1, 200, "meters", "GET", registrations+"?withTotalElements=true", ""); !strings.Contains(got, `"totalElements":1`) {
		t.Errorf("the new tenant's list: %s", got)
	}

	d := must[*apptest.Device](t)(apptest.NewDevice(p.nodes[0].CoAP()[0], "d"))
	defer d.Close()
	check(t, d.Register())
	updated := func(want coap.Code) {
		t.Helper()
		check(t, apptest.Eventually(func() error {
			if code, err := d.Update(); err != nil || code != want {
				return errors.Join(err, fmt.Errorf("answered %s", code))
			}
			return nil
		}))
	}
	p.at(1, boss, apptest.AdminPassword, 200, "PUT", "/tenant/tenants/meters", `{"status":"SUSPENDED"}`)
	updated(coap.Forbidden)
	p.at(1, boss, apptest.AdminPassword, 200, "PUT", "/tenant/tenants/meters", `{"status":"ACTIVE","customProperties":{"quotas":{"devices":1}}}`)
	updated(coap.Changed)

	// It has as many as it may have, as soon as they are counted.
	check(t, apptest.Eventually(func() error {
		r, err := p.nodes[1].api.As(as("meters"), apptest.AdminPassword).Do("POST", registrations, `{"endpointId":"more","securityMode":"NO_SEC"}`)
		if err == nil && r.Status == 201 {
			ask(1, 204, "meters", "DELETE", registrations+"/more", "")
		}
		if r.Status != 429 {
			err = errors.Join(err, fmt.Errorf("%d %s", r.Status, r.Body))
		}
		return err
	}))

	// Given back, any tenant may have the name.
	ask(1, 204, "meters", "POST", platform.DevicesPath+"/d/release", "")
	ask(0, 200, "meters", "GET", platform.ObjectsPath+"/"+id, "")
	ask(0, 201, "lamps", "POST", registrations, body)
	ask(1, 404, "meters", "GET", platform.ObjectsPath+"/"+id, "")
}
