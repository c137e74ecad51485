package endpoint

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"dormouse/codec/exchange"
	"dormouse/internal/testkit/seedtest"
	"dormouse/internal/testkit/suite"
)

// flowDevice is a simulated device with two observations. The value of the first changes, and that of the second does not.
type flowDevice struct {
	*dtlsClient
	sleeps      bool
	shakesHands bool          // it makes a full handshake before each Update
	checkIn     time.Duration // the time between two Updates
	nextUpdate  time.Time
}

const changing, constant = "40000/0/1", "40000/0/3"

func newFlowDevice(t *testing.T, random *rand.Rand, mappings string, checkIn time.Duration) *flowDevice {
	d := &flowDevice{sleeps: random.IntN(2) == 0, checkIn: checkIn}
	parameters := "lwm2m=1.1"
	if d.sleeps {
		parameters += "&Q"
	}
	d.dtlsClient = newClientOver(t, []string{"DTLS", "UDP", "TCP"}[random.IntN(3)], mappings, parameters)
	d.play("submit observe /" + constant + "; observes")
	d.nextUpdate = d.now.Add(checkIn)
	return d
}

func (d *flowDevice) String() string {
	return fmt.Sprintf("%s, sleeps %t, handshakes %t, Updates every %s", d.transport, d.sleeps, d.shakesHands, d.checkIn)
}

// changeAfter lets time pass, and then notifies a new value if the device has the observation.
func (d *flowDevice) changeAfter(gap time.Duration) {
	end := d.now.Add(gap)
	for ; !d.nextUpdate.After(end); d.nextUpdate = d.nextUpdate.Add(d.checkIn) {
		d.waitUntil(d.nextUpdate)
		if d.shakesHands {
			d.play("handshake")
		}
		d.play("update")
	}
	d.waitUntil(end)
	if d.observers[changing] != "" {
		d.play("notify " + changing)
	}
	d.out.Reset()
}

// waitUntil fails the test if the server sends a request while the device is asleep.
func (d *flowDevice) waitUntil(end time.Time) {
	for d.now.Before(end) {
		awake := d.e.at.LastContact.Add(exchange.MaxTransmitWait).Sub(d.now)
		switch {
		case !d.sleeps:
			d.step("wait " + end.Sub(d.now).String())
		case awake > 0:
			d.step("wait " + min(awake, end.Sub(d.now)).String())
		case d.ignore(end.Sub(d.now).String()) > 0:
			d.t.Fatalf("%s: a request was sent during its sleep", d)
		}
	}
}

// A device silently drops its observations at random moments, and the server sometimes restarts.
func TestDroppedObservationsReturn(t *testing.T) {
	suite.Integration(t)
	for range 40 {
		seed := seedtest.Next(t)
		random := rand.New(rand.NewPCG(seed, 0))
		interval := time.Duration(math.Pow(7200, random.Float64())) * time.Second
		mappings := observedFirst
		if random.IntN(2) == 0 {
			mappings = fmt.Sprintf(`{"1":{%s,"autoObserve":true,"attributes":"pmax=%d"}}`, heatSeries, interval/time.Second)
		}
		d := newFlowDevice(t, random, mappings, min(interval*time.Duration(1+random.IntN(40))/2, time.Hour))
		change := func() { d.changeAfter(interval * time.Duration(90+random.IntN(11)) / 100) }
		for loss := range 8 {
			for range 2 + random.IntN(20) {
				change()
			}
			clear(d.observers)
			if random.IntN(4) == 0 {
				d.play("restart")
			}
			for _, path := range []string{changing, constant} {
				limit := 7*interval + 2*d.checkIn + 20*time.Second
				for since := d.now; d.observers[path] == ""; change() {
					if d.now.Sub(since) > limit {
						t.Fatalf("seed %d (%s, values every %s): %s is not observed %s after loss %d", seed, d, interval, path, limit, loss)
					}
				}
			}
		}
	}
}

// Package observe tests the same limit with many more kinds of values.
func TestBurstsCostAtMostEightRenewalsIn30Days(t *testing.T) {
	suite.Integration(t)
	for seed := range uint64(4) {
		random := rand.New(rand.NewPCG(seed, 13))
		d := newFlowDevice(t, random, observedFirst, time.Hour)
		d.shakesHands = d.transport == "DTLS" && d.sleeps
		for end := d.now.AddDate(0, 0, 30); d.now.Before(end); {
			gap := 5 * time.Second
			if random.IntN(10) == 0 {
				gap = time.Duration(1+12*3600*random.ExpFloat64()) * time.Second
			}
			d.changeAfter(min(gap, end.Sub(d.now)))
		}
		all := len(d.observes)
		ofChanging := len(slices.DeleteFunc(d.observes, func(path string) bool { return path == constant }))
		if max(ofChanging, all-ofChanging) > 8 {
			t.Errorf("seed %d (%s): %d and %d renewals", seed, d, ofChanging, all-ofChanging)
		}
	}
}
