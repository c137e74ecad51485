package alarmrules

import (
	"context"

	"dormouse/codec/ids"
	"dormouse/node/core/owner"
	"dormouse/node/service/groups"
)

// shardScope says where a call finds the devices of one shard to which a rule applies.
type shardScope struct {
	owner.InShard
	// Candidates, if set, are sorted and include all of these devices. Otherwise the whole shard must be scanned.
	Candidates []ids.Object `json:"candidates,omitempty"`
}

func (s *shardScope) candidatesFrom(from ids.Endpoint) (devices []ids.Endpoint) {
	for _, id := range s.Candidates {
		if id.Endpoint() >= from {
			devices = append(devices, id.Endpoint())
		}
	}
	return devices
}

// candidates has the objects of each shard to which a rule may apply. It is nil if the rule may apply to any device.
type candidates map[ids.Shard][]ids.Object

// candidatesOf returns the members of the groups to which a rule is limited, unless they are too many.
func (s *Service) candidatesOf(ctx context.Context, record *ruleRecord) (candidates, error) {
	required, _ := groups.Required(&record.prepare().Scope, record.Groups)
	return s.Data.In(s.tenant).CandidatesOf(ctx, required)
}

// in returns the scope of a call to a shard. The result isNeeded is false if the rule applies to none of its devices.
func (c candidates) in(shard ids.Shard) (scope shardScope, isNeeded bool) {
	return shardScope{owner.In(shard), c[shard]}, c == nil || len(c[shard]) > 0
}
