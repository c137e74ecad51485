package app

import (
	"context"
	"time"

	"dormouse/actors/intake"
	"dormouse/codec/coap"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/service/pki"
	"dormouse/node/service/searchindex"
	"dormouse/node/transport/refusals"
)

// newRejections connects the record of rejected devices to the inventory, which need not exist yet.
func (a *App) newRejections() *refusals.Recorder {
	return refusals.NewRecorder(refusals.RecorderOptions{
		Book: a.refused, Devices: rejectedDevices{a}, Key: a.env.Key, Logger: a.logger,
		RejectionOf: pki.RejectionOf, DescribeSession: pki.DescribeSession,
	})
}

// newRefusalCollector connects the API's list of rejected devices to the other nodes.
func (a *App) newRefusalCollector() refusals.Collector {
	c := refusals.Collector{Book: a.refused, Door: a.door, Devices: rejectedDevices{a}, Logger: a.logger}
	if a.peers == nil {
		return c
	}
	c.Peers = func() (list []refusals.Peer, err error) {
		nodes, err := a.peers.Nodes()
		for i := range nodes {
			if n := &nodes[i]; n.ID != a.self.ID {
				list = append(list, refusals.Peer{ID: n.ID, Name: n.Name, Alive: n.Alive})
			}
		}
		return list, err
	}
	return c
}

// astray passes a datagram that could not be matched to any device to the address guard and to the record of
// rejections. The argument m is the datagram's CoAP message, or nil for a DTLS datagram.
func (a *App) astray(path wire.ReturnPath, m *coap.Message, fault intake.Fault) {
	if m != nil {
		a.guardAddress(path, m)
	}
	a.rejections.Astray(path, m, fault)
}

// forgetRefusal clears the record of a device's last rejected connection attempt when the device changes
// ownership. Otherwise, the next tenant to use the endpoint name would see its device as rejected.
func (a *App) forgetRefusal(id ids.Object) { a.roster.ForgetRefusal(id.Endpoint()) }

// rejectedDevices implements refusals.Devices.
type rejectedDevices struct{ a *App }

func (d rejectedDevices) TenantOf(id ids.Endpoint) (string, error) {
	tenant, known, err := d.a.fleet.TenantOf(id)
	if err == nil && !known {
		return d.a.credentials.TenantOf(id)
	}
	return tenant, err
}

func (d rejectedDevices) OwnedSince(tenant string, id ids.Object) (since time.Time, found bool, err error) {
	return d.a.fleet.In(tenant).OwnedSince(id)
}

func (d rejectedDevices) MarkHere(tenant string, id ids.Endpoint, cause refusals.Cause) {
	d.a.roster.Refuse(id, searchindex.Refusal{Cause: cause.String(), At: time.Now(), Tenant: tenant})
}

func (d rejectedDevices) Mark(ctx context.Context, tenant string, id ids.Endpoint, cause refusals.Cause) error {
	return d.a.fleet.In(tenant).NoteRefusal(ctx, id, cause.String())
}

func (d rejectedDevices) Count(tenant string, id ids.Endpoint, cause refusals.Cause) {
	d.a.rejectionCounts.Count(d.a.env.RecordTime(time.Now()), tenant, id, cause.String())
}

func (d rejectedDevices) Miss(id ids.Endpoint) {
	d.a.rejectionCounts.Miss(d.a.env.RecordTime(time.Now()), id)
}
