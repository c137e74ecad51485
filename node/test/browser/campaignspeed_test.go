package browser

import (
	"fmt"
	"os"
	"strconv"
	"testing"
	"time"

	"dormouse/bench/load"
	"dormouse/node/app/apptest"
	"dormouse/node/client"
	"dormouse/node/service/campaigns/rollout"
)

// Goals of a large campaign.
const (
	campaignPageGoal   = 500 // ms, the median
	campaignUpdateGoal = time.Second
)

// The trial is bounded where more would only take longer.
const (
	campaignSenders = 20_000           // devices that have values; a first Send costs ten Registers
	campaignOpening = 45 * time.Second // for which devices join the last wave
)

// TestCampaignTimes prints how long each step of a campaign for FLEET sleeping devices takes, and
// its pages. Devices send Updates all the while. It fails if they stall, or if a page is slow.
// It needs no browser.
func TestCampaignTimes(t *testing.T) {
	devices, err := strconv.Atoi(os.Getenv("FLEET"))
	if err != nil {
		t.Skip("make campaign-million measures this")
	}
	n, process, fleet := startFleet(t, devices, min(devices, campaignSenders))
	api, err := client.New(client.Config{URL: process.API(), User: "management/admin", Password: apptest.AdminPassword})
	if err != nil {
		t.Fatal(err)
	}
	var c *client.Campaign
	steer := func(next *client.Campaign, err error) {
		if t.Helper(); err != nil {
			t.Fatal(err)
		}
		c = next
	}
	await := func(holds func() bool) {
		for began, tick := time.Now(), time.Tick(250*time.Millisecond); !holds(); <-tick {
			if steer(api.Campaign(t.Context(), c.ID)); time.Since(began) > 45*time.Minute || c.Pause != nil {
				t.Fatalf("stuck at %+v: %s", c.Counts, c.Text)
			}
		}
	}
	step := func(name string, do func()) { timeUnderUpdates(t, fleet, name, do) }

	url, err := n.UploadFile(make([]byte, 64<<10))
	if err != nil {
		t.Fatal(err)
	}
	// These devices cannot install. A closed window holds them, so each that wakes asks for a permit in vain.
	hour := func(ahead int) string { return time.Now().UTC().Add(time.Duration(ahead) * time.Hour).Format("15:04") }
	plan := fields{
		"window": fields{"from": hour(6), "to": hour(7), "zone": "UTC", "covers": "all"},
		"name":   "Meter 5.0", "firmware": fields{"name": "meter", "version": "5.0", "url": url},
		"targets": fields{"filter": "-fw:5.0"}, "requires": "-battery:<10", "includeUnknown": true,
		"waves": []fields{{"percent": 1}, {"percent": 100}},
	}
	fmt.Println("     took    worst round's p99     max  node's memory  its cores")
	step("before", func() { <-time.After(10 * time.Second) })
	step("preview", func() {
		if p, err := api.PreviewCampaign(t.Context(), plan); err != nil || p.Total != int64(devices) {
			t.Errorf("the preview: %+v, %v", p, err)
		}
	})
	step("create, start and select", func() {
		steer(api.CreateCampaign(t.Context(), plan, ""))
		steer(api.StartCampaign(client.Confirm(t.Context(), "unmatched-exclusion"), c.ID))
		await(func() bool { return !c.Selecting && c.Counts.Total > 0 })
	})
	if c.Counts.Total != int64(devices) {
		t.Fatalf("selected %+v", c.Counts)
	}
	step("open a wave of 1 %", func() {
		steer(api.OpenCampaignWave(t.Context(), c.ID, 1))
		await(func() bool { return c.Progress[1].Counts.Planned == 0 })
	})
	step("open the rest, or a part of it", func() {
		began, before := time.Now(), c.Counts.Planned
		steer(api.OpenCampaignWave(t.Context(), c.ID, 2))
		await(func() bool { return c.Counts.Planned == 0 || time.Since(began) > campaignOpening })
		fmt.Printf("    %d of %d devices have joined\n", before-c.Counts.Planned, before)
	})
	step("pages", func() { timeCampaignPages(t, n, c.ID) })
	step("stop", func() {
		steer(api.StopCampaign(t.Context(), c.ID))
		await(func() bool { return c.State == string(rollout.Ended) })
	})
	fmt.Printf("%+v\n", c.Counts)
}

// timeUnderUpdates runs a step while the devices send 1000 Updates a second, in rounds of two seconds.
func timeUnderUpdates(t *testing.T, fleet *load.Generator, name string, step func()) {
	var worst load.Latency
	var memory int64
	var cpu, elapsed float64 // seconds, of the node and of the rounds
	stepDone, loadDone := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(loadDone)
		for {
			r, err := fleet.Run(t.Context(), load.Traffic{Kind: load.Update, Rate: 1000, Duration: 2 * time.Second})
			if err != nil || r.Failed() > 0 {
				t.Errorf("%s: %v, %v", name, &r, err)
				return
			}
			worst.P99, worst.Max, memory = max(worst.P99, r.Latency.P99), max(worst.Max, r.Latency.Max), max(memory, r.ServerRSS)
			cpu, elapsed = cpu+r.ServerShare*r.Elapsed.Seconds(), elapsed+r.Elapsed.Seconds()
			select {
			case <-stepDone:
				return
			default:
			}
		}
	}()
	began := time.Now()
	defer func() { // also if the step fails
		took := time.Since(began)
		close(stepDone)
		<-loadDone
		fmt.Printf("%7.1f s %18.1f ms %4d ms %10d MiB %10.2f  %s\n", took.Seconds(), worst.P99.Seconds()*1000, worst.Max.Milliseconds(), memory>>20, cpu/elapsed, name)
		if worst.P99 > campaignUpdateGoal {
			t.Errorf("%s stalls the devices", name)
		}
	}()
	step()
}

func timeCampaignPages(t *testing.T, n *node, id int64) {
	r, api, page := reader(t, n), fmt.Sprint(rollout.Path, "/", id), fmt.Sprint("/ui/firmware/campaigns/", id)
	for _, path := range []string{rollout.Path, api, api + "/devices", api + "/devices?state=failed", api + "/devices?state=skipped&wave=2", api + "/devices?wave=0",
		api + "/devices?state=running", api + "/devices?state=planned",
		"/ui/firmware/campaigns", page, page + "/devices?state=failed", page + "/devices?state=asleep"} {
		first, median, slowest := r.times(t, path)
		fmt.Printf("    first %6.1f ms, median %6.1f ms, slowest %6.1f ms  %s\n", first, median, slowest, path)
		if median > campaignPageGoal {
			t.Errorf("%s takes %.0f ms", path, median)
		}
	}
}
