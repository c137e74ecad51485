package updates

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"dormouse/bench/api"
	"dormouse/bench/device"
	"dormouse/bench/device/fota"
	"dormouse/bench/server"
	"dormouse/bench/server/servertest"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/testkit/seedtest"
	nodeapi "dormouse/node/api"
	rest "dormouse/node/client"
)

// A day's waits, shrunk to seconds.
const (
	trialCheckIn = 30 * time.Second // between two Updates of a device
	trialAwake   = 5 * time.Second
	trialErase   = 2 * time.Second // a push takes at least that long
	trialInstall = 2 * time.Second
	trialWatch   = 5 * time.Second
	trialSoak    = 5 * time.Second

	trialPatience = 5 * time.Minute // in which no further device is told to install
	trialDeleted  = 50
)

// TestCampaignInRealTime runs a campaign on three processes. Its deciding node is killed twice,
// a person pauses it once, 50 devices are deleted, and some sleep to the end. Every answer of the
// API must add up, and the devices' own notes must show that it kept its limits.
func TestCampaignInRealTime(t *testing.T) {
	devices, err := strconv.ParseInt(os.Getenv("CAMPAIGN_KILL"), 10, 64)
	if err != nil {
		t.Skip("takes ten minutes: make campaign-kill")
	}
	if devices < 300 {
		t.Fatal("the trial needs 300 devices or more")
	}
	c := startTrial(t, devices)
	updated := devices - c.dormant - trialDeleted
	c.startCampaign()
	c.deleteUntold(3, trialDeleted/2)

	c.await("the canary's gate", func() bool { return c.campaign.WaitsForPerson })
	c.gateOpened = time.Now()
	c.steer(c.client().OpenCampaignWave(t.Context(), c.campaign.ID, 1))
	var refusal *rest.Error
	if _, err := c.client().OpenCampaignWave(t.Context(), c.campaign.ID, 1); !errors.As(err, &refusal) || refusal.Status != http.StatusConflict {
		t.Errorf("wave 1, opened again: %v", err)
	}
	c.awaitTold(updated / 10)
	c.killDecider()
	c.awaitTold(updated * 4 / 10)
	c.pauseAndResume()
	c.awaitTold(updated * 7 / 10)
	c.killDecider()

	want := rest.CampaignCounts{Total: devices, Succeeded: updated, Asleep: c.dormant, Removed: trialDeleted}
	c.await(fmt.Sprintf("the counts %+v", want), func() bool { return c.campaign.Counts == want })
	c.steer(c.client().StopCampaign(t.Context(), c.campaign.ID))
	c.await("the end", func() bool { return c.campaign.State == "ENDED" })
	if want.Asleep, want.Cancelled = 0, c.dormant; c.campaign.Counts != want {
		t.Errorf("it ended with %+v, want %+v", c.campaign.Counts, want)
	}
	t.Logf("%d polls, %d of them without an answer", c.polls, c.unanswered)
}

// trial is three nodes, their devices and one campaign.
type trial struct {
	*testing.T
	nodes   *server.Nodes
	clients []*rest.Client
	dead    int // the node that is down, or -1
	journal journal

	devices, dormant                           int64
	startsPerMinute, running, perCell, unheard int64

	campaign            *rest.Campaign // as last seen
	polls, unanswered   int
	logged              time.Time
	members             map[string]*rest.CampaignDevice // by name, as selected
	deleted             map[string]bool
	gateOpened          time.Time
	pausedAt, resumedAt time.Time
}

func (c *trial) must(err error) {
	if c.Helper(); err != nil {
		c.Fatal(err)
	}
}

// startTrial chooses the limits so that each of them holds devices back at times.
func startTrial(t *testing.T, devices int64) *trial {
	c := &trial{
		T: t, dead: -1, deleted: map[string]bool{}, devices: devices, dormant: max(devices/200, 2),
		startsPerMinute: devices / 3, running: max(devices/80, 6), perCell: 2, unheard: max(devices/50, 10),
	}
	var err error
	c.nodes, err = server.StartNodes(t.Context(), server.NodesOptions{Program: servertest.Build(t), Count: 3, Dir: t.TempDir(), Flags: []string{
		"--read-after-register", "on", "--awake-time", trialAwake.String(), "--firmware-probation", "2s",
	}})
	t.Cleanup(func() {
		for i, p := range c.nodes.List() {
			if t.Failed() {
				t.Logf("node %d said:\n%s", i, p.Said())
			}
		}
		_ = c.nodes.Close() // one may be dead
	})
	c.must(err)
	login := &http.Request{Header: http.Header{}}
	api.Authorize(login)
	user, password, _ := login.BasicAuth()
	for _, p := range c.nodes.List() {
		node, err := rest.New(rest.Config{URL: p.API(), User: user, Password: password})
		c.must(err)
		c.clients = append(c.clients, node)
	}
	c.startDevices()
	return c
}

