package faulttest

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/bench/api"
	"dormouse/bench/chaos/lab/labtest"
	"dormouse/bench/server"
	"dormouse/internal/util/timing"
)

// A cluster under stress, but without a faulty part, raises no alarm. Each trial restarts one node and scrubs. SOAK
// repeats them for a duration.
func TestNoFalseAlarms(t *testing.T) {
	total := trials(t, 1)
	t.Parallel()
	duration, _ := time.ParseDuration(os.Getenv("SOAK"))
	l := labtest.Open(t, 3)
	if l == nil {
		return
	}
	c := startCluster(t, 3, l)
	dropPackets(t, "numgen random mod 100 < 5")
	const slow = "delay_enter=120ms"
	for _, n := range c.nodes {
		defer disturbCalls(t, n, syncCalls, slow)()
	}
	c.overload()
	for i, began := 0, time.Now(); i < total || time.Since(began) < duration; i++ {
		n := c.nodes[i%len(c.nodes)]
		c.expireOldEvents(n, 380-13*min(i, 24))
		c.watchForAlarms(min(duration, 2*time.Minute) + 10*time.Second)
		counts, _ := server.Metrics(t.Context(), n.API(), []string{"dormouse_packed_measurements_total", "dormouse_expired_buckets_total", "dormouse_shell_shed_total"})
		check(t, errors.Join(n.Stop(), n.Start(t.Context())))
		defer disturbCalls(t, n, syncCalls, slow)()
		await(t, "the node is ready", func() error {
			c.watchForAlarms(0)
			_, err := c.call(n, http.MethodGet, "/readyz", "")
			return err
		})
		found, err := c.scrub(n)
		c.rejectAlarms(found)
		t.Logf("after %v: the scrub has found %v (%v); %v", time.Since(began).Round(time.Second), found, err, counts)
	}
	c.verifyValues(c.nodes[0])
}

// overload sends more than the slow disks can store, until the test ends.
func (c *cluster) overload() {
	var addresses []string
	for _, n := range c.nodes {
		addresses = append(addresses, n.CoAP().String())
	}
	load := exec.CommandContext(c.t.Context(), c.program+"-bench", "load", "--server", strings.Join(addresses, ","),
		"-n", "3000", "--kind", "send", "--in-flight", "3000", "--duration", "24h", "--every", "5m")
	load.Stderr = os.Stderr
	check(c.t, load.Start())
	c.t.Cleanup(func() {
		_ = load.Wait() // the context has killed it
		if load.ProcessState.Exited() {
			c.t.Error("the load has ended early")
		}
	})
}

// expireOldEvents stores events of the given age, and then shortens the retention so that their time bucket expires.
// An overloaded cluster may reject any of these requests, so the test logs how many buckets have expired.
func (c *cluster) expireOldEvents(n *server.Process, days int) {
	old := time.Now().AddDate(0, 0, 1-days).Format(time.RFC3339)
	_ = c.eachDevice(func(d *device) error {
		_, err := c.call(n, http.MethodPost, "/event/events", fmt.Sprintf(`{"source":{"id":"%v"},"type":"old","text":"Old","time":%q}`, d.id, old))
		return err
	})
	ctx, cancel := context.WithTimeout(c.t.Context(), 15*time.Second)
	defer cancel()
	rule := strings.NewReader(fmt.Sprintf(`{"maximumAge":%d}`, days-13))
	request, _ := http.NewRequestWithContext(ctx, http.MethodPost, n.API()+"/retention/retentions", rule) // the URL is valid
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("Dormouse-Confirm", "expire-data")
	api.Authorize(request)
	response, err := http.DefaultClient.Do(request)
	if err == nil {
		response.Body.Close()
	}
	// A confirmation of the clock makes all maintenance due.
	_, _ = c.call(n, http.MethodPost, "/cluster/clock/confirm", fmt.Sprintf(`{"time":%q}`, time.Now().Format(time.RFC3339)))
}

// watchForAlarms also stores measurements that are due for packing.
func (c *cluster) watchForAlarms(duration time.Duration) {
	for began, isFirst := time.Now(), true; isFirst || time.Since(began) < duration; isFirst = false {
		_ = c.eachDevice((*device).send) // an overloaded cluster may drop them
		for _, n := range c.nodes {
			_, err := c.call(n, http.MethodGet, "/servez", "")
			if err != nil && duration > 0 { // a node that has just started may not know a leader yet
				c.t.Log(err)
			}
			d, _ := get[findings](c, n, "/cluster/doctor")
			c.rejectAlarms(d.Findings)
		}
		timing.Sleep(c.t.Context(), 2*time.Second)
	}
}

func (c *cluster) rejectAlarms(found []finding) {
	alarms := []string{"out_of_service", "damaged_data", "replica_differs", "channel_broken", "disk_fails", "disk_slow", "catch_up_stalled"}
	for _, f := range found {
		if slices.Contains(alarms, f.Code) {
			c.t.Errorf("at %s: %s", time.Now().Format(time.TimeOnly), f.Sentence)
		}
	}
}
