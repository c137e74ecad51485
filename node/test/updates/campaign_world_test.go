package updates

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/actors/campaign"
	"dormouse/actors/desired"
	"dormouse/actors/endpoint"
	"dormouse/actors/history"
	"dormouse/bench/device"
	"dormouse/codec/lwm2m"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/domain/profile"
)

// testCampaign stands for the service: it answers the questions of one device, and reads its reports.
type testCampaign struct {
	w      *campaignWorld
	terms  campaign.Terms
	answer func(campaign.PermitRequest) *campaign.Permit // nil from it drops the question
	asked  []endpoint.PermitAsk
	grants []endpoint.PermitAsk
}

// campaignWorld is a world with campaigns.
type campaignWorld struct {
	*world
	campaigns []*testCampaign
}

var (
	sleeper  = device.Options{Queue: true}
	stopped  = campaign.Dismissal{State: campaign.Cancelled, Cause: campaign.Stopped, Reason: "The campaign was stopped."}
	refusal  = &campaign.Permit{Wait: time.Minute, Why: "The campaign is paused."}
	granted  = &campaign.Permit{Granted: true, Cell: "7"}
	grantAll = func(campaign.PermitRequest) *campaign.Permit { return granted }
	paused   = func(campaign.PermitRequest) *campaign.Permit { return refusal }
)

// refuseIf grants all other requests.
func refuseIf(refuses func(campaign.PermitRequest) bool) func(campaign.PermitRequest) *campaign.Permit {
	return func(r campaign.PermitRequest) *campaign.Permit {
		if refuses(r) {
			return refusal
		}
		return granted
	}
}

var refuseInstall = refuseIf(func(r campaign.PermitRequest) bool { return r.Install })

// play runs a scenario twice: once with an endpoint that leaves the memory after each event. Then it
// checks what holds for all campaigns.
func play(t *testing.T, name string, o device.Options, scenario func(w *campaignWorld)) {
	t.Helper()
	for _, forgets := range []bool{false, true} {
		t.Run(fmt.Sprintf("%s/forgets=%t", name, forgets), func(t *testing.T) {
			w := newCampaignWorld(t, o, 1)
			w.forgets = forgets
			scenario(w)
			w.checkCampaigns()
		})
	}
}

func newCampaignWorld(t *testing.T, o device.Options, seed uint64) *campaignWorld {
	w := &campaignWorld{world: newWorld(t, productOf(t, o), seed)}
	w.env.AskPermit = func(ask endpoint.PermitAsk) { w.campaigns[ask.Campaign-1].take(ask) }
	return w
}

func (c *testCampaign) take(ask endpoint.PermitAsk) {
	c.asked = append(c.asked, ask)
	answer := c.answer(ask.PermitRequest)
	if answer == nil {
		return
	}
	permit := *answer
	if permit.Granted {
		if c.grants = append(c.grants, ask); ask.Slot || ask.Place {
			permit.Number = uint64(len(c.grants))
		}
	}
	c.w.after(20*time.Millisecond, func() { c.w.post(&endpoint.PermitAnswered{PermitAsk: ask, Permit: permit}) })
}

// start makes a campaign with the default times, which grants all permits.
func (w *campaignWorld) start(kind campaign.Kind) *testCampaign {
	w.run(time.Second)
	c := &testCampaign{w: w, answer: grantAll, terms: campaign.Terms{
		Campaign: int64(len(w.campaigns) + 1), Kind: kind, Started: w.now,
		Watch: time.Hour, SilentAfter: 30 * time.Minute, FailAfter: 24 * time.Hour, RetryAfter: []time.Duration{time.Hour, 12 * time.Hour},
	}}
	w.campaigns = append(w.campaigns, c)
	return c
}

func (c *testCampaign) tryJoin(text string) (refused error) {
	c.w.post(&endpoint.JoinCampaign{Terms: c.terms, Operation: &endpoint.Submit{Text: text}, Reply: func(_ bool, err error) { refused = err }})
	return refused
}

func (c *testCampaign) join(text string) *testCampaign {
	c.w.must(c.tryJoin(text))
	c.w.op = cmp.Or(c.progress().Operation, c.w.op)
	return c
}

func (c *testCampaign) joinUpdate(version string) *testCampaign {
	c.w.image = imageOf(version, 20_000)
	c.w.files[repository+version] = c.w.image
	return c.join("fwupdate meter;" + version + ";" + repository + version)
}

// joinProfile starts a campaign for a profile with this minimum period, and lets the device join.
func (w *campaignWorld) joinProfile(period int64) *testCampaign {
	w.env.Revision = func(string, int64) (desired.Revision, bool, error) {
		return desired.Revision{Values: []profile.Setting{{Path: lwm2m.NewPath(1, 0, 2), Value: lwm2m.Integer(period)}}}, true, nil
	}
	return w.start(campaign.Profile).join("")
}