// startDevices runs lamps that always listen, meters that sleep between their check-ins, and
// dormant devices that do not wake. The server has not read all of them when it returns.
func (c *trial) startDevices() {
	var addresses []string
	for _, address := range c.nodes.CoAP() {
		addresses = append(addresses, address.String())
	}
	var fleets sync.WaitGroup
	c.Cleanup(fleets.Wait)
	lamps := c.devices / 10
	for prefix, n := range map[string]int64{"lamp-": lamps, "meter-": c.devices - lamps - c.dormant, "dormant-": c.dormant} {
		o := device.FleetOptions{Address: strings.Join(addresses, ","), N: int(n), Prefix: prefix, Ramp: trialCheckIn, Seed: seedtest.Next(c.T), Grace: time.Millisecond}
		o.Options = device.Options{
			Lifetime: int64(2 * trialCheckIn.Seconds()), Queue: prefix != "lamp-", Awake: trialAwake + time.Second,
			Objects: []uint16{4, 5}, Cells: int(c.running), Every: time.Hour, Listen: c.journal.note,
			Firmware: fota.Options{EraseTime: trialErase, InstallTime: trialInstall},
		}
		if prefix == "dormant-" {
			o.Lifetime = device.DefaultLifetime
		}
		c.Logf("%d × %s with the seed %d", n, prefix, o.Seed)
		fleets.Go(func() {
			if err := device.RunFleet(c.Context(), o, io.Discard); err != nil {
				c.Error(err)
			}
		})
	}
	for began, tick := time.Now(), time.Tick(time.Second); !c.journal.settled(c.devices, 2*trialAwake); <-tick {
		if time.Since(began) > trialPatience || c.Failed() {
			c.Fatal("not all devices have registered")
		}
	}
	for i := range lamps {
		id, err := c.client().DeviceID(c.Context(), fmt.Sprint("lamp-", i))
		c.must(err)
		c.must(c.client().Do(c.Context(), http.MethodPut, platform.ObjectsPath+"/"+id, map[string]int{"awakeTimeRegistrationParameter": 0}, nil))
	}
}

// client takes the living nodes in turn.
func (c *trial) client() *rest.Client {
	node := c.polls % len(c.clients)
	if node == c.dead {
		node = (node + 1) % len(c.clients)
	}
	return c.clients[node]
}

func (c *trial) startCampaign() {
	url, err := api.Upload(c.Context(), c.nodes.List()[0].API(), "meter.bin", imageOf("2.0", 3000))
	c.must(err)
	c.steer(c.client().CreateCampaign(c.Context(), json.RawMessage(fmt.Sprintf(`{
		"name": "Meter 2.0", "firmware": {"name": "meter", "version": "2.0", "url": %q}, "targets": {"filter": "*"},
		"waves": [{"percent": 25}, {"percent": 60}, {"percent": 100}], "watch": %q, "soak": %q, "silentAfter": "3m",
		"limits": {"startsPerMinute": %d, "running": %d, "perCell": %d, "unheard": %d}}`,
		url, trialWatch, trialSoak, c.startsPerMinute, c.running, c.perCell, c.unheard)), ""))
	c.steer(c.client().StartCampaign(c.Context(), c.campaign.ID))
	c.await("the selection", func() bool {
		return c.campaign.State == "RUNNING" && !c.campaign.Selecting && c.campaign.Counts.Total > 0
	})
	c.members = map[string]*rest.CampaignDevice{}
	for d, err := range c.client().CampaignDevices(c.Context(), c.campaign.ID, rest.CampaignDeviceFilter{}) {
		c.must(err)
		c.members[d.Name] = d
	}
	if int64(len(c.members)) != c.devices {
		c.Fatalf("the campaign lists %d devices", len(c.members))
	}
	c.Cleanup(c.judge) // also if the trial gets stuck
}

