package faulttest

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/bench/server"
	"dormouse/codec/ids"
	"dormouse/internal/testkit/damagetest"
	"dormouse/internal/testkit/seedtest"
	"dormouse/internal/util/timing"
)

// runTrials gives each cluster several trials, so that later ones meet what earlier ones have left. The first seed
// of a cluster, as SEED, repeats its choices.
func runTrials(t *testing.T, usual, nodes int, trial func(*cluster, *rand.Rand)) {
	const perCluster = 20
	total := trials(t, usual)
	t.Parallel()
	for left := total; left > 0; left -= perCluster {
		seed := seedtest.Next(t)
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			c, r := startCluster(t, nodes, nil), rand.New(rand.NewPCG(seed, 0))
			for range min(left, perCluster) {
				trial(c, r)
			}
		})
	}
}

func (c *cluster) write(r *rand.Rand) {
	c.t.Helper()
	await(c.t, "all devices are served", func() error { return c.eachDevice((*device).send) })
	for range 3 {
		c.addNote(r, c.devices[r.IntN(deviceCount)], 2000)
	}
}

// restart moves what a node has in its log into tables.
func (c *cluster) restart(n *server.Process) {
	check(c.t, errors.Join(n.Stop(), n.Start(c.t.Context())))
	await(c.t, "the node has caught up", func() error { return c.isHealthy(n) })
}

func TestDamagedMember(t *testing.T) {
	runTrials(t, 6, 3, func(c *cluster, r *rand.Rand) {
		order := r.Perm(3)
		victim, other := c.nodes[order[0]], c.nodes[order[1]]
		if tables, _ := filepath.Glob(filepath.Join(victim.Data(), "*.sst")); len(tables) == 0 {
			c.restart(victim)
		}
		older := damagetest.Read(victim.Data())
		c.write(r)
		state := []string{"stopped", "stopped", "killed", "killed", "running"}[r.IntN(5)]
		switch state {
		case "stopped":
			check(c.t, victim.Stop())
		case "killed":
			check(c.t, victim.Kill())
		}
		what, err := damagetest.Damage(r, victim.Data(), older)
		check(c.t, err)
		c.t.Logf("%s, %s, %s", nameOf(order[0]), state, what)
		if state != "running" {
			check(c.t, victim.Launch())
		}
		if state != "running" && r.IntN(4) == 0 { // at some step of the repair
			timing.Sleep(c.t.Context(), time.Duration(r.IntN(2500))*time.Millisecond)
			check(c.t, errors.Join(victim.Kill(), victim.Launch()))
		}
		c.verifyRecovery(r, other)
	})
}

// verifyRecovery checks queries and backups during the repair and after it.
func (c *cluster) verifyRecovery(r *rand.Rand, intact *server.Process) {
	_ = c.query(intact) // it may fail, but must not lie
	if r.IntN(4) == 0 {
		c.verifyBackup(intact)
	}
	c.awaitIntact(intact)
	c.verifyValues(c.nodes[r.IntN(len(c.nodes))])
	for _, n := range c.nodes {
		await(c.t, "the rebuild has ended, and the node could begin another", func() error {
			member, err := os.ReadFile(filepath.Join(n.Data(), "MEMBER"))
			sum, body, _ := bytes.Cut(member, []byte("\n"))
			if bytes.Contains(body, []byte("phase")) || string(sum) != fmt.Sprintf("%08x", crc32.ChecksumIEEE(body)) {
				return fmt.Errorf("%q, %v", member, err)
			}
			return os.RemoveAll(filepath.Join(n.Data(), "REBUILT"))
		})
	}
}

func (c *cluster) verifyBackup(n *server.Process) {
	dir := c.t.TempDir()
	defer os.RemoveAll(dir)
	file, data, key := filepath.Join(dir, "backup.tar"), filepath.Join(dir, "data"), filepath.Join(n.Data(), "../seal.key")
	_, err := c.run(n, "backup", file)
	if err != nil {
		c.t.Log("the backup has failed:", err)
		return
	}
	_, err = c.run(n, "restore", file, "--data", data, "--seal-key-file", key)
	check(c.t, err)
	restored := c.startAlone(data, "--seal-key-file", key)
	defer restored.Close()
	c.verifyValues(restored)
	c.t.Log("the backup is complete")
}

