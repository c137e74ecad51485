package streams

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"dormouse/actors/changelog"
	"dormouse/codec/ids"
	"dormouse/node/service/dataout/feed"
)

// topic combines the rules of all subscriptions that have the same name. The zero topic has no
// subscriptions. A topic must not be modified once it is in use.
type topic struct {
	rules        map[ids.Object][]rule // keyed by the subscription's source
	kinds        changelog.Kinds
	withChildren changelog.Kinds // the kinds that some rule also selects for descendants of its source
}

func (t *topic) add(r rule) {
	if t.rules == nil {
		t.rules = map[ids.Object][]rule{}
	}
	t.rules[r.source] = append(t.rules[r.source], r)
	for _, api := range r.apis {
		t.kinds |= api.Kind
		if api.WithChildren {
			t.withChildren |= api.Kind
		}
	}
}

// frameFor returns the WebSocket frame that notifies a subscriber of message m, or nil if none of the
// topic's subscriptions selects m. A change that several subscriptions select is sent once, with the
// union of their fragments.
func (t *topic) frameFor(m *feed.Message, above *Ancestry) (frame []byte, err error) {
	if lost := LostKinds(m); lost != 0 || m.Kind == 0 {
		if lost&t.kinds == 0 {
			return nil, nil
		}
		return fmt.Appendf(nil, "%s\n/%s/gaps/%d\nCREATE\n\n%s", m.ID, m.Tenant, m.Shard, m.Data), nil
	}
	sources := []ids.Object{m.Device}
	if t.withChildren&m.Kind != 0 {
		if sources, err = above.Of(m); err != nil {
			return nil, err
		}
	}
	for _, p := range m.Line {
		sources = append(slices.Clip(sources), p.ID)
	}
	var fragments []string
	whole := false
	for _, source := range append([]ids.Object{0}, sources...) {
		for _, r := range t.rules[source] {
			if r.wants(m) {
				fragments = append(fragments, r.fragments...)
				whole = whole || r.fragments == nil
			}
		}
	}
	data := m.Data
	if !whole {
		if fragments == nil {
			return nil, nil
		}
		data = keepFragments(data, fragments)
	}
	api := APIs[slices.IndexFunc(APIs, func(a API) bool { return a.Kind == m.Kind })]
	return fmt.Appendf(nil, "%s\n/%s/%s/%s\n%s\n\n%s", m.ID, m.Tenant, api.Name, m.Device, ActionName(m.Action), data), nil
}

// wants reports whether the subscription's rule selects the change m. The caller must already have checked
// that m concerns the subscription's source object or one of that object's descendants.
func (r *rule) wants(m *feed.Message) bool {
	own := r.source == 0 || m.IsAbout(r.source)
	if !slices.ContainsFunc(r.apis, func(a API) bool { return a.Kind == m.Kind && (own || a.WithChildren) }) {
		return false
	}
	if m.Kind == changelog.Devices && (r.source == 0) != (m.Action == changelog.Created) {
		return false // tenant subscriptions get only creations, and object subscriptions all other changes
	}
	if r.types == nil {
		return true
	}
	var typ string
	return json.Unmarshal(Member(m, "type"), &typ) == nil && slices.Contains(r.types, typ)
}

// standardMembers lists the JSON fields that are not fragments. They are always sent, regardless of
// fragmentsToCopy.
var standardMembers = strings.Fields(`id self source time type text name owner creationTime lastUpdated firstOccurrenceTime
	severity status count deviceId deviceName failureReason`)

func keepFragments(data []byte, fragments []string) []byte {
	var members map[string]json.RawMessage
	_ = json.Unmarshal(data, &members) // data is always a JSON object
	maps.DeleteFunc(members, func(name string, _ json.RawMessage) bool {
		return !slices.Contains(standardMembers, name) && !slices.Contains(fragments, name)
	})
	kept, _ := json.Marshal(members)
	return kept
}
