package fleet

import (
	"errors"
	"strings"
	"testing"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
)

func TestOperationsOfAgentIncludeItsChildDevices(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		id := map[string]ids.Object{}
		for _, d := range []struct {
			name, parent string
			relation     platform.Relation
			isAgent      bool
		}{
			{name: "agent", isAgent: true},
			{name: "child", parent: "agent", relation: platform.ChildDevices},
			{name: "asset", parent: "agent", relation: platform.ChildAssets},
			{name: "grandchild", parent: "child", relation: platform.ChildDevices},
			{name: "subagent", parent: "agent", relation: platform.ChildDevices, isAgent: true},
			{name: "subchild", parent: "subagent", relation: platform.ChildDevices},
		} {
			body := `{"c8y_IsDevice":{}}`
			if d.isAgent {
				body = `{"com_cumulocity_model_Agent":{}}`
			}
			m, err := n.CreateObject(t.Context(), change(t, body), api.IdempotencyKey{})
			if id[d.name] = m.ID; err == nil && d.parent != "" {
				err = n.AddChild(t.Context(), id[d.parent], d.relation, m.ID)
			}
			if pass(time.Second); err == nil {
				_, err = n.CreateOperation(t.Context(), platform.NewOperation{Device: m.ID, Text: d.name}, api.IdempotencyKey{})
			}
			if err != nil {
				t.Fatal(d.name, err)
			}
		}
		filter := func(agent, device string) api.OperationFilter {
			return api.OperationFilter{Agent: id[agent], HasAgent: true, Device: id[device], HasDevice: true, Status: platform.Pending}
		}
		expect := func(f api.OperationFilter, want string) {
			t.Helper()
			var texts []string
			for page := (api.Page{Size: 2}); ; {
				list, err := n.Operations(t.Context(), f, page)
				if err != nil {
					t.Fatal(err)
				}
				for _, op := range list.Items {
					texts = append(texts, op.Text)
				}
				if page.Cursor = list.Cursor; page.Cursor == "" {
					break
				}
			}
			if got := strings.Join(texts, " "); got != want {
				t.Errorf("%+v lists %q, want %q", f, got, want)
			}
		}
		expect(filter("agent", "agent"), "agent child grandchild")
		expect(filter("subagent", "subagent"), "subagent subchild")
		expect(filter("agent", "grandchild"), "grandchild")
		expect(filter("unknown", "unknown"), "")
		if _, err := n.Operations(t.Context(), filter("agent", "subchild"), api.Page{Size: 2}); !errors.Is(err, api.ErrBadRequest) {
			t.Errorf("the device of another agent: %v", err)
		}
		if err := n.DeleteOperations(t.Context(), filter("agent", "agent")); err != nil {
			t.Fatal(err)
		}
		expect(api.OperationFilter{}, "asset subagent subchild")
	})
}
