package app

import (
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/intake"
	"dormouse/actors/shell"
	"dormouse/codec/coap"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// guardAddress tells the address guard who has sent a request that is rejected without reaching a device's actor.
func (a *App) guardAddress(path wire.ReturnPath, m *coap.Message) {
	if !endpoint.IsAboutSender(m) {
		return
	}
	id := intake.Location(m).Endpoint
	if id == 0 { // if the request has no name either, this gives an ID that no device has
		id = a.env.Key.Endpoint(endpoint.Named(m))
	}
	a.addressGuard.Heard(path, id)
}

// guardedNode implements route.AddressNode.
type guardedNode struct{ a *App }

func (n guardedNode) HasSeveralTenants() bool {
	return n.a.tenants.WasAdded() || !n.a.onlyManagement()
}

func (n guardedNode) Send(path wire.ReturnPath, datagram []byte) {
	n.a.egress.Send([]shell.Out{{Path: path, Payload: datagram}})
}

func (n guardedNode) Registration(id ids.Endpoint) (*endpoint.Registration, error) {
	return n.a.fleet.RegistrationInAnyTenant(id)
}

func (n guardedNode) Holder(sign wire.Sign) (ids.Endpoint, error) {
	value, found, err := n.a.allShards().Get(n.a.env.SignShard(sign), sign.Class, sign.Key(), nil)
	if err != nil || !found {
		return 0, err
	}
	return ids.ParseEndpoint(value)
}

func (n guardedNode) Claim(sign wire.Sign, id ids.Endpoint, arrived time.Time) {
	if shard := n.a.env.SignShard(sign); n.a.router != nil && !n.a.shell.Leads(shard) {
		n.a.router.RemoteClaim(shard, sign, id, arrived, func(error) {})
		return
	}
	_ = n.a.shell.ClaimSign(sign, id, arrived, func(error) {}) // if it is dropped, the device's next attempt causes it again
}

func (n guardedNode) Displace(id ids.Endpoint, ev *endpoint.AddressTaken) {
	if n.a.router != nil && !n.a.shell.Leads(n.a.env.Shards.Of(id)) {
		n.a.router.RemoteDisplace(id, ev)
		return
	}
	_ = n.a.shell.Post(id, ev) // if it is dropped, the endpoint's next request causes it again
}
