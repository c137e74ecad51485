package app_test

import (
	"net"
	"slices"
	"testing"

	"dormouse/actors/conn"
	"dormouse/codec/coap"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/suite"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
)

// observedOverTCP is a device whose temperature the server observes over a TCP or TLS connection.
type observedOverTCP struct {
	*apptest.Device
	adapter *tcpAdapter
	values  []int // that it has reported
}

func newObservedOverTCP(t *testing.T, conn net.Conn) *observedOverTCP {
	d := &observedOverTCP{adapter: newTCPAdapter(t, conn), values: []int{0}}
	d.Device = must[*apptest.Device](t)(apptest.NewDevice(d.adapter.address, "meter"))
	t.Cleanup(func() { check(t, d.Close()) })
	d.Set(temperature, lwm2m.Float(0))
	check(t, d.Register("b=T"))
	d.adapter.current.awaitObservation(t)
	return d
}

// notifyInBurst writes more notifications than a connection's inbox holds, without waiting for the server.
func (d *observedOverTCP) notifyInBurst(t *testing.T) {
	for range 40 {
		d.values = append(d.values, len(d.values))
		d.Set(temperature, lwm2m.Float(float64(len(d.values)-1)))
		check(t, d.Notify(temperature))
	}
}

func TestNotificationsBeforeAReconnectionAreStored(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	for _, transport := range []string{"TCP", "TLS"} {
		t.Run(transport, func(t *testing.T) {
			t.Parallel()
			n := start(t, withTCP(settings(t.TempDir())), app.Options{})
			observeTemperatures(t, n)
			connect := n.meterDialer(t, transport)
			d := newObservedOverTCP(t, connect())
			d.notifyInBurst(t)
			d.Set(temperature, lwm2m.Float(99))
			d.adapter.use(connect())
			update(t, d.Device)
			awaitMeasured(t, n.api, append(d.values, 99)...)
		})
	}
}

func TestAStoppingNodeStoresTheNotificationsThatItHasReceived(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	c := withTCP(settings(t.TempDir()))
	n := start(t, c, app.Options{})
	observeTemperatures(t, n)
	d := newObservedOverTCP(t, n.dialTCP(t))
	d.notifyInBurst(t)
	check(t, n.Stop())
	awaitMeasured(t, start(t, c, app.Options{}).api, d.values...)
}

func TestAStoppingMemberDeliversTheNotificationsThatItHasReceived(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	nodes := transportTrio(t, app.Options{})
	observeTemperatures(t, nodes[0])
	for shard := range ids.Shard(shardsOfATrio) {
		handOver(t, nodes, shard, nodes[0])
	}
	d := newObservedOverTCP(t, nodes[2].dialTCP(t))
	d.notifyInBurst(t)
	check(t, nodes[2].Stop())
	awaitMeasured(t, nodes[0].api, d.values...)
}

// The endpoint is not told that the connection has closed, as when its node was killed and has started again.
func TestAnExecuteForAVanishedConnectionWaitsForTheDevice(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	isReportOfClose := func(f wire.Forward) bool {
		var m coap.Message
		return f.Kind != wire.ToIngress && coap.Parse(f.Datagram, &m) == nil && m.Code == conn.RelayClosed && len(m.Token) == 0
	}
	nodes := transportTrio(t, app.Options{}.LosingDatagrams(isReportOfClose))
	n := nodes[0]
	for shard := range ids.Shard(shardsOfATrio) {
		handOver(t, nodes, shard, nodes[1])
	}
	adapter := newTCPAdapter(t, n.dialTCP(t))
	d := device(t, adapter.address, "meter")
	id := n.object(t, d).ID
	n.wantSuccess(t, id, "read /3/0/0", "Apodemus")
	check(t, adapter.current.Close())
	if !pollFor(func() bool { return n.counter(t, "dormouse_tcp_connections") == 0 }) {
		t.Fatal("the node still counts a connection")
	}

	submitted := must[platform.Operation](t)(n.api.Submit(id, "execute /3/0/4", ""))
	caller{t, n.api}.await(platform.DeviceAddress(id.String(), "rhythm"), string(platform.ConnectionClosed))
	adapter.use(n.dialTCP(t))
	update(t, d)
	op := must[platform.Operation](t)(n.api.Ended(submitted.ID))
	if executed := d.Executed(); op.Status != platform.Successful || !slices.Equal(executed, []string{"/3/0/4"}) {
		t.Errorf("the Execute is %s %q, and the device has executed %q", op.Status, op.Failure, executed)
	}
}
