package credentials

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"dormouse/actors/command"
	"dormouse/actors/keyring"
	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/internal/util/timing"
	"dormouse/node/client"
	"dormouse/node/service/campaigns/rollout"
)

// maxTries limits the attempts for one page while a shard has no leader.
const maxTries = 10

// RotationClient acts on the devices of either one filter or several endpoint names.
type RotationClient struct {
	API        *client.Client
	Selections []RotationSelection
}

// Status counts the devices. It fails if one of the names has no pre-shared key.
func (c RotationClient) Status(ctx context.Context) (total RotationStatus, err error) {
	for _, s := range c.Selections {
		query := url.Values{"q": {s.Filter}}
		if s.Endpoint != "" {
			query = url.Values{"endpointId": {s.Endpoint}}
		}
		if s.IncludeUnknown {
			query.Set("includeUnknown", "true")
		}
		var status RotationStatus
		err := c.API.Get(ctx, RotationStatusPath, query, &status)
		if err != nil {
			return total, err
		}
		total.Add(status)
	}
	return total, nil
}

// Rotate gives the devices new keys, and ignores the Page of the rotation. After an error, the outcome is that of the completed pages.
//
// A request that fails may have changed some devices. It is repeated only for a stable selection, because the outcome
// would otherwise lack the devices that the selection has lost in between, and no campaign would deliver their keys.
func (c RotationClient) Rotate(ctx context.Context, r Rotation) (RotationOutcome, error) {
	var err error
	c.Selections, err = c.plainFirst(ctx)
	if err != nil {
		return RotationOutcome{}, err
	}
	return c.changeAll(ctx, RotatePath, c.isStable(), func(p RotationPage) any { return Rotation{p, r.BootstrapKey, r.WithoutBackup} })
}

// PreviewRotation returns the harmful effects of [RotationClient.Rotate] and the number of its devices, with the confirmation
// for all its requests.
func (c RotationClient) PreviewRotation(ctx context.Context, r Rotation) (*platform.Plan, error) {
	return c.previewAll(ctx, RotatePath, func(p RotationPage) any { return Rotation{p, r.BootstrapKey, r.WithoutBackup} })
}

// PreviewRetirement is PreviewRotation for [RotationClient.Retire].
func (c RotationClient) PreviewRetirement(ctx context.Context, allowLockout bool) (*platform.Plan, error) {
	return c.previewAll(ctx, RetirePath, func(p RotationPage) any { return Retirement{p, allowLockout} })
}

func (c RotationClient) previewAll(ctx context.Context, path string, request func(RotationPage) any) (*platform.Plan, error) {
	all := new(platform.Plan)
	var tokens []string
	for _, s := range c.Selections {
		plan, err := c.API.Preview(ctx, http.MethodPost, path, request(RotationPage{RotationSelection: s}))
		if err != nil {
			return nil, err
		}
		for _, e := range plan.Effects {
			if !slices.ContainsFunc(all.Effects, func(known platform.Effect) bool { return known.Message == e.Message }) {
				all.Effects = append(all.Effects, e)
			}
		}
		all.TargetCount += plan.TargetCount
		if len(plan.Effects) > 0 || s.Filter != "" {
			tokens = append(tokens, plan.Token)
		}
	}
	all.Token = strings.Join(tokens, ",")
	return all, nil
}

// plainFirst returns the selections, beginning with those that need a confirmation because of a plain bootstrap. If the
// user withholds it, no key has changed yet.
func (c RotationClient) plainFirst(ctx context.Context) ([]RotationSelection, error) {
	if len(c.Selections) == 1 {
		return c.Selections, nil
	}
	var plain, others []RotationSelection
	for _, s := range c.Selections {
		status, err := RotationClient{API: c.API, Selections: []RotationSelection{s}}.Status(ctx)
		if err != nil {
			return nil, err
		}
		if status.BootstrapsToOpen() > 0 {
			plain = append(plain, s)
		} else {
			others = append(others, s)
		}
	}
	return append(plain, others...), nil
}

// PermitPlainBootstrap records a decision about the devices' plain bootstrap. After an error, the outcome is that of the
// completed pages.
func (c RotationClient) PermitPlainBootstrap(ctx context.Context, allow keyring.PlainPermission) (RotationOutcome, error) {
	return c.changeAll(ctx, PermitPath, true, func(p RotationPage) any { return Permit{p, allow} })
}

// HowToFinish tells the user what to do after an error of Rotate or Deliver.
func (c RotationClient) HowToFinish() string {
	if c.isStable() {
		return "Repeat the rotation to finish it."
	}
	return "The filter may no longer select the devices that have a new key, and no campaign may be delivering it. " +
		"Repeat the rotation with key:waiting in place of the terms about the devices' state, and then with the original filter."
}

// stableTerms are the kinds of search terms whose result changes only through an operator or a firmware update.
var stableTerms = []search.Key{search.Free, search.Endpoint, search.DeviceName, search.Serial, search.ID, search.Group,
	search.Type, search.Attribute, search.Firmware, search.Hardware, search.Revision}

