package app_test

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/suite"
	"dormouse/node/api"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
)

// transportTrio starts three nodes that serve TCP and TLS, and that resume all DTLS sessions. A leadership that the
// test moves stays where it is, so that no request meets a move that the test has not asked for.
func transportTrio(t *testing.T, o app.Options) (nodes []node) {
	t.Helper()
	var join []string
	var isBalanced atomic.Bool
	o = o.KeepingLeaders(isBalanced.Load)
	for _, name := range []string{"a", "b", "c"} {
		nodes = append(nodes, start(t, withTCP(resumingAlways(memberOf(t.TempDir(), name, join...))), o))
		join = []string{nodes[0].ClusterAddress().String()}
	}
	awaitBalance(t, nodes)
	isBalanced.Store(true)
	return nodes
}

func shardInTrio(t *testing.T, location string) ids.Shard {
	return ids.Shards(shardsOfATrio).Of(must[ids.Endpoint](t)(apptest.EndpointOf(location)))
}

// lossyLink drops every fifth datagram between nodes. It never drops the same datagram twice, so that no exchange can
// use up its retransmissions by bad luck.
type lossyLink struct {
	mu      sync.Mutex
	count   int
	dropped map[string]bool
}

func (l *lossyLink) isLost(f wire.Forward) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	key := fmt.Sprint(f.Kind, f.Path.Stream, f.Datagram)
	if l.count++; l.count%5 != 0 || l.dropped[key] {
		return false
	}
	l.dropped[key] = true
	return true
}

// Devices are connected to the first node. Their shards move between the two other nodes while Sends and Executes are
// under way.
func TestTCPWithLossAndAChangeOfLeader(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	const devices, rounds = 8, 3
	link := &lossyLink{dropped: map[string]bool{}}
	nodes := transportTrio(t, app.Options{}.LosingDatagrams(link.isLost))
	rest := nodes[0].api
	define(t, rest)
	caller{t, rest}.do("PUT", api.ProtocolsPath+"/3303/resources/5700", `{"measurement":{"type":"c8y_Temperature","series":"c8y_Temperature.T"}}`)
	var all []*apptest.Device
	for i := range devices {
		all = append(all, device(t, newTCPAdapter(t, nodes[0].dialTCP(t)).address, fmt.Sprint("meter-", i)))
	}
	leadAll := func(to node) {
		for shard := range ids.Shard(shardsOfATrio) {
			handOver(t, nodes, shard, to)
		}
	}
	leadAll(nodes[1])

	var sent []int
	var operations [devices][]platform.Operation
	for round := range rounds {
		var sending sync.WaitGroup
		for i, d := range all {
			command := fmt.Sprintf("execute /3/0/%d", 4+round)
			key := fmt.Sprint(d.Name, "-", round) // allows a repetition after an unknown outcome
			operations[i] = append(operations[i], must[platform.Operation](t)(rest.Submit(nodes[0].object(t, d).ID, command, key)))
			value := len(sent)
			sent = append(sent, value)
			sending.Go(func() {
				if err := sendTemperature(d, value); err != nil {
					t.Error(err)
				}
			})
		}
		leadAll(nodes[2-round%2])
		sending.Wait()
	}

	successes := 0
	for i, d := range all {
		var executed []string
		for _, submitted := range operations[i] {
			op := must[platform.Operation](t)(rest.Ended(submitted.ID))
			executed = append(executed, d.Executed()...)
			if op.Status != platform.Successful {
				t.Logf("%s of %s: %s", op.Text, d.Name, op.Failure) // a change of leader may leave its outcome unknown
				continue
			}
			if successes++; !slices.Contains(executed, strings.TrimPrefix(op.Text, "execute ")) {
				t.Errorf("%s of %s has succeeded without reaching the device", op.Text, d.Name)
			}
		}
		update(t, d) // over the connection that it has had from the beginning
		executed = slices.Sorted(slices.Values(append(executed, d.Executed()...)))
		if len(slices.Compact(slices.Clone(executed))) != len(executed) {
			t.Errorf("%s has executed %q", d.Name, executed)
		}
	}
	awaitMeasured(t, rest, sent...)
	link.mu.Lock()
	defer link.mu.Unlock()
	if successes == 0 || len(link.dropped) < devices {
		t.Errorf("%d Executes have succeeded, and %d datagrams were lost", successes, len(link.dropped))
	}
}

func TestResumptionAtAnotherNode(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	nodes := transportTrio(t, app.Options{})
	r := newResumer(t, nodes[0].api, nodes[0].CoAPS()[0], "meter", nil)
	handOver(t, nodes, shardInTrio(t, r.location), nodes[0])
	r.wakeAt(nodes[1].CoAPS()[0])

	// The device's owner stops. The device resumes at the third node, sends nothing, and receives a queued Read.
	check(t, r.conn.Close())
	check(t, nodes[0].Stop())
	nodes[1].settled(t)
	id := must[platform.ManagedObject](t)(nodes[1].api.DeviceAt(r.location, r.name)).ID
	queued := must[platform.Operation](t)(nodes[1].api.Submit(id, "read /3/0/0", "queued"))
	check(t, r.resume(nodes[2].CoAPS()[0]))
	r.serveRead()
	if op := must[platform.Operation](t)(nodes[1].api.Ended(queued.ID)); op.Status != platform.Successful {
		t.Errorf("the queued Read: %s %s", op.Status, op.Failure)
	}
	r.update()
}
