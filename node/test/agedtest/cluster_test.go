package agedtest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"dormouse/bench/api"
	"dormouse/internal/testkit/shiftedtest"
	"dormouse/internal/util/ports"
	"dormouse/internal/util/timing"
	nodeapi "dormouse/node/api"
)

// cluster is a set of nodes with a common clock and configuration file. The nodes are named n0, n1 and so on.
type cluster struct {
	t            testing.TB
	program, dir string
	controls     *shiftedtest.Controls
	flags        []string // of the next node
	nodes        []*node
}

// newCluster prepares a cluster without nodes, in a temporary folder below parent.
func newCluster(t testing.TB, program, parent string, at time.Time) *cluster {
	dir, err := os.MkdirTemp(parent, "run-")
	check(t, err)
	t.Cleanup(func() { check(t, os.RemoveAll(dir)) })
	c := &cluster{t: t, program: program, dir: dir, controls: shiftedtest.NewControls(t)}
	c.controls.SetTime(at)
	c.flags = []string{"--config", c.configFile()}
	c.setTransferRate(64)
	return c
}

func (c *cluster) configFile() string { return filepath.Join(c.dir, "dormouse.yaml") }

func (c *cluster) dataDir(i int) string { return filepath.Join(c.dir, fmt.Sprint("n", i)) }

// setTransferRate changes the configuration file, and has the running nodes reload it.
func (c *cluster) setTransferRate(mebibytes int) {
	check(c.t, os.WriteFile(c.configFile(), fmt.Appendf(nil, "transfer-rate: %dMiB\n", mebibytes), 0o600))
	for _, n := range c.nodes {
		check(c.t, syscall.Kill(n.PID(), syscall.SIGHUP))
	}
}

func (c *cluster) addNode() *node {
	block, err := ports.Reserve(ports.Loopback)
	check(c.t, err)
	c.t.Cleanup(block.Release)
	i, address := len(c.nodes), block.Address(0).String()
	n := startNodeWith(c.t, c.controls, c.program, c.dataDir(i), slices.Concat(c.flags, []string{"--node", fmt.Sprint("n", i), "--cluster", address}))
	if i == 0 {
		c.flags = append(c.flags, "--join", address, "--seal-key-file", filepath.Join(c.dataDir(0), "seal.key"))
	}
	c.nodes = append(c.nodes, n)
	return n
}

// awaitPlacement waits until the shards are spread over exactly the named nodes, as planned, and no replica lags.
// It calls each about five times a second.
func (c *cluster) awaitPlacement(names string, each func()) {
	for began := time.Now(); timing.Sleep(c.t.Context(), 200*time.Millisecond); {
		each()
		err := c.checkPlacement(strings.Fields(names))
		if err == nil {
			return
		}
		if time.Since(began) > 6*patience {
			c.t.Fatalf("the shards are still not on %s: %v", names, err)
		}
	}
}

func (c *cluster) checkPlacement(names []string) error {
	body, err := api.Call(c.t.Context(), http.MethodGet, c.nodes[0].API()+"/cluster/shards", nil)
	if err != nil {
		return err
	}
	var list struct{ Shards []nodeapi.ShardGroup }
	check(c.t, json.Unmarshal(body, &list))
	var used []string
	for _, s := range list.Shards {
		if s.Shard == "system" {
			continue
		}
		slices.Sort(s.Voters)
		slices.Sort(s.Wanted)
		if s.Leader == "" || !slices.Equal(s.Voters, s.Wanted) || len(s.Learners)+len(s.Behind) > 0 {
			return fmt.Errorf("a shard has not settled: %+v", s)
		}
		used = append(used, s.Voters...)
	}
	slices.Sort(used)
	if used = slices.Compact(used); !slices.Equal(used, names) {
		return fmt.Errorf("the shards are on %v", used)
	}
	return nil
}

// metrics returns the sum of the named metrics for each node.
func (c *cluster) metrics(names ...string) []float64 {
	values := make([]float64, len(c.nodes))
	for i, n := range c.nodes {
		for _, name := range names {
			values[i] += n.metric(name)
		}
	}
	return values
}

// increaseOf returns a function that reports how much the named counters have grown since now, on all nodes
// together and on the node with the largest increase.
func (c *cluster) increaseOf(names ...string) func() (sum, largest float64) {
	before := c.metrics(names...)
	return func() (sum, largest float64) {
		for i, value := range c.metrics(names...) {
			if i < len(before) {
				value -= before[i]
			}
			sum, largest = sum+value, max(largest, value)
		}
		return sum, largest
	}
}
