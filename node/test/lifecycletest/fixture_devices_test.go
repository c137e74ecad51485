package lifecycletest

import (
	"crypto/x509"
	"fmt"
	"net/http"
	"net/netip"
	"strings"

	bootstrapclient "dormouse/actors/client"
	"dormouse/actors/nodeenv"
	"dormouse/bench/device/secure"
	"dormouse/bench/device/secure/securetest"
	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/util/pemfile"
	"dormouse/node/app/apptest"
	"dormouse/node/service/credentials"
	"dormouse/node/service/pki"
	"dormouse/node/service/pki/pkitest"
	"dormouse/persistence/seal"
)

var _ = addFixture(fixture{name: "configuration and inventory", party: func(v *visit) {
	d := v.addDevice("meter", fmt.Sprintf(`,"name":%q,"path":%q,"fwUpdateURL":%q`,
		v.label("name"), v.private("path"), "https://files.invalid/"+v.secret("folder")+"?token="+v.secret("firmware")))
	v.put(d.object(), `{"owner":%q,"site":{"note":%q,"manual":%q}}`, v.user("owner"), v.label("note"), v.secretURL("fragment"))
	v.addGroup("group", d)
	v.post(platform.GlobalIDsPath+"/"+d.ID.String()+"/externalIds", `{"type":"asset","externalId":%q}`, v.private("asset"))
	v.send(v.connect(d).Client, `[{"n":"/3303/0/5750","vs":%q}]`, v.data("value")+" "+v.secretURL("value"))
}})

var _ = addFixture(fixture{name: "position", party: func(v *visit) {
	d := v.addDevice("tracker", "")
	tracker := v.dial(v.node.CoAP()[0], nil)
	register := tracker.Registration(d.Endpoint)
	register.Payload = []byte("</6/0>")
	v.exchange(tracker, register)
	v.send(tracker, `[{"n":"/6/0/0","v":54.3},{"n":"/6/0/1","v":10.1}]`)
	v.await(d.object(), "c8y_Position")
}})

var _ = addFixture(fixture{name: "group", party: func(v *visit) {
	v.addObject("group", v.addGroup("cellar", v.addDevice("member", "")))
}})

// secureDevice gives a device a pre-shared key, and returns the settings of its handshakes.
func (v *visit) secureDevice(d device, key string) secure.Options {
	v.t.Helper()
	v.post(platform.RegistrationsPath, `{"endpointId":%q,"securityMode":"PSK","lwm2mPskId":%[1]q,"lwm2mPskKey":"%x"}`, d.Endpoint, v.label(key))
	return secure.Options{Identity: d.Endpoint, Key: []byte(v.label(key))}
}

// tunnel returns an address at which plain CoAP is carried through a new DTLS session.
func (v *visit) tunnel(o secure.Options) netip.AddrPort {
	return securetest.Tunnel(v.t, v.node.CoAPS()[0], o)
}

func (v *visit) dial(server netip.AddrPort, handle func(*coap.Message) exchange.Answer) *apptest.Client {
	connected := must[*apptest.Client](v.t)(apptest.Dial(server, handle))
	v.t.Cleanup(func() { check(v.t, connected.Close()) })
	return connected
}

var _ = addFixture(fixture{name: "DTLS sessions", party: func(v *visit) {
	for role, lacksCID := range map[string]bool{"withcid": false, "withoutcid": true} {
		d := v.nameDevice(role)
		o := v.secureDevice(d, "key")
		o.NoCID = lacksCID
		connected := v.dial(v.tunnel(o), nil)
		v.exchange(connected, connected.Registration(d.Endpoint))
	}
}})

var _ = addFixture(fixture{name: "keys of a deleted device", party: func(v *visit) {
	d := v.nameDevice("readded")
	v.secureDevice(d, "oldkey")
	v.delete(d.object())
	v.secureDevice(d, "newkey")
}})

var _ = addFixture(fixture{name: "bootstrap", party: func(v *visit) {
	d := v.nameDevice("bootstrapped")
	v.post(platform.RegistrationsPath, `{"endpointId":%q,"securityMode":"PSK_GENERATED","lwm2mServerUri":"coaps://%v"}`, d.Endpoint, v.node.CoAPS()[0])
	connected := v.dial(v.node.BootstrapCoAP()[0], func(m *coap.Message) exchange.Answer {
		codes := map[coap.Code]coap.Code{coap.GET: coap.NotFound, coap.DELETE: coap.Deleted, coap.PUT: coap.Changed, coap.POST: coap.Changed}
		return exchange.Answer{Code: codes[m.Code], Format: lwm2m.FormatNone}
	})
	v.exchange(connected, connected.New(coap.Confirmable, coap.POST, "bs", "ep="+d.Endpoint))
	v.await(platform.EventsPath+"?source="+d.ID.String(), "instances written")
}})

