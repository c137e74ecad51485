package fleet

import (
	"errors"
	"strings"
	"testing"
	"time"

	"dormouse/actors/campaign"
	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
)

func joinCampaign(t *testing.T, f *Fleet, n *node, device ids.Object, campaignID int64, text string, check func() error) error {
	terms := campaign.Terms{Campaign: campaignID, Kind: campaign.Command, Started: time.Now()}
	return f.JoinCampaign(t.Context(), n.at(n.env.Shards.OfObject(device)), device, &platform.NewOperation{Text: text}, terms, check)
}

func TestJoinCampaignRefuses(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		device, unwanted := n.device("meter", nil).Object(), errors.New("not wanted")
		for campaign := range int64(n.env.Config.MaxQueued) {
			if err := joinCampaign(t, n.Fleet, n, device, campaign+1, "read /3", nil); err != nil {
				t.Fatal(err)
			}
		}
		for want, got := range map[error]error{
			api.ErrNotFound:      joinCampaign(t, n.In("other"), n, device, 9, "read /3", nil),
			api.ErrUnprocessable: joinCampaign(t, n.Fleet, n, device, 9, "jump", nil),
			api.ErrConflict:      joinCampaign(t, n.Fleet, n, device, 9, "read /3", nil), // its queue is full
			unwanted:             joinCampaign(t, n.Fleet, n, device, 9, "read /3", func() error { return unwanted }),
		} {
			if !errors.Is(got, want) {
				t.Errorf("got %v, want %v", got, want)
			}
		}
		at, stop := n.at(n.env.Shards.OfObject(device)), campaign.Dismissal{State: campaign.Cancelled}
		for i, f := range []*Fleet{n.In("other"), n.Fleet, n.Fleet} {
			if takesPart, err := f.DismissFromCampaign(t.Context(), at, device, 1, stop); err != nil || takesPart != (i == 1) {
				t.Errorf("dismissal %d: takes part %t, %v", i, takesPart, err)
			}
		}
	})
}

func TestAHeldOperationSaysWhy(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		asks := make(chan endpoint.PermitAsk, 1)
		n.env.AskPermit = func(ask endpoint.PermitAsk) { asks <- ask }
		id := n.device("meter", nil)
		if err := joinCampaign(t, n.Fleet, n, id.Object(), 1, "read /3", nil); err != nil {
			t.Fatal(err)
		}
		const why = "The campaign is paused."
		if err := n.Post(id, &endpoint.PermitAnswered{PermitAsk: <-asks, Permit: campaign.Permit{Wait: time.Minute, Why: why}}); err != nil {
			t.Fatal(err)
		}
		list, err := n.Operations(t.Context(), api.OperationFilter{}, api.Page{Size: 5})
		if err != nil || len(list.Items) != 1 {
			t.Fatal(list, err)
		}
		if w := list.Items[0].Waiting; w == nil || w.Reason != platform.WaitsForCampaign || w.Text != why {
			t.Errorf("it waits for %+v", w)
		}
	})
}

func TestOperationOfAPausedCampaignSaysSo(t *testing.T) {
	for _, asleep := range []bool{false, true} {
		inTime(t, func(t *testing.T, n *node) {
			var paused bool
			n.env.CampaignPaused = func(_ string, campaign int64) (bool, bool) { return paused && campaign == 7, true }
			id := n.device("meter", func(_ *endpoint.Registration, c *endpoint.Contact) { c.Asleep = asleep })
			if err := joinCampaign(t, n.Fleet, n, id.Object(), 7, "read /3", nil); err != nil {
				t.Fatal(err)
			}
			for _, paused = range []bool{true, false} {
				list, err := n.Operations(t.Context(), api.OperationFilter{}, api.Page{Size: 5})
				if err != nil || len(list.Items) != 1 {
					t.Fatal(list, err)
				}
				w := list.Items[0].Waiting
				if strings.HasPrefix(w.Text, campaign.WhyPaused) != paused || (w.Reason == platform.WaitsForCampaign) != paused || strings.Contains(w.Text, "is asleep") != asleep {
					t.Errorf("paused %t, asleep %t: it waits for %+v", paused, asleep, w)
				}
			}
		})
	}
}
