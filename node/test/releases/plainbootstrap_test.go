package releases

import (
	"dormouse/bench/device"
	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/node/app/apptest"
)

// Plain bootstrap closes a minute or a day after the use of a key. Only a test that sets the clock can check that, so
// these steps are not among the features that the rolling upgrade uses.

// These are the endpoint names of the devices that get their key by a bootstrap without DTLS.
const (
	keyUsed          = "key-used"           // it has registered with its key
	keySentElsewhere = "key-sent-elsewhere" // its key is for another server, and it has not confirmed that it got the key
	keyUnused        = "key-unused"         // it has never asked for its key
)

// storePlainBootstraps adds the devices that bootstrap without DTLS to a tenant of their own.
//
// For the device keySentElsewhere, only the gate records that its key has left the server. Below format level 8, release
// 0.7.0 stores that gate in a separate record.
func storePlainBootstraps(n *node, d *Data) {
	site := n.site()
	v := &visit{caller: caller{n.t, n.api}.createTenant("plain"), Data: d, tenant: "plain", site: site}
	add := func(name, server string) string {
		id := v.post(platform.RegistrationsPath, `{"endpointId":%q,"securityMode":"PSK_GENERATED","lwm2mServerUri":"coaps://%s"}`, name, server)
		v.Devices[name] = Device{ID: id}
		return id
	}
	add(keyUnused, site.DTLS.String())

	used := add(keyUsed, site.DTLS.String())
	fleet := device.FleetOptions{Name: keyUsed}
	fleet.Bootstrap = "coap://" + site.Bootstrap.String()
	v.simulate(fleet)
	v.run(used, "read /3/0/0", platform.Successful)

	elsewhere := add(keySentElsewhere, "127.0.0.1:1")
	expectPlainBootstrap(n, keySentElsewhere, coap.Changed)
	v.await(platform.EventsPath+"?source="+elsewhere, "BootstrapFailure")
	v.watchLasting(platform.RegistrationsPath)
}

// expectUsedKeyIsWithheld checks that plain bootstrap is closed for the device that has used its key, if the fixture has
// that device.
func expectUsedKeyIsWithheld(n *node, d *Data) {
	n.t.Helper()
	_, hasDevice := d.Devices[keyUsed]
	if hasDevice {
		expectPlainBootstrap(n, keyUsed, coap.Forbidden)
	}
}

// expectPlainBootstrap sends a Bootstrap-Request without DTLS, and checks the code of the response. The client then
// rejects everything that the server writes.
func expectPlainBootstrap(n *node, name string, want coap.Code) {
	n.t.Helper()
	client := must[*apptest.Client](n.t)(apptest.Dial(n.site().Bootstrap, func(m *coap.Message) exchange.Answer {
		codes := map[coap.Code]coap.Code{coap.GET: coap.NotFound, coap.DELETE: coap.Deleted, coap.PUT: coap.BadRequest, coap.POST: coap.Changed}
		return exchange.Answer{Code: codes[m.Code], Format: lwm2m.FormatNone}
	}))
	n.t.Cleanup(func() { check(n.t, client.Close()) })
	response := must[*coap.Message](n.t)(client.Exchange(client.New(coap.Confirmable, coap.POST, "bs", "ep="+name)))
	if response.Code != want {
		n.t.Errorf("the Bootstrap-Request of %s got the response %s, not %s", name, response.Code, want)
	}
}