func (c *cluster) startAlone(data string, flags ...string) *server.Process {
	n, err := server.Start(c.t.Context(), server.Options{Program: c.program, Data: data, Flags: append(flags, "--shards", fmt.Sprint(shards))})
	check(c.t, err)
	return n
}

func TestTwoMembersDamagedInDifferentShards(t *testing.T) {
	runTrials(t, 1, 3, func(c *cluster, r *rand.Rand) {
		order := r.Perm(3)
		shardOf := func(d *device) ids.Shard { return ids.Shards(shards).Of(d.id.Endpoint()) }
		first := c.devices[r.IntN(deviceCount)]
		second := c.devices[slices.IndexFunc(c.devices, func(d *device) bool { return shardOf(d) != shardOf(first) })]
		var notes []string
		for _, d := range []*device{first, second} {
			for range 8 { // the later ones push the second out of the Raft log
				c.addNote(r, d, 15000)
			}
			notes = append(notes, d.notes[len(d.notes)-7])
		}
		for i := range notes {
			c.restart(c.nodes[order[i]])
		}
		for i, note := range notes {
			check(c.t, damagetest.InTables(c.nodes[order[i]].Data(), note[9000:9012], []byte{note[9000] ^ 4}))
		}
		output, err := c.run(c.nodes[order[2]], "scrub")
		if exit, _ := errors.AsType[*exec.ExitError](err); exit == nil || exit.ExitCode() != 1 {
			c.t.Errorf("scrub has not reported the damage: %s", output)
		}
		c.write(r)
		c.verifyRecovery(r, c.nodes[order[2]])
	})
}

// A single node has all its data or reports the damage, and what is salvaged lacks only what was announced.
func TestDamagedSingleNode(t *testing.T) {
	runTrials(t, 5, 1, func(c *cluster, r *rand.Rand) {
		n := c.nodes[0]
		c.write(r)
		c.restart(n)
		older := damagetest.Read(n.Data())
		c.write(r)
		check(c.t, n.Stop())
		intact := damagetest.Read(n.Data())
		what, err := damagetest.Damage(r, n.Data(), older)
		check(c.t, err)
		c.t.Log(what)
		diagnosis, _ := c.run(n, "doctor", "--data", n.Data(), "--json")
		isReported := strings.Contains(diagnosis, `"damaged_data"`)
		if isReported {
			c.verifySalvage(n)
		}
		err = n.Start(c.t.Context())
		if err == nil {
			err = c.query(n)
		}
		if err != nil && (!isReported || hasEnded(n) && !strings.Contains(n.Said(), "dormouse salvage")) {
			c.t.Fatalf("the damage was not reported: %v\n%s", err, diagnosis)
		}
		check(c.t, n.Kill())
		for path := range damagetest.Read(n.Data()) {
			check(c.t, os.Remove(path))
		}
		for path, content := range intact {
			check(c.t, os.WriteFile(path, content, 0o600))
		}
		check(c.t, n.Start(c.t.Context()))
	})
}

func (c *cluster) verifySalvage(n *server.Process) {
	dir, before := c.t.TempDir(), damagetest.Read(n.Data())
	defer os.RemoveAll(dir)
	report, err := c.run(n, "salvage", "--data", n.Data(), "--to", dir)
	check(c.t, err)
	if !reflect.DeepEqual(before, damagetest.Read(n.Data())) {
		c.t.Error("salvage has changed the damaged directory")
	}
	salvaged := c.startAlone(dir)
	defer salvaged.Close()
	for _, d := range c.devices {
		err := c.compare(salvaged, d)
		isAnnounced := strings.Contains(report, d.id.String()) || strings.Contains(report, "may be affected") || strings.Contains(report, "tenants, users")
		if err != nil && !isAnnounced {
			c.t.Fatalf("%v\n%s", err, report)
		}
		again := device{name: d.name, last: d.last}
		again.conn, err = net.DialUDP("udp", nil, net.UDPAddrFromAddrPort(salvaged.CoAP()))
		check(c.t, err)
		defer again.conn.Close()
		await(c.t, "a device is served after\n"+report, func() error { return cmp.Or(again.register(), again.send()) })
	}
}