// isStable reports whether the selections name the same devices before and after a rotation.
func (c RotationClient) isStable() bool {
	parsed, _ := search.ParseStrict(c.Selections[0].Filter) // the server rejects an invalid filter
	return !slices.ContainsFunc(parsed.Words, func(w search.Word) bool { return !slices.Contains(stableTerms, w.Key) })
}

// Retire ends the older keys of the devices. After an error, the outcome is that of the completed pages.
func (c RotationClient) Retire(ctx context.Context, allowLockout bool) (RotationOutcome, error) {
	return c.changeAll(ctx, RetirePath, true, func(p RotationPage) any { return Retirement{p, allowLockout} })
}

func (c RotationClient) changeAll(ctx context.Context, path string, mayRepeat bool, request func(RotationPage) any) (total RotationOutcome, err error) {
	for _, s := range c.Selections {
		page := RotationPage{RotationSelection: s}
		pageCtx := ctx
		for {
			outcome, err := c.changePage(pageCtx, path, request(page), mayRepeat)
			if err != nil {
				return total, err
			}
			total.Add(outcome)
			if outcome.Next == 0 {
				break
			}
			page.After = outcome.Next
			pageCtx = client.Confirm(ctx, outcome.Confirmed...)
		}
	}
	return total, nil
}

func (c RotationClient) changePage(ctx context.Context, path string, request any, mayRepeat bool) (outcome RotationOutcome, err error) {
	for range maxTries {
		err = c.API.Do(ctx, http.MethodPost, path, request, &outcome)
		if !mayRepeat || client.StatusCode(err) != http.StatusServiceUnavailable {
			break
		}
		timing.Sleep(ctx, time.Second)
	}
	return outcome, err
}

// PlanRotation returns the default plan of the campaign that delivers keys, without its targets. A device proves its success by
// using the key, so the waves need no monitoring period and no approval. A delivery takes a few kilobytes, so radio cells need
// no limit of their own, which would make many sleeping devices keep a leaked key until a later contact.
func PlanRotation() rollout.Plan {
	p := rollout.DefaultPlan()
	p.Name = "Key rotation"
	p.Prototype = platform.Encode(platform.NewOperationJSON{Command: platform.Command{Text: command.DeliverKeys.String()}})
	p.Canary.Gate = rollout.Auto
	p.Waves = []rollout.Wave{{Percent: 10}}
	p.Soak, p.Watch = 0, 0
	p.Limits.StartsPerMinute = 12_000
	p.Limits.Running = 2000
	p.Limits.PerCell = 0
	return p
}

// Deliver starts the campaigns for the devices of a rotation, usually one, and returns their IDs. It sets the targets of
// the plan. After an error, it returns the campaigns that it has started.
func (c RotationClient) Deliver(ctx context.Context, plan rollout.Plan, rotated RotationOutcome) (started []int64, err error) {
	for _, targets := range c.targets(rotated) {
		plan.Targets = targets
		var made rollout.Campaign
		err := c.API.Do(ctx, http.MethodPost, rollout.Path, plan.ChangesFrom(rollout.DefaultPlan()), &made)
		if err != nil {
			return started, err
		}
		err = c.API.Do(ctx, http.MethodPost, fmt.Sprintf("%s/%d/start", rollout.Path, made.ID), struct{}{}, nil)
		if err != nil {
			return started, err
		}
		started = append(started, made.ID)
	}
	return started, nil
}

// targets returns the targets of each campaign. A campaign can list only platform.MaxBulkDevices devices. For more, a
// stable filter is used again, whereas the devices of any other selection are divided among several campaigns.
func (c RotationClient) targets(rotated RotationOutcome) (list []rollout.Targets) {
	filter := c.Selections[0].Filter
	if len(rotated.Deliverable) > platform.MaxBulkDevices && filter != "" && c.isStable() && !c.Selections[0].IncludeUnknown {
		search, _ := search.ParseStrict(filter) // the server has accepted it
		search = search.Unsorted()
		return []rollout.Targets{{Filter: "key:old -key:noBootstrap " + search.String()}}
	}
	for devices := range slices.Chunk(rotated.Deliverable, platform.MaxBulkDevices) {
		list = append(list, rollout.Targets{Devices: rollout.ParseIDs(devices...)})
	}
	return list
}

// SplitFilter separates the terms about keys from the other terms.
func SplitFilter(s search.Search) (aboutKeys, others search.Search) {
	others = s.Unsorted()
	others.Words = slices.DeleteFunc(slices.Clone(s.Words), func(w search.Word) bool { return w.Key == search.PreSharedKey })
	aboutKeys.Words = slices.DeleteFunc(slices.Clone(s.Words), func(w search.Word) bool { return w.Key != search.PreSharedKey })
	return aboutKeys, others
}

// IsPartial reports whether keys may have changed although a RotationClient has returned this outcome with the error err.
func (o RotationOutcome) IsPartial(err error) bool {
	status := client.StatusCode(err)
	isRejected := status >= http.StatusBadRequest && status < http.StatusInternalServerError
	return o.Changed > 0 || !isRejected
}
