package fleet

import (
	"context"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/filter"
	"dormouse/node/api"
)

// A query matches every property exactly as the API shows it, also when it is checked against the
// raw records. That holds for devices that never connected, were changed, or reported little.
func TestWhatIsShownIsSearched(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		random := rand.New(rand.NewPCG(5, 7))
		devices := []ids.Endpoint{n.device("plain", nil), n.device("never", func(r *endpoint.Registration, c *endpoint.Contact) {
			r.Registered, c.Registered, c.LastContact, c.LastUpdate = false, false, time.Time{}, time.Time{}
		})}
		texts := []string{`""`, `null`, `"x"`, `5`, `{}`, `"2026-01-31"`}
		for i := range 40 {
			devices = append(devices, n.device(fmt.Sprint("d", i), func(r *endpoint.Registration, _ *endpoint.Contact) {
				pick := func() string { return texts[random.IntN(len(texts))] }
				r.Settings.Fragments = fmt.Sprintf(`{"name":%s,"type":%s,"owner":%s,"x":%s}`, pick(), pick(), pick(), pick())
			}))
		}
		for _, e := range devices {
			turn := &turn{view: n.request(), now: time.Now(), q: Select{Shard: n.env.Shards.Of(e)}}
			searched, found, err := turn.candidate(e.Object())
			shown, err2 := n.Object(context.Background(), e.Object())
			if !found || err != nil || err2 != nil {
				t.Fatal(found, err, err2)
			}
			names := []string{"id", "type", "name", "owner", "creationTime", "lastUpdated", "x", "y"}
			for _, f := range shown.Fragments {
				names = append(names, f.Name)
			}
			for _, name := range names {
				if got, want := searched.Value(name), (filter.Managed{ManagedObject: &shown}).Value(name); got.Kind() != want.Kind() || got.Compare(want) != 0 {
					t.Errorf("%s of %s is searched as %v, and shown as %v", name, shown.Name, got, want)
				}
			}
		}
	})
}

func TestLastUpdated(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		ctx := context.Background()
		never := n.device("never", func(r *endpoint.Registration, c *endpoint.Contact) {
			r.Registered, c.Registered, c.LastContact, c.LastUpdate = false, false, time.Time{}, time.Time{}
		})
		count := func(query string) int64 {
			list, err := n.Objects(ctx, selected(t, "query="+query), api.Page{Size: 1, Total: true})
			if err != nil {
				t.Fatal(err)
			}
			return list.Total
		}
		if n := count("lastUpdated+lt+'2026-11-02'"); n != 1 {
			t.Errorf("%d devices before tomorrow, and one shows that", n)
		}
		pass(time.Hour)
		if _, err := n.UpdateObject(ctx, never.Object(), platform.ObjectChange{Fragments: platform.Fragments{{Name: "note", Raw: []byte(`"x"`)}}}); err != nil {
			t.Fatal(err)
		}
		m, err := n.Object(ctx, never.Object())
		if err != nil || !m.Updated.Equal(begin.Add(time.Hour)) || count("lastUpdated+ge+'2026-11-01T13:00:00'") != 1 {
			t.Errorf("changed at %v, %v", m.Updated, err)
		}
		pass(time.Hour)
		if m, err = n.UpdateObject(ctx, never.Object(), platform.ObjectChange{Fragments: platform.Fragments{{Name: "note", Raw: []byte(`"x"`)}}}); err != nil || !m.Updated.Equal(begin.Add(time.Hour)) {
			t.Errorf("what it has changes nothing: %v, %v", m.Updated, err)
		}
	})
}
