package campaigns

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/actors/command"
	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/core/listing"
	"dormouse/node/core/owner"
	"dormouse/node/service/campaigns/rollout"
)

var (
	recountCampaign  = owner.New("countCampaign", owner.Again, (*driver).recountCampaign)
	listParticipants = owner.New("listCampaignTargets", owner.Again, (*driver).listParticipants)
)

const (
	// shownCountAge is the maximum age of the device count that Get returns without requesting a new
	// count.
	shownCountAge = 250 * time.Millisecond
	// listedCountAge is how old a campaign's device counts may be when [Campaigns.Devices] lists its devices.
	// It is longer than shownCountAge, the limit for [Campaigns.Get], so that a web page that calls both
	// methods waits for only one recount.
	listedCountAge = 2 * time.Second
	// awaitCountFor is how long a response waits for a newer device count.
	awaitCountFor = 250 * time.Millisecond
)

func (c Campaigns) read(from wire.Reader, id int64) (*Job, error) {
	j, err := c.s.ReadJob(from, id)
	if errors.Is(err, api.ErrNotFound) || err == nil && (j.Campaign == nil || j.Campaign.Removed) {
		return nil, api.Refuse(api.ErrNotFound, "Campaign %d does not exist.", id)
	}
	return j, err
}

// show returns the API representation of a campaign, with the secrets in its command redacted.
func (c Campaigns) show(j *Job) rollout.Campaign {
	v := j.Campaign.Show(c.s.Env.ScheduleTime(time.Now()))
	if (v.State == rollout.Scheduled || v.State == rollout.Running) && c.s.Env.DistrustsClock(time.Now()) {
		v.Text += " " + nodeenv.WaitsForClock
	}
	registry := c.s.ModelOf(j)
	v.ID = j.ID
	v.Creator = j.Creator
	v.Created = j.Created
	v.Name, v.Note = command.BlankNote(v.Name, j.CommandText(), registry), command.BlankNote(v.Note, j.CommandText(), registry)
	if v.Prototype != nil {
		v.Prototype = command.BlankJSON(v.Prototype, registry)
	}
	return v
}

// showNamed is like show, but gives the groups in the campaign's filters their current names.
func (c Campaigns) showNamed(names binder, j *Job) rollout.Campaign {
	named := *j
	named.Campaign = j.Campaign.WithCurrentNames(names.Show)
	return c.show(&named)
}

// Get implements rollout.Service.
func (c Campaigns) Get(ctx context.Context, id int64) (rollout.Campaign, error) {
	j, err := c.read(c.s.State, id)
	if err != nil {
		return rollout.Campaign{}, err
	}
	j = c.s.WithFreshCounts(ctx, j)
	v := c.showNamed(c.s.binder(ctx), j)
	v.Forecast = c.forecast(ctx, j)
	return v, nil
}

// WithFreshCounts returns the campaign's job with device counts that are recent enough to show to a
// client. If new counts are not available quickly, it returns j unchanged.
func (s *driver) WithFreshCounts(ctx context.Context, j *Job) *Job {
	return s.Campaigns().countedSince(ctx, j, shownCountAge)
}

// countedSince returns the campaign's job with a device count that is no older than age. If such a
// count is not available quickly, it returns the job with its existing count.
func (c Campaigns) countedSince(ctx context.Context, j *Job, age time.Duration) *Job {
	if j.Campaign.Removed || j.Campaign.State == rollout.Draft || j.Step() == Finished && !j.Campaign.Tally.MayChange() {
		return j
	}
	ctx, cancel := context.WithTimeout(ctx, CountFor)
	defer cancel()
	if counted, err := recountCampaign.Call(ctx, c.s, recountArgs{AddressTo(c.s.Home(), j.ID), age}); err == nil {
		return counted
	}
	return j
}

type recountArgs struct {
	Address
	Age time.Duration `json:"age,omitempty"`
}

