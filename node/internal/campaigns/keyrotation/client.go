package keyrotation

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"time"

	"dormouse/actors/command"
	"dormouse/codec/platform"
	"dormouse/codec/words"
	"dormouse/internal/util/timing"
	"dormouse/node/client"
	"dormouse/node/internal/campaigns/campaign"
)

// maxTries limits the attempts for one page while a shard has no leader.
const maxTries = 10

// Client acts on the devices of either one filter or several endpoint names.
type Client struct {
	API        *client.Client
	Selections []Selection
}

// Status counts the devices. It fails if one of the names has no pre-shared key.
func (c Client) Status(ctx context.Context) (total Status, err error) {
	for _, s := range c.Selections {
		query := url.Values{"q": {s.Filter}}
		if s.Endpoint != "" {
			query = url.Values{"endpointId": {s.Endpoint}}
		}
		var status Status
		err := c.API.Get(ctx, StatusPath, query, &status)
		if err != nil {
			return total, err
		}
		total.Add(status)
	}
	return total, nil
}

// Rotate gives the devices new keys. After an error, the outcome is that of the completed pages.
func (c Client) Rotate(ctx context.Context, bootstrapKey bool) (Outcome, error) {
	return c.changeAll(ctx, RotatePath, func(p Page) any { return Rotation{p, bootstrapKey} })
}

// Retire ends the older keys of the devices. After an error, the outcome is that of the completed pages.
func (c Client) Retire(ctx context.Context, allowLockout bool) (Outcome, error) {
	return c.changeAll(ctx, RetirePath, func(p Page) any { return Retirement{p, allowLockout} })
}

func (c Client) changeAll(ctx context.Context, path string, request func(Page) any) (total Outcome, err error) {
	for _, s := range c.Selections {
		page := Page{Selection: s}
		for {
			outcome, err := c.changePage(ctx, path, request(page))
			if err != nil {
				return total, err
			}
			total.Add(outcome)
			if outcome.Next == 0 {
				break
			}
			page.After = outcome.Next
		}
	}
	return total, nil
}

func (c Client) changePage(ctx context.Context, path string, request any) (outcome Outcome, err error) {
	for range maxTries {
		err = c.API.Do(ctx, http.MethodPost, path, request, &outcome)
		if client.StatusCode(err) != http.StatusServiceUnavailable {
			break
		}
		timing.Sleep(ctx, time.Second)
	}
	return outcome, err
}

// Plan returns the default plan of the campaign that delivers keys, without its targets. A device proves its success by
// using the key, so the waves need no monitoring period and no approval.
func Plan() map[string]any {
	type object = map[string]any
	return object{
		"name": "Key rotation", "operationPrototype": object{"c8y_Command": object{"text": command.DeliverKeys.String()}},
		"canary": object{"gate": campaign.Auto}, "waves": []any{object{"percent": 10}}, "soak": "0s", "watch": "0s",
		"limits": object{"startsPerMinute": 12_000, "running": 2000, "perCell": 20},
	}
}

// Deliver starts a campaign for the devices of a rotation, and returns its ID. It sets the targets of the plan.
func (c Client) Deliver(ctx context.Context, plan map[string]any, rotated Outcome) (int64, error) {
	plan["targets"] = c.targets(rotated)
	var made struct{ ID int64 }
	err := c.API.Do(ctx, http.MethodPost, campaign.Path, plan, &made)
	if err != nil {
		return 0, err
	}
	return made.ID, c.API.Do(ctx, http.MethodPost, fmt.Sprintf("%s/%d/start", campaign.Path, made.ID), struct{}{}, nil)
}

func (c Client) targets(rotated Outcome) map[string]any {
	filter := c.Selections[0].Filter
	if len(rotated.Deliverable) <= platform.MaxBulkDevices || filter == "" {
		return map[string]any{"deviceIds": rotated.Deliverable}
	}
	search, _ := words.ParseSelection(filter) // the server has accepted it
	_, others := SplitFilter(search)          // the rotation has changed the states of the keys
	return map[string]any{"filter": "key:old -key:noBootstrap " + others.String()}
}

// SplitFilter separates the terms about keys from the other terms.
func SplitFilter(s words.Search) (aboutKeys, others words.Search) {
	others = s.Unsorted()
	others.Words = slices.DeleteFunc(slices.Clone(s.Words), func(w words.Word) bool { return w.Key == words.PreSharedKey })
	aboutKeys.Words = slices.DeleteFunc(slices.Clone(s.Words), func(w words.Word) bool { return w.Key != words.PreSharedKey })
	return aboutKeys, others
}
