//go:build servers

package dataouttest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"testing"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/service/dataout/subscriptions"
)

const (
	benchCustomers = 200
	customersRate  = 2000 // notifications per second
)

// measureCustomers compares one subscription for all devices with one subscription for each of many groups.
func measureCustomers(b *testing.B, duration time.Duration) {
	const maxRatio = 2
	measure := func(name string, subscribe func(*subject, *sink)) time.Duration {
		sink := startSink(b, "webhook", false)
		s := startSubject(b, nil)
		defer s.stop()
		subscribe(s, sink)
		save := s.startProfile(duration)
		before := s.usedCPU()
		r := s.notify(customersRate, duration)
		Eventually(b, func() error {
			if count, want := sink.count(), int(r.Codes["ACK"]); count < want {
				return fmt.Errorf("the server has %d of %d messages", count, want)
			}
			return nil
		})
		r.ServerCPU = (s.usedCPU() - before) / time.Duration(sink.count()) // includes the deliveries after the load has ended
		save()
		printLoad(name, r)
		return r.ServerCPU
	}
	one := measure("with one subscription", func(s *subject, sink *sink) { s.subscribe("all", "*", sink) })
	many := measure(fmt.Sprintf("with %d subscriptions", benchCustomers), (*subject).subscribeCustomers)
	ratio := float64(many) / float64(one)
	b.ReportMetric(ratio, "cpu-ratio")
	printGoal(ratio <= maxRatio, fmt.Sprintf("at most %d times the CPU time", maxRatio), "%.2f times", ratio)
}

func (s *subject) subscribe(name, selection string, to *sink) {
	body, err := json.Marshal(subscriptions.Change{Name: name, Kinds: []string{"measurements"}, Selection: &selection, Target: &to.config})
	must(s.b, err)
	s.call(http.MethodPost, subscriptions.Path, body)
}

// subscribeCustomers deals the devices out to groups, each of which gets a subscription.
func (s *subject) subscribeCustomers(to *sink) {
	var devices struct{ ManagedObjects []struct{ ID string } }
	must(s.b, json.Unmarshal(s.call(http.MethodGet, platform.ObjectsPath+"?fragmentType=lwm2mEndpoint&pageSize=2000", nil), &devices))
	for customer := range benchCustomers {
		name := fmt.Sprint("customer", customer)
		var group struct{ ID string }
		must(s.b, json.Unmarshal(s.call(http.MethodPost, platform.ObjectsPath, fmt.Appendf(nil, `{"name":%q,"c8y_IsDeviceGroup":{}}`, name)), &group))
		for i := customer; i < len(devices.ManagedObjects); i += benchCustomers {
			s.call(http.MethodPost, platform.ObjectsPath+"/"+group.ID+"/childAssets", fmt.Appendf(nil, `{"managedObject":{"id":%q}}`, devices.ManagedObjects[i].ID))
		}
		s.subscribe(name, "group:"+name, to)
	}
}
