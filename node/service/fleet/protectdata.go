package fleet

import (
	"context"
	"slices"

	"dormouse/actors/decoding"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// Retention knows what changes of groups do to stored data. Package node/service/retention documents the methods.
type Retention interface {
	Review(ctx context.Context, tenant string, plan api.ConfigPlan) ([]api.ConfigEffect, error)
	BeginRegrouping(tenant string) (end func(), hasGroupRules bool, err error)
}

// ProtectData sets the review that keeps every change of a group's members from expiring data without a confirmation. Call it
// before the node starts serving requests.
func (f *Fleet) ProtectData(r Retention) { f.retention = r }

// FirstLoss returns the first loss of data that changes of groups would cause.
func (f *Fleet) FirstLoss(ctx context.Context, links ...api.ConfigLink) (loss api.ConfigEffect, err error) {
	if f.retention == nil {
		return loss, nil
	}
	effects, err := f.retention.Review(ctx, access.Named(f.whose.tenant), api.ConfigPlan{Links: links})
	if len(effects) > 0 {
		loss = effects[0]
	}
	return loss, err
}

// protectData calls change, which changes memberships in one group or moves one device, unless that would let data expire. The routes for groups ask for a confirmation
// beforehand, so a rejection concerns concurrent changes, and larger tasks, such as an import, in which nobody can be asked.
func (f *Fleet) protectData(ctx context.Context, r platform.Relation, links []api.ConfigLink, consent api.Consent, change func(context.Context) error) error {
	if r != platform.ChildAssets || f.retention == nil {
		return runToEnd(ctx, change)
	}
	end, hasGroupRules, err := f.retention.BeginRegrouping(access.Named(f.whose.tenant))
	if err != nil {
		return err
	}
	defer end()
	if !hasGroupRules || consent.Covers(api.ExpireData) {
		return runToEnd(ctx, change)
	}
	loss, err := f.FirstLoss(ctx, links...)
	if err != nil {
		return err
	}
	if loss.DataLoss == "" {
		return runToEnd(ctx, change)
	}
	members := links[0].Member.String()
	if links[0].Member != links[len(links)-1].Member {
		members = human.Count(int64(len(links)), "object")
	}
	return api.Refuse(api.ErrConflict, "The membership of %s in the group %s was not changed, because a retention rule depends on it, and %s. "+
		"To confirm that, first change the membership in a separate request, for example with the command `dormouse groups`.",
		members, links[0].Group, loss.DataLoss)
}

// ReviewRelease implements api.Devices. A released device leaves its groups when another tenant takes its name, and nobody can
// be asked at that time.
func (f *Fleet) ReviewRelease(ctx context.Context, name string) (device ids.Object, loss api.ConfigEffect, err error) {
	device = f.env.Key.Endpoint(name).Object()
	groups, err := f.request().graph().Related(device, platform.AssetParents)
	if err == nil && len(groups) > 0 {
		loss, err = f.lossByLeaving(ctx, device, groups, " if another tenant takes the name, which removes the device from its groups")
	}
	return device, loss, err
}

// ReviewUndo returns the new device of a replacement, and the data that only those of its groups keep which
// [Fleet.UndoReplacement] would take away from it.
func (f *Fleet) ReviewUndo(ctx context.Context, device ids.Object, isNew bool) (successor ids.Object, loss api.ConfigEffect, err error) {
	p, err := f.request().planUndo(new(f.undoArgs(device, isNew)))
	if err != nil || p.successor == nil {
		return device, loss, nil // the undo itself reports the error, or has no groups to take away
	}
	successor = p.successor.ID.Object()
	groups := p.successor.Record.Replacement().Previous.Groups
	loss, err = f.lossByLeaving(ctx, successor, groups, " when the new device leaves the groups that it has inherited")
	return successor, loss, err
}

// lossByLeaving returns the data of a device that is kept for a shorter time without some of its groups. The argument when
// ends the description of the loss.
func (f *Fleet) lossByLeaving(ctx context.Context, device ids.Object, groups []ids.Object, when string) (api.ConfigEffect, error) {
	var links []api.ConfigLink
	for _, group := range groups {
		links = append(links, api.ConfigLink{Group: group, Member: device, Removed: true})
	}
	loss, err := f.FirstLoss(ctx, links...)
	if loss.DataLoss != "" {
		loss.DataLoss += when
	}
	return loss, err
}

// NameOfGroup returns the name of one of the tenant's groups.
func (f *Fleet) NameOfGroup(id ids.Object) (name string, found bool, err error) {
	return f.request().groupName(id)
}

// TenantNameOf returns the name of the tenant that a managed object belongs to, or "" if the object does not exist.
func (f *Fleet) TenantNameOf(id ids.Object) (string, error) {
	tenant, found, err := f.everybodys().tenantOf(id)
	if err != nil || !found {
		return "", err
	}
	return access.Named(tenant), nil
}

// CountUndecoded counts the payloads of devices that wait for a decoder or for a model, and those that a decoder has failed on.
func (f *Fleet) CountUndecoded(devices []ids.Object) (n int, err error) {
	byShard := map[ids.Shard][]ids.Object{}
	for _, id := range devices {
		shard := f.env.Shards.OfObject(id)
		byShard[shard] = append(byShard[shard], id)
	}
	prefix := decoding.TenantPrefix(f.whose.tenant)
	for shard, own := range byShard {
		err = f.request().state.Scan(shard, wire.ClassDecoding, prefix, wire.PrefixEnd(prefix), false, func(_, record []byte) bool {
			device, _ := decoding.DeviceOf(record) // a malformed record belongs to no device
			if slices.Contains(own, device) {
				n++
			}
			return true
		})
		if err != nil {
			return 0, err
		}
	}
	return n, nil
}
