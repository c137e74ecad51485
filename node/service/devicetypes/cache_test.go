package devicetypes_test

import (
	"log/slog"
	"testing"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
	"dormouse/node/core/system"
	"dormouse/node/core/system/systemtest"
	"dormouse/node/service/devicetypes"
	"dormouse/node/service/devicetypes/devicetypestest"
	"dormouse/node/service/selections/selectionstest"
)

func TestAChangeThroughAnotherNodeHoldsOnceItIsStored(t *testing.T) {
	door := owner.NewDoor(owner.Options{Env: &endpoint.Env{}})
	group := system.New(system.Options{Store: systemtest.New(), Door: door})
	door.Open(nil, group)
	ann := &access.Principal{Tenant: "acme", Home: "acme", User: "ann", Permissions: access.ProtocolWrite}
	here := client{t, devicetypes.New(group, selectionstest.WithGroups(nil), slog.New(slog.DiscardHandler)), ann}
	there := client{t, devicetypes.New(group, selectionstest.WithGroups(nil), slog.New(slog.DiscardHandler)), ann}

	there.put(devicetypestest.Pump)
	for _, name := range []string{"first", "second"} {
		there.mapped(lwm2m.V1_0, named(name))
		here.s.NoteWritten([]wire.ShardBatch{{Shard: 3}, {Shard: ids.System}})
		if got := here.event(); got != name {
			t.Errorf("the event is %q, want %q", got, name)
		}
	}
}
