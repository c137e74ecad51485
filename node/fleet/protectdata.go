package fleet

import (
	"context"
	"slices"

	"dormouse/actors/access"
	"dormouse/actors/decoding"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/backend"
	"dormouse/node/internal/configcheck"
)

// RetentionReview returns the stored data that would expire through a plan. It takes the name of a tenant.
type RetentionReview func(ctx context.Context, tenant string, plan configcheck.Plan) ([]configcheck.Effect, error)

// ProtectData sets the review that keeps every change of a group's members from expiring data without a confirmation. Call it
// before the node starts serving requests.
func (f *Fleet) ProtectData(review RetentionReview) { f.reviewRetention = review }

// unconfirmedLoss returns the first loss of data that changes of groups would cause, unless the request has confirmed it.
func (f *Fleet) unconfirmedLoss(ctx context.Context, links ...configcheck.Link) (loss configcheck.Effect, err error) {
	if f.reviewRetention == nil || backend.IsConfirmed(ctx, configcheck.ExpireData) {
		return loss, nil
	}
	effects, err := f.reviewRetention(ctx, access.Named(f.whose.tenant), configcheck.Plan{Links: links})
	if len(effects) > 0 {
		loss = effects[0]
	}
	return loss, err
}

// protectData rejects the change of a membership that would let data expire. The routes for groups ask for a confirmation
// beforehand, so this concerns larger tasks, such as an import, in which nobody can be asked.
func (f *Fleet) protectData(ctx context.Context, r platform.Relation, l configcheck.Link) error {
	if r != platform.ChildAssets {
		return nil
	}
	loss, err := f.unconfirmedLoss(ctx, l)
	if err != nil || loss.DataLoss == "" {
		return err
	}
	return backend.Refuse(backend.ErrConflict, "The membership of %s in the group %s was not changed, because a retention rule depends on it, and %s. "+
		"To confirm that, change the membership by itself first, for example with the command `dormouse groups`.", l.Member, l.Group, loss.DataLoss)
}

// confirmRelease requires a confirmation if only the rule of a group keeps some of a device's history. A released device
// leaves its groups when another tenant takes its name, and nobody can be asked at that time.
func (f *Fleet) confirmRelease(ctx context.Context, device ids.Object) error {
	groups, err := f.request().graph().Related(device, platform.AssetParents)
	if err != nil || len(groups) == 0 {
		return err
	}
	var links []configcheck.Link
	for _, group := range groups {
		links = append(links, configcheck.Link{Group: group, Member: device, Removed: true})
	}
	loss, err := f.unconfirmedLoss(ctx, links...)
	if err != nil || loss.DataLoss == "" {
		return err
	}
	loss.DataLoss += " when another tenant takes the name, which removes the device from its groups"
	return configcheck.Confirm(ctx, loss)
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
