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

// unconfirmedLoss returns the first loss of data that changes of groups would cause, unless the request has confirmed it.
func (f *Fleet) unconfirmedLoss(ctx context.Context, links ...api.ConfigLink) (loss api.ConfigEffect, err error) {
	if api.IsConfirmed(ctx, api.ExpireData) {
		return loss, nil
	}
	return f.FirstLoss(ctx, links...)
}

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
	loss, err := f.unconfirmedLoss(ctx, links...)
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

// confirmRelease requires a confirmation if only the rule of a group keeps some of a device's history. A released device
// leaves its groups when another tenant takes its name, and nobody can be asked at that time.
func (f *Fleet) confirmRelease(ctx context.Context, device ids.Object) error {
	groups, err := f.request().graph().Related(device, platform.AssetParents)
	if err != nil || len(groups) == 0 {
		return err
	}
	return f.confirmLeaving(ctx, device, groups, " if another tenant takes the name, which removes the device from its groups")
}

// confirmUndo requires a confirmation if the new device of a replacement needs the groups that an undo takes away from it.
func (f *Fleet) confirmUndo(ctx context.Context, a *replaceArgs) error {
	p, err := f.request().planUndo(a)
	if err != nil || p.successor == nil {
		return nil // the undo itself reports the error, or has no groups to take away
	}
	groups := p.successor.Record.Replacement().Previous.Groups
	return f.confirmLeaving(ctx, p.successor.ID.Object(), groups, " when the new device leaves the groups that it has inherited")
}

// confirmLeaving requires a confirmation if a device's data is kept for a shorter time without some of its groups. The argument when
// ends the description of the loss.
func (f *Fleet) confirmLeaving(ctx context.Context, device ids.Object, groups []ids.Object, when string) error {
	var links []api.ConfigLink
	for _, group := range groups {
		links = append(links, api.ConfigLink{Group: group, Member: device, Removed: true})
	}
	loss, err := f.unconfirmedLoss(ctx, links...)
	if err != nil || loss.DataLoss == "" {
		return err
	}
	loss.DataLoss += when
	return api.ConfirmConfigEffects(ctx, loss)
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