var _ = addFixture(fixture{
	name: "bootstrap in progress",
	party: func(v *visit) {
		d := v.nameDevice("bootstrapping")
		o := secure.Options{Identity: d.Endpoint + "bootstrap", Key: []byte(v.label("bootstrapkey")), NoCID: true}
		v.post(platform.RegistrationsPath, `{"endpointId":%q,"securityMode":"PSK_GENERATED","lwm2mServerUri":"coaps://%v",`+
			`"bootstrapSecurityMode":"PSK","bootstrapPskId":%q,"bootstrapPskKey":"%x"}`, d.Endpoint, v.node.CoAPS()[0], o.Identity, o.Key)
		securetest.Tunnel(v.t, v.node.BootstrapCoAPS()[0], o)
	},
	// The session has timed out while the other fixtures have finished. Another device gets it, because no timer ends it
	// there, and no entry of the Raft log overwrites it when the node starts.
	plant: func(p *planting) {
		const class = wire.ClassBootstrap
		from, to := p.Stranger.device("bootstrapping"), p.Stranger.device("member")
		stored := p.fresh.byAddress()[address{from.shard(), class, from.key()}].stored
		sealed := must[[][]byte](p.t)(bootstrapclient.Sealed(class, []byte(stored)))[0]
		ring := must[*seal.Ring](p.t)(seal.Parse(sealKey))
		secret := must[[]byte](p.t)(ring.Open(nil, sealed, nodeenv.SealPlace(class, []byte(from.key()))))
		resealed := ring.Seal(nil, secret, nodeenv.SealPlace(class, []byte(to.key())))
		p.put(to.shard(), class, to.key(), strings.Replace(stored, string(sealed), string(resealed), 1))
	},
})

var _ = addFixture(fixture{name: "certificates", party: func(v *visit) {
	authority := pkitest.NewCA(v.private("authority"), nil)
	v.post(pki.Path(v.Tenant), `{"certInPemFormat":%q,"status":%q}`, authority.PEM(), pki.Enabled)
	server := v.operator().do(http.MethodGet, pki.ServerCertificatesPath+"/lwm2m/files/certificate.der", "")
	trust := secure.Trust{Anchors: must[[]*x509.Certificate](v.t)(pemfile.Certificates(server)), Pinned: true}
	for role, lacksCID := range map[string]bool{"certified": false, "certifiedwithoutcid": true} {
		d := v.nameDevice(role)
		v.post(platform.RegistrationsPath, `{"endpointId":%q,"securityMode":"X509"}`, d.Endpoint)
		issued := authority.Issue(d.Endpoint)
		o := secure.Options{KeyPair: &secure.KeyPair{Chain: [][]byte{issued.Raw}, Key: issued.Key}, Trust: trust, NoCID: lacksCID}
		connected := v.dial(v.tunnel(o), nil)
		v.exchange(connected, connected.Registration(d.Endpoint))
	}
}})

var _ = addFixture(fixture{name: "diary", party: func(v *visit) {
	d := v.addDevice("troubled", "")
	connected := v.connect(d)
	v.put(d.resource("suspension"), `{"suspended":true}`)
	if connected.Register() == nil {
		v.t.Fatal("a suspended device has registered")
	}
	v.await(d.resource("timeline"), `"kind":"rejection"`)
}})

var _ = addFixture(fixture{name: "gateway", party: func(v *visit) {
	d := v.addDevice("gateway", "")
	gateway := v.dial(v.node.CoAP()[0], func(m *coap.Message) exchange.Answer {
		if m.Code != coap.GET || !strings.HasPrefix(m.Path(), "25") {
			return exchange.Answer{Code: coap.NotFound, Format: lwm2m.FormatNone}
		}
		const directory = `[{"bn":"/25/0/","n":"0","vs":"sensor"},{"n":"1","vs":"d0"},{"n":"3","vs":"</3303/0>"}]`
		return exchange.Answer{Code: coap.Content, Format: lwm2m.FormatSenMLJSON, Payload: []byte(directory)}
	})
	register := gateway.Registration(d.Endpoint)
	register.Payload = []byte("</25>;ver=2.0,</25/0>")
	v.exchange(gateway, register)
	found := v.await(platform.ExternalIDsPath+"/c8y_Serial/"+d.Endpoint+"%2Fsensor", "managedObject")
	fields := must[platform.Fragments](v.t)(platform.ParseFragments(found))
	id := must[ids.Object](v.t)(ids.ParseObject(idOf(fields.Get("managedObject"))))
	v.remember(device{Role: "sensor", Endpoint: d.Endpoint + "/sensor", ID: id, IsEndDevice: true})
	v.send(gateway, `[{"n":"/d0/3303/0/5750","vs":%q}]`, v.data("sensor"))
}})

var _ = addFixture(fixture{name: "replacement", party: func(v *visit) {
	broken, spare := v.addDevice("broken", ""), v.addDevice("spare", "")
	v.addGroup("street", broken)
	v.put(broken.resource("replacement"), `{"device":%q}`, spare.Endpoint)
}})

var _ = addFixture(fixture{
	name:      "import of devices",
	party:     func(v *visit) { v.await(v.importDevice(v.nameDevice("imported").Endpoint), `"status":"SUCCESSFUL"`) },
	interrupt: func(v *visit) { v.importDevice(v.private("pending")) },
})

// importDevice submits a file with one device, and returns the path of the job's operation.
func (v *visit) importDevice(endpoint string) string {
	v.t.Helper()
	file := "endpoint id,securityMode,PATH\n" + endpoint + ",NO_SEC," + v.private("import") + "\n"
	return platform.OperationsPath + "/" + idOf(v.do(http.MethodPost, platform.RegistrationsPath+"/bulk", file, "Content-Type", "text/csv"))
}

// The new key waits for the device's next bootstrap.
var _ = addFixture(fixture{name: "rotation of a key", party: func(v *visit) {
	d := v.nameDevice("rotated")
	v.post(platform.RegistrationsPath, `{"endpointId":%q,"securityMode":"PSK","lwm2mPskId":%[1]q,"lwm2mPskKey":"%x","lwm2mServerUri":"coaps://%v",`+
		`"bootstrapPskId":"%[1]sbootstrap","bootstrapPskKey":"%[4]x"}`, d.Endpoint, v.label("key"), v.node.CoAPS()[0], v.label("bootstrapkey"))
	v.post(credentials.RotatePath, `{"filter":"id:%s"}`, d.ID)
}})