// steer takes the answer to an action.
func (c *trial) steer(next *rest.Campaign, err error) {
	c.Helper()
	c.must(err)
	c.checkAnswer(next)
	c.campaign = next
}

// await polls the campaign until a condition holds.
func (c *trial) await(what string, holds func() bool) {
	c.Helper()
	told, since := c.journal.told(), time.Now()
	for tick := time.Tick(250 * time.Millisecond); !holds(); <-tick {
		c.polls++
		if next, err := c.client().Campaign(c.Context(), c.campaign.ID); err != nil {
			c.unanswered++
			c.Log(err)
		} else {
			c.steer(next, nil)
		}
		if time.Since(c.logged) > 15*time.Second {
			c.logged = time.Now()
			c.logf("%d told to install; %+v %s", told, c.campaign.Counts, c.campaign.Text)
		}
		if now := c.journal.told(); now > told {
			told, since = now, time.Now()
		}
		if p := c.campaign.Pause; time.Since(since) > trialPatience || p != nil && p.Kind != "person" {
			c.logStragglers()
			c.Fatalf("waiting in vain for %s: %+v %s", what, c.campaign.Counts, c.campaign.Text)
		}
	}
}

func (c *trial) logf(format string, args ...any) {
	c.Helper()
	c.Logf("%s: %s", c.since(time.Now()), fmt.Sprintf(format, args...))
}

// since is a time as counted from the campaign's start.
func (c *trial) since(at time.Time) time.Duration {
	return at.Sub(c.campaign.Started).Round(100 * time.Millisecond)
}

// logStragglers prints some of the devices that are neither done nor in a closed wave.
func (c *trial) logStragglers() {
	n, open := 0, rest.CampaignDeviceFilter{States: []string{"asleep", "running", "silent", "failed", "skipped"}}
	for d, err := range c.client().CampaignDevices(c.Context(), c.campaign.ID, open) {
		if n++; err != nil || n > 30 {
			break
		}
		c.Logf("%+v", *d)
	}
}

func (c *trial) awaitTold(n int64) {
	c.Helper()
	c.await(fmt.Sprint(n, " installations"), func() bool { return c.journal.told() >= n })
}

func (c *trial) pollFor(d time.Duration) {
	end := time.Now().Add(d)
	c.await("the time to pass", func() bool { return time.Now().After(end) })
}

// killDecider kills the leader of the tenant's home shard, and starts it again after ten seconds.
func (c *trial) killDecider() {
	var connector struct {
		ID uint64 `json:"id,string"`
	}
	c.must(c.client().Do(c.Context(), http.MethodGet, nodeapi.ConnectorPath, nil, &connector))
	c.await("a leader", func() bool {
		leaderOf, err := c.nodes.Leaders(c.Context())
		c.must(err)
		c.dead = leaderOf(ids.Object(connector.ID).Endpoint())
		return c.dead >= 0
	})
	c.logf("kill -9 of node %d", c.dead)
	node := c.nodes.List()[c.dead]
	c.must(node.Kill())
	c.pollFor(10 * time.Second)
	c.must(node.Start(c.Context()))
	c.dead = -1
}

// pauseAndResume holds the campaign until every sleeper has woken, and deletes devices meanwhile.
func (c *trial) pauseAndResume() {
	c.pausedAt = time.Now()
	c.steer(c.client().PauseCampaign(c.Context(), c.campaign.ID, "a trial"))
	c.logf("paused")
	c.pollFor(pauseHolds + trialCheckIn + trialAwake)
	c.deleteUntold(2, trialDeleted-len(c.deleted))
	c.resumedAt = time.Now()
	c.steer(c.client().ResumeCampaign(c.Context(), c.campaign.ID))
}

// deleteUntold deletes devices of a wave that were not told to install. They register again.
func (c *trial) deleteUntold(wave, n int) {
	notes := c.journal.copy()
	for name, d := range c.members {
		if n > 0 && d.Wave == wave && notes[name].told.IsZero() && !strings.HasPrefix(name, "dormant-") {
			c.must(c.client().DeleteDevice(c.Context(), d.ID))
			c.deleted[name] = true
			n--
		}
	}
	if n > 0 {
		c.Fatalf("wave %d has %d devices too few to delete", wave, n)
	}
}
