package faulttest

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"dormouse/bench/api"
	"dormouse/bench/chaos/lab"
	"dormouse/bench/server"
	"dormouse/internal/util/timing"
)

const (
	shards   = 6
	patience = 3 * time.Minute
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// trials returns how many trials to run.
func trials(t *testing.T, usual int) int {
	if os.Getenv("FAULTS") == "" {
		t.Skip("it takes minutes: make faults runs it")
	}
	n, _ := strconv.Atoi(os.Getenv("TRIALS"))
	return cmp.Or(n, usual)
}

// await repeats f until it succeeds.
func await(t *testing.T, what string, f func() error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	for err := f(); err != nil; err = f() {
		timing.Sleep(ctx, 500*time.Millisecond)
		if ctx.Err() != nil {
			t.Fatalf("%s: %v", what, err)
		}
	}
}

// cluster is nodes as processes, with devices.
type cluster struct {
	t       *testing.T
	program string
	nodes   []*server.Process
	devices []*device
}

func nameOf(node int) string { return fmt.Sprint("node-", node) }

const gossipPort = 7946

// labAPIPort is the same for all nodes of a lab, as a load balancer expects.
const labAPIPort = 9783

// startCluster starts the nodes on loopback, or in l if it is not nil. In labFlags, HOST stands for a node's address.
func startCluster(t *testing.T, count int, l *lab.Lab, labFlags ...string) *cluster {
	c := &cluster{t: t, program: os.Getenv("FAULTS")}
	o := server.NodesOptions{Program: c.program, Count: count, Flags: []string{"--shards", fmt.Sprint(shards), "--low-space", "256MiB", "--full-space", "64MiB"}}
	if l != nil {
		for i := range count {
			o.Addresses = append(o.Addresses, netip.AddrPortFrom(lab.Address(i), gossipPort))
		}
		o.Node = func(i int) (server.Options, error) {
			return server.Options{Host: lab.Address(i), APIPort: labAPIPort, Begin: func(command *exec.Cmd) error {
				for _, flag := range labFlags {
					command.Args = append(command.Args, strings.ReplaceAll(flag, "HOST", lab.Address(i).String()))
				}
				return l.Start(i, command)
			}}, nil
		}
		o.Flags = append(o.Flags, "--firmware-http", "off", "--firmware-https", "off")
	}
	all, err := server.StartNodes(t.Context(), o)
	t.Cleanup(func() {
		for i, n := range all.List() {
			if t.Failed() {
				t.Logf("the log of %s:\n%s", nameOf(i), n.Said())
			}
		}
		check(t, all.Close())
	})
	check(t, err)
	c.nodes = all.List()
	check(t, api.MapTemperature(t.Context(), c.nodes[0].API()))
	c.connectDevices()
	return c
}

func (c *cluster) call(n *server.Process, method, path, body string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(c.t.Context(), 8*time.Second)
	defer cancel()
	return api.Call(ctx, method, n.API()+path, []byte(body))
}

func get[T any](c *cluster, n *server.Process, path string) (result T, err error) {
	body, err := c.call(n, http.MethodGet, path, "")
	if err == nil {
		err = json.Unmarshal(body, &result)
	}
	return result, err
}

func password() string {
	login := http.Request{Header: http.Header{}}
	api.Authorize(&login)
	_, text, _ := login.BasicAuth()
	return text
}

// run runs a command of the program against a node.
func (c *cluster) run(n *server.Process, arguments ...string) (string, error) {
	command := exec.CommandContext(c.t.Context(), c.program, arguments...)
	command.Env = []string{"DORMOUSE_API=" + n.API(), "DORMOUSE_PASSWORD=" + password()}
	output, err := command.CombinedOutput()
	if err != nil {
		err = fmt.Errorf("%v: %w: %s", arguments, err, output)
	}
	return string(output), err
}

type finding struct {
	Severity, Topic, Code, Sentence string
	Nodes                           []string
}

// findings is the result of doctor or of a scrub.
type findings struct {
	Running  bool
	Findings []finding
}

// isHealthy returns an error unless doctor finds all nodes, replicas, disks and links in order.
func (c *cluster) isHealthy(n *server.Process) error {
	d, err := get[findings](c, n, "/cluster/doctor")
	for _, f := range d.Findings {
		if slices.Contains([]string{"data", "shards", "nodes", "network", "disks"}, f.Topic) {
			return errors.New(f.Sentence)
		}
	}
	return err
}

// scrub returns the findings of a whole scrub.
func (c *cluster) scrub(n *server.Process) ([]finding, error) {
	_, err := c.call(n, http.MethodPost, "/cluster/scrub", "")
	status := findings{Running: true}
	for began := time.Now(); err == nil && status.Running; {
		if time.Since(began) > patience {
			return nil, errors.New("the scrub does not end")
		}
		timing.Sleep(c.t.Context(), 200*time.Millisecond)
		status, err = get[findings](c, n, "/cluster/scrub")
	}
	return status.Findings, err
}

// awaitIntact waits until all replicas are present, readable and equal. They must never differ.
func (c *cluster) awaitIntact(n *server.Process) {
	c.t.Helper()
	await(c.t, "all replicas are intact", func() error {
		err := c.isHealthy(n)
		if err != nil {
			return err
		}
		found, err := c.scrub(n)
		if len(found) > 0 {
			return fmt.Errorf("%v", found)
		}
		return cmp.Or(err, c.isHealthy(n))
	})
}

func hasEnded(n *server.Process) bool {
	select {
	case <-n.Ended():
		return true
	default:
		return false
	}
}
