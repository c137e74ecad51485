package retention

import (
	"testing"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
	"dormouse/node/core/system"
	"dormouse/node/core/system/systemtest"
	"dormouse/node/service/telemetry"
)

func TestARuleFromAnotherNodeHoldsOnceItIsStored(t *testing.T) {
	door := owner.NewDoor(owner.Options{Env: &endpoint.Env{Level: func() format.Level { return format.Program().Newest }}})
	group := system.New(system.Options{Store: systemtest.New(), Door: door})
	door.Open(nil, group)
	here := New(group)
	there := New(group)
	now := time.Now().UTC()
	keptDays := func() int64 {
		kept := here.Kept("acme", now)
		return (now.UnixMilli() - kept.All(telemetry.Measurements)) / (24 * time.Hour).Milliseconds()
	}
	before := keptDays()

	ann := &access.Principal{Tenant: "acme", Home: "acme", User: "ann", Permissions: access.AllPermissions}
	longer := platform.RetentionRule{DataType: "MEASUREMENT", Type: "*", Fragment: "*", Source: "*", MaximumAge: 3000}
	_, err := there.PutRule(t.Context(), ann, longer, api.ExpireData)
	here.NoteWritten([]wire.ShardBatch{{Shard: ids.System}})
	if after := keptDays(); err != nil || before != Days || after != longer.MaximumAge {
		t.Errorf("measurements are kept for %d and then for %d days: %v", before, after, err)
	}
}