// recountCampaign returns a campaign's stored record after waiting briefly for device counts that are no
// older than a.Age. It runs at the leader of the shard that stores the campaign. A finished campaign is no
// longer counted periodically, so recountCampaign counts its devices itself if the counts can still change.
func (s *driver) recountCampaign(ctx context.Context, at owner.Here, a *recountArgs) (*Job, error) {
	if w := s.judgeOf(a.Job); w != nil {
		patience := awaitCountFor
		if a.Age == 0 { // the caller has just changed the campaign and wants to see the effect
			patience = CountFor / 2
		}
		waiting, cancel := context.WithTimeout(ctx, patience)
		defer cancel()
		w.awaitCount(waiting, time.Now().Add(-a.Age))
	}
	if err := s.CatchUp(ctx, at); err != nil {
		return nil, err
	}
	j, err := s.Campaigns().read(s.Env.State, a.Job)
	if err != nil || j.Step() != Finished || !j.Campaign.Tally.MayChange() {
		return j, err
	}
	return s.Recount(ctx, at, j)
}

// List implements rollout.Service. It must be cheap, because every page of the web interface requests the
// campaigns in progress. It therefore skips the records of plain bulk operations without parsing them, and
// parses finished campaigns only if the caller asks for them.
func (c Campaigns) List(ctx context.Context, states []rollout.State, p api.Page) (list api.List[rollout.Campaign], err error) {
	after, err := ParseCursor(p.Cursor)
	if err != nil {
		return list, err
	}
	wantsEnded := len(states) == 0 || slices.Contains(states, rollout.Ended)
	all, err := c.s.ReadJobsWhere(c.s.State, func(record []byte) bool { return IsCampaign(record) && (wantsEnded || !IsFinished(record)) })
	names := c.s.binder(ctx)
	pager := listing.Pager[rollout.Campaign]{Page: p, List: &list}
	for _, j := range slices.Backward(all) {
		switch {
		case j.Campaign.Removed || len(states) > 0 && !slices.Contains(states, j.Campaign.State):
		case after != 0 && uint64(j.ID) >= after:
			pager.Before()
		default:
			pager.Add(c.showNamed(names, j), func() string { return strconv.FormatInt(j.ID, 10) })
		}
	}
	return list, err
}

// listedTarget is one entry in a page of a campaign's devices: the device's campaign record, and its key, which
// serves as the cursor for the next page.
type listedTarget struct {
	rollout.Target
	Place []byte `json:"place"`
}

// Devices implements rollout.Service. It returns one page of the campaign's devices that match the
// filter. The page's cursor consists of a shard number and a key in that shard.
func (c Campaigns) Devices(ctx context.Context, id int64, f rollout.DeviceFilter, p api.Page) (list api.List[rollout.Device], err error) {
	j, err := c.read(c.s.State, id)
	if err != nil {
		return list, err
	}
	first, after, err := parseDeviceCursor(p.Cursor)
	if err != nil {
		return list, err
	}
	if p.Cursor == "" { // progress reports reach the targets only during a count
		j = c.countedSince(ctx, j, listedCountAge)
	}
	var found []listedTarget
	shards := slices.DeleteFunc(slices.Clone(j.Shards), func(shard ids.Shard) bool { return shard < first })
	err = listing.AskInOrder(c.s.State, shards, func(shard ids.Shard) ([]listedTarget, error) {
		a := participantsArgs{AddressTo(shard, id), f, nil, p.Size + 1 - len(found)}
		if shard == first {
			a.After = after
		}
		return listParticipants.Call(ctx, c.s, a)
	}, func(some []listedTarget) (more bool, err error) {
		found = append(found, some...)
		return len(found) <= p.Size, nil
	})
	if err != nil {
		return list, err
	}
	if len(found) > p.Size {
		last := found[p.Size-1]
		found = found[:p.Size]
		list.Cursor = fmt.Sprintf("%d.%x", c.s.Env.Shards.OfObject(last.Device), last.Place)
	}
	text := j.CommandText()
	registry := c.s.ModelOf(j)
	ctx, state := listing.ShareRequest(ctx, c.s.State)
	list.Items, err = listing.Map(ctx, state, found, func(t listedTarget) (rollout.Device, error) {
		t.Reason = command.BlankReason(t.Reason, text, registry)
		return c.describe(ctx, &t.Target)
	})
	return list, err
}

