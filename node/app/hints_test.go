package app_test

import (
	"fmt"
	"testing"

	"dormouse/bench/device/secure"
	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
	"dormouse/internal/testkit/suite"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
)

// crossed is how many datagrams the nodes have sent one another so far.
func crossed(t *testing.T, nodes []node) (sum int) {
	t.Helper()
	for _, n := range nodes {
		sum += int(n.counter(t, "dormouse_link_datagrams_sent_total"))
	}
	return sum
}

// TestTheSecondDatagramTakesOneLink: of a session that was made at one node, and
// goes on at a second one though a third one has the endpoint, the first datagram
// takes two links and its answer one; from then on it is one and one. A Send
// of plain CoAP is found by its address, which may change hands, so it takes two links each time.
func TestTheSecondDatagramTakesOneLink(t *testing.T) {
	suite.Integration(t)
	t.Parallel() // it waits more than it works
	a := memberOf(t.TempDir(), "a")
	a.CoAPS = []string{"127.0.0.1:0"}
	nodes := []node{start(t, a, app.Options{})}
	for _, name := range []string{"b", "c"} {
		c := memberOf(t.TempDir(), name, nodes[0].ClusterAddress().String())
		c.CoAPS = a.CoAPS
		nodes = append(nodes, start(t, c, app.Options{}))
	}
	awaitBalance(t, nodes)
	// costs is what each of two exchanges makes the nodes send. Leaders move in a
	// young cluster, and a device repeats on a busy machine: not every try counts.
	costs := func(exchange func() error) (list [2]int) {
		for i := range list {
			before := crossed(t, nodes)
			check(t, exchange())
			list[i] = crossed(t, nodes) - before
		}
		return list
	}
	tries := 0
	someTry := func(try func() error) (err error) { // only some devices lie where the test needs them
		for range 200 {
			tries++
			if err = try(); err == nil {
				break
			}
		}
		return err
	}
	check(t, someTry(func() error {
		m := newMouse(t, nodes[1].api, nodes[1].CoAPS()[0], fmt.Sprintf("mouse-%d", tries), secure.Options{})
		m.server = nodes[0].CoAPS()[0]
		m.rebind()
		if got := costs(m.update); got != [2]int{3, 2} {
			return fmt.Errorf("Updates of a session took %d links", got)
		}
		return nil
	}))
	check(t, someTry(func() error {
		d := must[*apptest.Device](t)(apptest.NewDevice(nodes[0].CoAP()[0], fmt.Sprintf("device-%d", tries)))
		t.Cleanup(func() { _ = d.Close() })
		check(t, d.Register())
		if got := costs(func() error { return sent(d) }); got != [2]int{3, 3} {
			return fmt.Errorf("Sends took %d links", got)
		}
		return nil
	}))
	if n := nodes[0].counter(t, "dormouse_shell_hinted_total"); n < 1 {
		t.Errorf("%v datagrams went by a hint", n)
	}
}

// sent is a Send that must be taken.
func sent(d *apptest.Device) error {
	code, err := d.Send(lwm2m.Node{Path: temperature, Value: lwm2m.Float(21)})
	if err == nil && code != coap.Changed {
		err = fmt.Errorf("a Send was answered %s", code)
	}
	return err
}
