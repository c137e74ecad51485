package fleet

import (
	"context"
	"slices"

	"dormouse/actors/access"
	"dormouse/actors/decoding"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/internal/configcheck"
)

// MembershipCheck returns an error if an object must not join or leave a group. It takes the name of a tenant.
type MembershipCheck func(ctx context.Context, tenant string, l configcheck.Link) error

// ProtectData sets the check that keeps every change of a group's members, also that of an import or a replacement, from
// expiring data without a confirmation. Call it before the node starts serving requests.
func (f *Fleet) ProtectData(check MembershipCheck) { f.checkMembership = check }

func (f *Fleet) protectData(ctx context.Context, r platform.Relation, l configcheck.Link) error {
	if f.checkMembership == nil || r != platform.ChildAssets {
		return nil
	}
	return f.checkMembership(ctx, access.Named(f.whose.tenant), l)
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
