package devicetypes_test

import (
	"fmt"
	"testing"

	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/node/api/access"
	"dormouse/node/service/devicetypes/devicetypestest"
	"dormouse/node/service/groups"
	"dormouse/node/service/selections"
	"dormouse/node/service/selections/selectionstest"
)

func TestDecoderKeepsItsGroupAndFollowsItsSubgroups(t *testing.T) {
	tree := groups.Tree{7: {Name: "North"}}
	registry := selectionstest.WithGroups(tree)
	s := devicetypestest.In(registry)
	s.Decode(func(string) ([]string, error) { return []string{"d"}, nil })
	acme := client{t, s, &access.Principal{Tenant: "acme", Home: "acme", User: "ann", Permissions: access.ProtocolWrite}}
	acme.put(devicetypestest.Pump)
	acme.mapped(lwm2m.V1_0, `{"customActions":[{"decoder":"d","filter":"group:North"}]}`)
	expect := func(want string) {
		t.Helper()
		err := registry.Renew(t.Context(), "acme", selections.AnyUse)
		m := s.Set("acme").Resource(lwm2m.NewPath(40000, 0, 1), lwm2m.V1_0).Mapping
		shown := m.WithShownFilters(s.FilterShower(t.Context(), "acme"))
		if got := fmt.Sprint(shown.Actions[0].Filter, " ", m.Groups); got != want || err != nil {
			t.Errorf("got %s, %v; want %s", got, err, want)
		}
	}
	expect("group:North map[North:[7]]")
	tree[8] = groups.Group{Name: "Harbour", Parents: []ids.Object{7}}
	expect("group:North map[North:[7 8]]")
	tree[7] = groups.Group{Name: "Nord"}
	tree[9] = groups.Group{Name: "North"}
	expect("group:Nord map[North:[7 8]]")
}
