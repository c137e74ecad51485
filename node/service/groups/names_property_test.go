package groups

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/codec/ids"
	"dormouse/internal/domain/search"
	"dormouse/internal/testkit/seedtest"
)

// confusableNames has few names, so that they often collide with each other, with paths and with patterns.
var confusableNames = []string{"North", "north", "Harbour", "Harp", "Depot", "Old Town", "Old\u00a0 Town", "North/Depot", "id:2", `A,"*`}

func pick[T any](r *rand.Rand, list []T) T { return list[r.IntN(len(list))] }

func randomGroup(r *rand.Rand, t Tree) ids.Object { return pick(r, slices.Sorted(maps.Keys(t))) }

func randomFilter(r *rand.Rand, t Tree) string {
	var s search.Search
	for range 1 + r.IntN(2) {
		w := search.Word{Key: search.Group, Not: r.IntN(3) == 0}
		for range 1 + r.IntN(2) {
			id := randomGroup(r, t)
			name, above := t[id].Name, ""
			for g := t[id]; len(g.Parents) > 0 && t.Has(g.Parents[0]); {
				g = t[g.Parents[0]]
				above = g.Name + "/" + above
			}
			w.Values = append(w.Values, pick(r, []search.Value{
				{Text: name}, {Text: strings.ToUpper(name)}, {Text: above + name}, {Text: "/" + above + name},
				{Text: name[:2], Open: true}, {Text: above, Open: true}, search.GroupByID(id), {Text: pick(r, confusableNames)},
			}))
		}
		s.Words = append(s.Words, w)
	}
	return s.String()
}

// selectedDevices evaluates a filter for one device in each group and one in each pair of groups.
func selectedDevices(tree Tree, selection search.Selection) string {
	s := selection.Search()
	all := slices.Sorted(maps.Keys(tree))
	groups := tree.Selected(&s)
	var selected [][]ids.Object
	for i, first := range all {
		for _, second := range all[i:] {
			if d := (search.Device{Groups: []ids.Object{first, second}}); s.Match(&d, groups, time.Time{}) {
				selected = append(selected, d.Groups)
			}
		}
	}
	return fmt.Sprint(selected)
}

// Groups are created, moved, deleted and renamed at random.
func TestNoRenameChangesWhatASelectionSelects(t *testing.T) {
	r := seedtest.Rand(t)
	accepted := 0
	refused := 0
	for range 10 {
		tree := Tree{1: below("North"), 2: below("Harbour", 1)}
		s := bound(t, tree, "group:Harbour", search.Watch)
		for next := ids.Object(3); next < 50; next++ {
			id := randomGroup(r, tree)
			other := randomGroup(r, tree)
			name := pick(r, confusableNames)
			switch action := r.IntN(10); {
			case action < 2:
				tree[next] = below(name, []ids.Object{id, other}[:r.IntN(3)]...)
			case action == 2 && other < id: // a parent is older than its subgroups, so there is no cycle
				tree[id] = below(tree[id].Name, other)
			case action == 3 && len(tree) > 2:
				delete(tree, id)
			case action == 4:
				s = tree.Renew(search.Selection{Text: randomFilter(r, tree)}, nil)
			default:
				rename := Change{Kind: Rename, Group: id, Name: name}
				after := tree.After(rename)
				kept := tree.Keep(s, after)
				if tree.CheckChange(rename, after, kept, "a test") != nil {
					refused++
					continue
				}
				want := selectedDevices(tree, s)
				shown := search.Selection{Text: after.Show(kept)}
				for _, got := range []string{selectedDevices(tree, kept), selectedDevices(after, kept), selectedDevices(after, shown)} {
					if got != want {
						t.Fatalf("renaming %d to %q in %v: %+v selected %s, but %+v, shown as %s, selects %s", id, name, tree, s, want, kept, shown.Text, got)
					}
				}
				tree = after
				s = kept
				accepted++
			}
		}
	}
	if accepted < 2*refused {
		t.Errorf("only %d renames were accepted, and %d were refused", accepted, refused)
	}
}
