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
	"dormouse/internal/testkit/suite"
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
func selectedDevices(t *testing.T, tree Tree, filter string) string {
	s, all := parse(t, filter), slices.Sorted(maps.Keys(tree))
	groups, err := tree.Resolve(s)
	if err != nil {
		t.Fatal(err)
	}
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

// Groups are created, moved, deleted and renamed at random. A rename may be interrupted, and its steps repeated.
func TestNoRenameChangesWhatAFilterSelects(t *testing.T) {
	suite.Integration(t)
	r, accepted, refused := seedtest.Rand(t), 0, 0
	for range 30 {
		tree, filters := Tree{1: below("North"), 2: below("Harbour", 1)}, []string{"group:Harbour", "-group:North/Harbour"}
		for next := ids.Object(3); next < 50; next++ {
			id, other, name := randomGroup(r, tree), randomGroup(r, tree), pick(r, confusableNames)
			switch action := r.IntN(10); {
			case action < 2:
				tree[next] = below(name, []ids.Object{id, other}[:r.IntN(3)]...)
			case action == 2 && other < id: // a parent is older than its subgroups, so there is no cycle
				tree[id] = below(tree[id].Name, other)
			case action == 3 && len(tree) > 2:
				delete(tree, id)
			case action == 4:
				filters[r.IntN(len(filters))] = randomFilter(r, tree)
			default:
				rename := NewRename(tree, id, tree[id].Name, name)
				if slices.ContainsFunc(filters, func(f string) bool { return rename.Check(search.StoredFilter{Text: f}) != nil }) {
					refused++
					continue
				}
				after := tree.With(id, below(name, tree[id].Parents...))
				for i, original := range filters {
					want := selectedDevices(t, tree, original)
					expect := func(groups Tree, filter string) string {
						if got := selectedDevices(t, groups, filter); got != want {
							t.Fatalf("renaming %d to %q in %v: %s selected %s, but %s selects %s", id, name, tree, original, want, filter, got)
						}
						return filter
					}
					prepared := expect(after, expect(tree, rename.Prepare(original)))
					expect(after, expect(tree, rename.Prepare(prepared)))
					finished := expect(after, rename.Finish(prepared))
					filters[i] = pick(r, []string{prepared, finished, expect(after, rename.Finish(finished))})
				}
				tree, accepted = after, accepted+1
			}
		}
	}
	if accepted < 2*refused {
		t.Errorf("only %d renames were accepted, and %d were refused", accepted, refused)
	}
}