func parseDeviceCursor(cursor string) (shard ids.Shard, place []byte, err error) {
	if cursor == "" {
		return 0, nil, nil
	}
	number, digits, _ := strings.Cut(cursor, ".")
	n, badNumber := strconv.ParseUint(number, 10, 16)
	place, err = hex.DecodeString(digits)
	if err != nil || badNumber != nil || len(place) == 0 {
		return 0, nil, api.Refuse(api.ErrBadRequest, "The cursor %q is not valid for this list.", cursor)
	}
	return ids.Shard(n), place, nil
}

// describe returns the API representation of a target, completed with the device's name and with the
// phase and waiting reason of its unfinished operation.
func (c Campaigns) describe(ctx context.Context, t *rollout.Target) (rollout.Device, error) {
	d := t.Show()
	if t.IsOpen() && t.Operation != 0 && !t.IsBad() {
		if op, err := c.s.Fleet().Operation(ctx, t.Operation); !errors.Is(err, api.ErrNotFound) {
			status, _ := op.Fragments.FirmwareStatus()
			d.Name = op.DeviceName
			d.Phase = status.Text
			d.Waiting = status.Waiting
			if op.Waiting != nil {
				d.Waiting = op.Waiting.Text
			}
			return d, err
		}
	}
	m, err := c.s.Fleet().Object(ctx, t.Device)
	d.Name = m.Name
	if errors.Is(err, api.ErrNotFound) {
		err = nil
	}
	return d, err
}

type participantsArgs struct {
	Address
	Filter rollout.DeviceFilter `json:"filter"`
	After  []byte               `json:"after,omitempty"`
	Limit  int                  `json:"limit"`
}

// listParticipants returns up to a.Limit of a campaign's device records in one shard. Without a filter, it
// lists them in order of device ID. With a filter, it uses the index of devices by state and wave.
func (s *driver) listParticipants(ctx context.Context, at owner.Here, a *participantsArgs) (found []listedTarget, err error) {
	p := campaignShard{s, at, a.Job}
	if err := s.CatchUp(ctx, at); err != nil {
		return nil, err
	}
	from := append(a.After, 0)
	f := &a.Filter
	if len(f.States) == 0 && f.Wave == nil && f.Cause == "" {
		err = p.scan(wire.BulkParticipant, nil, from, func(rest, record []byte) (bool, error) {
			t, err := rollout.ParseTarget(deviceAt(rest), record)
			found = append(found, listedTarget{t, slices.Clone(rest)})
			return len(found) < a.Limit, err
		})
		return found, err
	}
	if f.Cause != "" {
		if tally, err := p.readTally(); err != nil || tally.Bad[f.Cause]+tally.TakenOut[f.Cause] == 0 {
			return nil, err
		}
	}
	for _, bin := range f.Bins() {
		within := []byte{byte(bin)}
		if f.Wave != nil {
			within = indexPrefix(bin, *f.Wave)
		}
		err = p.scan(wire.BulkByState, within, from, func(rest, _ []byte) (bool, error) {
			t, err := p.readParticipant(deviceAt(rest[2:]))
			if t != nil && f.Matches(t) {
				found = append(found, listedTarget{*t, slices.Clone(rest)})
			}
			return len(found) < a.Limit, errors.Join(err, ctx.Err())
		})
		if err != nil || len(found) == a.Limit {
			break
		}
	}
	return found, err
}
