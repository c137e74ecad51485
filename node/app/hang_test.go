package app_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"dormouse/codec/coap"
	"dormouse/internal/testkit/suite"
	"dormouse/node/api"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/persistence/store"
)

// syncs is a disk whose syncs take as long as it is locked.
type syncs struct{ sync.RWMutex }

func (s *syncs) options() app.Options {
	return app.Options{RaftTick: usualTick, Store: func(o *store.Options) {
		small(o)
		o.FS = errorfs.Wrap(vfs.Default, errorfs.InjectorFunc(func(op errorfs.Op) error {
			if op.Kind == errorfs.OpFileSync || op.Kind == errorfs.OpFileSyncData {
				s.RLock()
				defer s.RUnlock()
			}
			return nil
		}))
	}}
}

// says waits for the status of /readyz, and a word of it.
func (n node) says(t *testing.T, status int, word string) {
	t.Helper()
	check(t, apptest.Eventually(func() error {
		r, err := n.api.Expect(status, http.MethodGet, "/readyz", "")
		if err == nil && !strings.Contains(string(r.Body), word) {
			err = fmt.Errorf("/readyz says %s", r.Body)
		}
		return err
	}))
}

// noLaterThan is for a try of apptest.Eventually. It tells a node that waits for a time-out, which
// fails every try, from a machine that stalls.
func noLaterThan(most time.Duration, begun time.Time) error {
	if took := time.Since(begun); took > most {
		return fmt.Errorf("it took %v, want %v at most", took, most)
	}
	return nil
}

// usualTick is that of the program, for tests of its time-outs.
const usualTick = 100 * time.Millisecond

// tripled waits until every shard has three voters: no fewer can do without one.
func (n node) tripled(t *testing.T) {
	t.Helper()
	n.allGroups(t, func(g api.ShardGroup) bool { return len(g.Voters) == 3 && len(g.Learners) == 0 })
}

// awaitBalance waits until up to three nodes are ready, and no leadership will move any more. While one
// moves, a search lacks its shard.
func awaitBalance(t *testing.T, nodes []node) {
	t.Helper()
	for _, n := range nodes {
		if n.settled(t); len(nodes) == 3 {
			n.tripled(t)
		}
		n.allGroups(t, func(g api.ShardGroup) bool {
			return g.Shard == "system" || len(g.Wanted) == len(nodes) && g.Leader == g.Wanted[0]
		})
	}
}

func (n node) allGroups(t *testing.T, ready func(api.ShardGroup) bool) {
	t.Helper()
	check(t, apptest.Eventually(func() error {
		var groups struct{ Shards []api.ShardGroup }
		r, err := n.api.Expect(http.StatusOK, http.MethodGet, "/cluster/shards", "")
		if err == nil {
			err = json.Unmarshal(r.Body, &groups)
		}
		for _, g := range groups.Shards {
			if !ready(g) {
				err = fmt.Errorf("%+v", g)
			}
		}
		return err
	}))
}

// TestADiskThatHangs: the node says so, others lead what it led, and devices
// that speak to it go on, by them. Clients must use another node. It leads again some time after.
func TestADiskThatHangs(t *testing.T) {
	suite.Integration(t)
	t.Parallel() // it waits more than it works
	var disk syncs
	a := start(t, memberOf(t.TempDir(), "a"), disk.options())
	nodes := []node{a}
	for _, name := range []string{"b", "c"} {
		nodes = append(nodes, start(t, memberOf(t.TempDir(), name, a.ClusterAddress().String()), app.Options{RaftTick: usualTick}))
	}
	for _, n := range nodes {
		n.settled(t)
	}
	a.tripled(t)
	var devices []*apptest.Device
	for i := range 24 {
		devices = append(devices, a.device(t, fmt.Sprintf("mouse-%d", i)))
	}
	disk.Lock()
	var once sync.Once
	answers := func() { once.Do(disk.Unlock) }
	t.Cleanup(answers)
	go func() { _, _ = devices[0].Update("lt=4000") }() // something to write
	a.says(t, http.StatusServiceUnavailable, "The disk hangs")
	check(t, apptest.Eventually(func() error {
		_, err := a.api.Expect(http.StatusServiceUnavailable, http.MethodGet, "/servez", "")
		return err
	}))
	for _, d := range devices {
		update(t, d, "lt=5000")
	}
	for _, n := range nodes[1:] { // the first cannot keep its copy of the users current
		if got := len(n.names(t)); got != len(devices) {
			t.Errorf("%d devices of %d are listed", got, len(devices))
		}
	}
	values := must[map[string]float64](t)(a.api.Metrics())
	if metric(values, "store_disk_hangs") != 1 || metric(values, "store_disk_hangs_total") != 1 {
		t.Errorf("the metrics do not tell")
	}
	for _, n := range nodes[:2] {
		mentions(t, string(must[apptest.Reply](t)(n.api.Expect(http.StatusOK, http.MethodGet, "/cluster/doctor", "")).Body), "The disk of node a is not responding")
	}
	answers()
	a.says(t, http.StatusOK, "")
	for _, d := range devices {
		update(t, d)
	}
}

// TestADiskThatHangsOfANodeThatIsAlone: the node says so within 5 s, devices wait, and HTTP is refused quickly.
func TestADiskThatHangsOfANodeThatIsAlone(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	var disk syncs
	n := start(t, settings(t.TempDir()), disk.options())
	d := n.device(t, "mouse")
	object := n.object(t, d)
	check(t, apptest.Eventually(func() error {
		n.says(t, http.StatusOK, "")
		disk.Lock()
		defer disk.Unlock()
		begun := time.Now()
		go func() { _, _ = n.api.Submit(object.ID, "read /3/0/0", "") }()
		n.says(t, http.StatusServiceUnavailable, "The disk hangs")
		late := noLaterThan(5*time.Second, begun)
		begun = time.Now()
		n.refused(t, http.StatusServiceUnavailable, "", http.MethodPost, "/devicecontrol/operations", fmt.Sprintf(`{"deviceId":"%s","c8y_Command":{"text":"read /3/0/0"}}`, object.ID))
		n.refused(t, http.StatusServiceUnavailable, "", http.MethodPost, "/inventory/managedObjects", `{"name":"x"}`)
		return errors.Join(late, noLaterThan(2*time.Second, begun))
	}))
	n.says(t, http.StatusOK, "")
	check(t, apptest.Eventually(func() error {
		code, err := d.Update()
		if err == nil && code != coap.Changed {
			err = errors.New(code.String())
		}
		return err
	}))
}