// rollOut starts a campaign for version 2.0, and lets the device join.
func (w *campaignWorld) rollOut(answer func(campaign.PermitRequest) *campaign.Permit) *testCampaign {
	c := w.start(campaign.Firmware)
	c.answer = answer
	return c.joinUpdate("2.0")
}

func (c *testCampaign) dismiss(d campaign.Dismissal) (takesPart bool) {
	c.w.post(&endpoint.DismissFromCampaign{Campaign: c.terms.Campaign, Dismissal: d, Reply: func(had bool, err error) {
		takesPart = had
		c.w.must(err)
	}})
	return takesPart
}

// reports are all that the endpoint has written to management, which has the campaigns.
func (c *testCampaign) reports() (all []campaign.Progress) {
	prefix := wire.BulkKey(wire.BulkReport, "", c.terms.Campaign)
	c.w.must(c.w.disk.Scan(0, wire.ClassBulk, prefix, wire.PrefixEnd(prefix), false, func(key, value []byte) bool {
		p, _, err := campaign.ParseProgress(value)
		c.w.must(err)
		if all = append(all, p); binary.BigEndian.Uint32(key[len(key)-4:]) != uint32(len(all)) {
			c.w.fatalf("report %d has the key %x", len(all), key)
		}
		return true
	}))
	return all
}

func (c *testCampaign) progress() (p campaign.Progress) {
	if all := c.reports(); len(all) > 0 {
		p = all[len(all)-1]
	}
	return p
}

// describe gives the state, the flags and the cause of a report.
func describe(p campaign.Progress) string {
	words := []string{p.State.String()}
	for i, name := range strings.Fields("begun told transferring unheard absent already watched passed retrying") {
		if p.Has(1 << i) {
			words = append(words, name)
		}
	}
	if p.Cause != "" {
		words = append(words, "("+string(p.Cause)+")")
	}
	return strings.Join(words, " ")
}

func (c *testCampaign) story() string {
	var b bytes.Buffer
	for _, p := range c.reports() {
		fmt.Fprintf(&b, "%s\n", describe(p))
	}
	return b.String()
}

func (c *testCampaign) is(want string) {
	c.w.t.Helper()
	if describe(c.progress()) != want {
		c.w.fatalf("at %s the device is not %q:\n%s%s", c.w.now, want, c.story(), c.progress().Reason)
	}
}

// becomes runs until the last report is as wanted, and returns how long that took.
func (c *testCampaign) becomes(want string) time.Duration {
	c.w.t.Helper()
	began := c.w.now
	for limit := began.Add(3 * 24 * time.Hour); describe(c.progress()) != want && c.w.step(limit); {
	}
	c.is(want)
	return c.w.now.Sub(began)
}

func (w *campaignWorld) check(holds bool, what string) {
	w.t.Helper()
	if !holds {
		w.fatalf("not so: %s", what)
	}
}

// checkPermits fails if a request left without a valid permit to install.
func (w *campaignWorld) checkPermits(request string) {
	w.t.Helper()
	for _, d := range w.sent {
		covers := func(g endpoint.PermitAsk) bool {
			return g.Install && !d.at.Before(g.Asked) && d.at.Sub(g.Asked) < campaign.PermitLifetime
		}
		if d.is(request) && !slices.ContainsFunc(w.campaigns, func(c *testCampaign) bool { return slices.ContainsFunc(c.grants, covers) }) {
			w.fatalf("%s left without a permit", d)
		}
	}
}

func (w *campaignWorld) checkCampaigns() {
	w.t.Helper()
	final := true
	for _, c := range w.campaigns {
		all := c.reports()
		for i := 1; i < len(all); i++ {
			w.check(!all[i-1].Final(), "no report follows a final one:\n"+c.story())
		}
		final = final && (len(all) == 0 || all[len(all)-1].Final())
	}
	w.check(!final || !w.takesPart(), "a device without open parts has neither flag nor record")
}

func (w *campaignWorld) takesPart() bool {
	var contact endpoint.Contact
	if record := w.stored(wire.ClassContact, wire.EndpointKey(w.id)); record != nil {
		w.must(contact.Parse(record))
	}
	w.check(contact.Campaigns == (w.stored(wire.ClassCampaigns, wire.EndpointKey(w.id)) != nil), "flag and record agree")
	return contact.Campaigns
}

// raise raises an alarm as the API does.
func (w *campaignWorld) raise(kind string, s series.Severity) {
	w.post(&endpoint.Record{Reply: w.must, Do: func(now time.Time, r *history.Recorder, b *wire.Batch) error {
		_, _, err := r.Raise(now, false, &series.Alarm{Report: series.Report{Type: kind, Text: kind, Created: now, Updated: now}, Severity: s, Status: series.Active}, b)
		return err
	}})
}

const (
	execute = "POST 5/0/2"
	unheard = "running begun told unheard"
	watched = "succeeded begun told watched"
	passed  = "succeeded begun told passed"
)
