package app_test

import (
	"cmp"
	"slices"
	"testing"

	"dormouse/codec/coap"
	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/app"
)

// addressTakeovers are the ways in which other devices come to use the address of a device of the management tenant.
var addressTakeovers = map[string]struct {
	tenants   []string // of the devices that register from the address, in this order
	movesLast bool     // the last of them is then moved to the tenant buyer
	leaves    bool     // the last of them then de-registers
	isDeleted bool     // the last of them is finally deleted by the tenant buyer
	isRefused bool     // they need a key, so their Registers are rejected
	root      string   // the first device's alternate path
	isHeld    bool     // also if the devices of one tenant may share an address
}{
	"same":      {tenants: []string{"management"}},
	"other":     {tenants: []string{buyer}, isHeld: true},
	"third":     {tenants: []string{"management", buyer}, isHeld: true},
	"moved":     {tenants: []string{"management"}, movesLast: true, isHeld: true},
	"left":      {tenants: []string{"management", buyer}, leaves: true, isHeld: true},
	"deleted":   {tenants: []string{"management", buyer}, isDeleted: true, isHeld: true},
	"sold":      {tenants: []string{"management"}, movesLast: true, isDeleted: true, isHeld: true},
	"friend":    {tenants: []string{"management"}, leaves: true},
	"refused":   {tenants: []string{buyer}, isRefused: true, isHeld: true},
	"mistyped":  {tenants: []string{"management"}, isRefused: true},
	"twin":      {tenants: []string{"management"}, root: "/lwm2m"},
	"alternate": {tenants: []string{buyer}, root: "/lwm2m", isHeld: true},
}

func checkAddressTakeovers(t *testing.T, n node, setting string) {
	isGuarded := setting != "off"
	s := &sale{T: t, node: n}
	s.addTenant(buyer)
	for name, c := range addressTakeovers {
		t.Log("the case", name)
		d := n.device(t, name)
		id := n.object(t, d).ID
		register := func(name string) *coap.Message {
			m := d.Registration(name)
			if c.root != "" {
				m.Payload = []byte("<" + c.root + `>;rt="oma.lwm2m",<` + c.root + "/3/0>")
			}
			return ask(t, d.Client, m)
		}
		if c.root != "" {
			d.Location = register(name).LocationPath()
		}
		isHeld := isGuarded && c.isHeld || setting == "on"
		var location string
		for _, tenant := range c.tenants {
			security := `"NO_SEC"`
			if c.isRefused {
				security = `"PSK","lwm2mPskId":"` + name + `","lwm2mPskKey":"00112233445566778899aabbccddeeff"`
			}
			s.id = s.create(tenant, registrations, `{"endpointId":"`+name+tenant+`","securityMode":`+security+`}`)
			response := register(name + tenant)
			if location = response.LocationPath(); (response.Code != coap.Created) != c.isRefused {
				t.Fatalf("%s: the Register has the response %s", name, response.Code)
			}
		}
		if c.leaves {
			if code := ask(t, d.Client, d.New(coap.Confirmable, coap.DELETE, location)).Code; code != coap.Deleted {
				t.Fatalf("%s: the De-register has the response %s", name, code)
			}
		}
		if (isGuarded && c.tenants[0] == buyer || setting == "on") && c.root == "" { // the previous user is told before it has a request
			caller{t, n.api}.await(platform.DeviceAddress(id.String(), "rhythm"), string(platform.AddressTaken))
		}
		if c.movesLast {
			s.move("management", buyer)
		}
		if c.isDeleted {
			s.ask(buyer, 204, "DELETE", platform.ObjectsPath+"/"+s.id, "")
		}
		reset := must[platform.Operation](t)(n.api.Submit(id, "execute /3/0/4", ""))
		if isHeld {
			caller{t, n.api}.await(platform.DeviceAddress(id.String(), "rhythm"), string(platform.AddressTaken))
			if executed := d.Executed(); len(executed) > 0 {
				t.Errorf("%s: the other device has executed %q", name, executed)
			}
			check(t, d.Register()) // an Execute that had been sent would not be repeated after a Register
		} else if c.root != "" {
			continue // the test device serves no alternate path
		}
		op := must[platform.Operation](t)(n.api.Ended(reset.ID))
		if executed := d.Executed(); op.Status != platform.Successful || !slices.Equal(executed, []string{"/3/0/4"}) {
			t.Errorf("%s: the operation is %s %q, and the device has executed %q", name, op.Status, op.Failure, executed)
		}
	}
}

func TestRequestsDoNotReachAnotherTenantsDevice(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	for _, setting := range []string{"on", "tenants", "off"} {
		c := settings(t.TempDir())
		c.ExclusiveAddresses = setting == "on"
		c.TenantsShareAddresses = setting == "off"
		checkAddressTakeovers(t, start(t, c, app.Options{}), setting)
	}
}

func TestRequestsDoNotReachAnotherTenantsDeviceInACluster(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	checkAddressTakeovers(t, transportTrio(t, app.Options{})[0], "on")
}

func TestARequestThatClaimsNoAddressStillTakesItOver(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	c := settings(t.TempDir())
	c.ExclusiveAddresses = true
	n := start(t, c, app.Options{})
	api := caller{t, n.api}
	for name, c := range map[string]struct {
		before string // what happens to the other device first
		method coap.Code
		path   string // by default, its location
		want   coap.Code
	}{
		"suspended":         {before: "suspend", method: coap.POST, want: coap.Forbidden},
		"deleted":           {before: "remove", method: coap.POST, want: coap.NotFound},
		"deregistered":      {before: "deregister", method: coap.POST, want: coap.NotFound},
		"leaving":           {method: coap.DELETE, want: coap.Deleted},
		"leaving-suspended": {before: "suspend", method: coap.DELETE, want: coap.Forbidden},
		"leaving-deleted":   {before: "remove", method: coap.DELETE, want: coap.NotFound},
		"foreign-location":  {method: coap.POST, path: "rd/5a3f", want: coap.NotFound},
		"nameless":          {method: coap.POST, path: "rd", want: coap.BadRequest},
		"wrong-port":        {method: coap.POST, path: "bs", want: coap.NotFound},
	} {
		t.Log("the case", name)
		d := n.device(t, name)
		id := n.object(t, d).ID
		other := n.device(t, "other-"+name)
		switch otherID := n.object(t, other).ID.String(); c.before {
		case "suspend":
			api.do("PUT", platform.DeviceAddress(otherID, "suspension"), `{"suspended":true}`)
		case "remove":
			api.do("DELETE", platform.ObjectsPath+"/"+otherID, "")
		case "deregister":
			ask(t, other.Client, other.New(coap.Confirmable, coap.DELETE, other.Location))
		}
		response := ask(t, d.Client, d.New(coap.Confirmable, c.method, cmp.Or(c.path, other.Location)))
		if response.Code != c.want {
			t.Fatalf("%s: the response is %s", name, response.Code)
		}
		api.await(platform.DeviceAddress(id.String(), "rhythm"), string(platform.AddressTaken))
		reboot := must[platform.Operation](t)(n.api.Submit(id, "execute /3/0/4", ""))
		check(t, d.Register()) // an Execute that had been sent would not be repeated after a Register
		op := must[platform.Operation](t)(n.api.Ended(reboot.ID))
		if op.Status != platform.Successful || len(d.Executed()) != 1 {
			t.Errorf("%s: the operation is %s %q, and the device has executed %q", name, op.Status, op.Failure, d.Executed())
		}
	}
}
