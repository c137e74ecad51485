package devicetypes_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/search"
	"dormouse/node/api/access"
	"dormouse/node/service/devicetypes/devicetypestest"
)

func TestGroupsInFiltersOfDecoders(t *testing.T) {
	const filtered = `{"customActions":[{"decoder":"d","filter":"group:North"}]}`
	existing := search.Groups{"North": {7}}
	s := devicetypestest.New()
	s.Decode(func(string) ([]string, error) { return []string{"d"}, nil })
	s.ResolveGroupsWith(func(_ context.Context, _ string, parsed search.Search) (search.Groups, error) {
		found := search.Groups{}
		for _, v := range parsed.GroupValues() {
			found[v.Name()] = existing[v.Name()]
		}
		return found, nil
	})
	acme := client{t, s, &access.Principal{Tenant: "acme", Home: "acme", User: "ann", Permissions: access.ProtocolWrite}}
	acme.put(devicetypestest.Pump)
	acme.mapped(lwm2m.V1_0, filtered)
	expect := func(err error, want string) {
		t.Helper()
		m := s.Set("acme").Resource(lwm2m.NewPath(40000, 0, 1), lwm2m.V1_0).Mapping
		if got := fmt.Sprint(m.Actions[0].Filter, " ", m.Groups); got != want || err != nil {
			t.Errorf("got %s, %v; want %s", got, err, want)
		}
	}
	expect(nil, "group:North map[North:[7]]")
	existing = search.Groups{"North": {7, 8}}
	expect(s.FollowGroups(t.Context(), "acme"), "group:North map[North:[7 8]]")
	existing = search.Groups{"Nord": {7, 8, 9}}
	expect(s.FollowGroups(t.Context(), "acme"), "group:North map[North:[7 8]]")
	expect(s.RewriteFilters(t.Context(), "acme", strings.NewReplacer("North", "Nord").Replace), "group:Nord map[Nord:[7 8 9]]")
}
