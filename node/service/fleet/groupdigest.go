package fleet

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/core/listing"
	"dormouse/node/service/groups"
)

// digestMembers returns a hash of the given groups and of all their direct members. It reads the groups' side of each
// relation, and none of the members themselves.
func (v view) digestMembers(ctx context.Context, groups []ids.Object) (string, error) {
	hashes, err := listing.Map(ctx, v.state, groups, func(group ids.Object) ([]byte, error) {
		return v.hashMembersOf(ctx, group)
	})
	if err != nil {
		return "", err
	}
	sum := sha256.Sum256(slices.Concat(hashes...))
	return fmt.Sprintf("%x", sum[:16]), nil
}

// hashMembersOf hashes the ID of a group and the records of its child assets. An interrupted request can leave a record
// for an object that is not a member. The hash includes the stamps, so it still changes when that object joins.
func (v view) hashMembersOf(ctx context.Context, group ids.Object) ([]byte, error) {
	sum := sha256.New()
	prefix := groups.Prefix(group, platform.ChildAssets)
	sum.Write(prefix)
	shard := v.env.Shards.OfObject(group)
	err := v.state.Scan(shard, wire.ClassRelation, prefix, wire.PrefixEnd(prefix), false, func(key, stamp []byte) bool {
		sum.Write(key)
		sum.Write(stamp)
		return ctx.Err() == nil
	})
	if err != nil {
		return nil, fmt.Errorf("cannot read the members of group %s: %w", group, err)
	}
	return sum.Sum(nil), ctx.Err()
}
