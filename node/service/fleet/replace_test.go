package fleet

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"dormouse/actors/desired"
	"dormouse/actors/replacement"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/core/nodetest"
	"dormouse/node/core/scope"
)

// swap has the installed meter a, the meter b in stock, and the bare meter c.
type swap struct {
	*node
	t            *testing.T
	a, b, c      ids.Object
	north, stock ids.Object
	commitsLeft  int // before the node is killed; negative for no limit
}

// These are the results of swap.describe before and after b replaces a.
const (
	installedA = `Quay 1 {"address":"Quay 1","floor":"2"} {"lat":53.5,"lng":9.9} [Meters North] field suspended=false`
	replacedA  = `Quay 1 {"address":"Quay 1","floor":"2"} {"lat":53.5,"lng":9.9} [Meters North]  suspended=true`
	stockedB   = `b {"address":"Depot","batch":"7"}  [Meters Stock] storage suspended=false`
	installedB = `Quay 1 {"address":"Quay 1","batch":"7","floor":"2"} {"lat":53.5,"lng":9.9} [Meters North Stock] field suspended=false`
)

func inSwap(t *testing.T, play func(t *testing.T, s *swap)) {
	inTime(t, func(t *testing.T, n *node) {
		s := &swap{node: n, t: t, commitsLeft: -1}
		n.gate = nodetest.New(n, func(shard ids.Shard, b *wire.Batch) error {
			if s.commitsLeft == 0 {
				return errBroken
			}
			s.commitsLeft--
			return n.commit(shard, b)
		})
		n.gate.Env = n.env
		s.a, s.b, s.c = n.device("a", nil).Object(), n.device("b", nil).Object(), n.device("c", nil).Object()
		s.north, s.stock = s.group("North", s.a), s.group("Stock", s.b)
		s.group("Meters", s.a, s.b)
		s.edit(s.a, `{"name":"Quay 1","dormouse_Attributes":{"address":"Quay 1","floor":"2"},"c8y_Position":{"lat":53.5,"lng":9.9}}`)
		s.edit(s.b, `{"dormouse_Attributes":{"address":"Depot","batch":"7"}}`)
		s.keep(s.a, "field")
		s.keep(s.b, "storage")
		play(t, s)
	})
}

func (s *swap) group(name string, members ...ids.Object) ids.Object {
	id := thing(s.t, s.Fleet, name)
	for _, member := range members {
		noFault(s.t, s.AddChild(s.t.Context(), id, platform.ChildAssets, member))
	}
	return id
}

func (s *swap) edit(id ids.Object, body string) {
	c, err := platform.ParseObjectChange([]byte(body))
	noFault(s.t, err)
	_, err = s.UpdateObject(s.t.Context(), id, c)
	noFault(s.t, err)
}

func (s *swap) keep(id ids.Object, profile string) {
	r := desired.Revision{Profile: profile, Number: 1}
	noFault(s.t, json.Unmarshal([]byte(`[{"path":"/3/0/14","type":"String","value":"Z"}]`), &r.Values))
	noFault(s.t, s.KeepProfile(s.t.Context(), id, r, false))
}

func (s *swap) want(id ids.Object, want string) {
	s.t.Helper()
	if got := s.describe(id); got != want {
		s.t.Errorf("got  %s\nwant %s", got, want)
	}
}

func (s *swap) describe(id ids.Object) string {
	m, err := s.Object(s.t.Context(), id)
	noFault(s.t, err)
	var groups []string
	for _, parent := range m.References[platform.AssetParents] {
		g, _ := s.Object(s.t.Context(), parent.ID)
		groups = append(groups, g.Name)
	}
	slices.Sort(groups)
	kept, _ := s.DesiredState(s.t.Context(), id)
	r, _ := s.requireDevice(id)
	return fmt.Sprintf("%s %s %s %v %s suspended=%t", m.Name, []byte(m.Fragments.Get("dormouse_Attributes")),
		[]byte(m.Fragments.Get("c8y_Position")), groups, kept.Profile, r.Contact.Suspended)
}

func (s *swap) replace(old, successor ids.Object) error {
	return s.replaceAt(old, successor, time.Time{})
}

func (s *swap) replaceAt(old, successor ids.Object, at time.Time) error {
	_, err := s.Replace(s.t.Context(), old, successor, at)
	return err
}

func (s *swap) undo(old ids.Object) error { return s.UndoReplacement(s.t.Context(), old, false) }

func (s *swap) links(id ids.Object) replacement.View {
	shown, err := s.Replacement(s.t.Context(), id)
	noFault(s.t, err)
	return shown
}

func (s *swap) wantError(want, got error) {
	s.t.Helper()
	if !errors.Is(got, want) {
		s.t.Errorf("got %v, want %v", got, want)
	}
}

// Both a replacement and an undo are killed after each number of commits, and are later either repeated or reversed.
func TestReplacementSurvivesAKillAtEachStep(t *testing.T) {
	for _, c := range []struct{ killsUndo, endsUndone bool }{{false, false}, {false, true}, {true, false}, {true, true}} {
		for commits, killed := 0, true; killed && !t.Failed(); commits++ {
			inSwap(t, func(t *testing.T, s *swap) {
				run := map[bool]func() error{false: func() error { return s.replace(s.a, s.b) }, true: func() error { return s.undo(s.a) }}
				if c.killsUndo {
					noFault(t, s.replace(s.a, s.b))
				}
				s.commitsLeft = commits
				if err := run[c.killsUndo](); !errors.Is(err, errBroken) {
					noFault(t, err)
					killed = false
				}
				s.commitsLeft = -1
				s.gate.Restart()
				pass(time.Minute)

				wantAt := begin
				if by := s.links(s.a).ReplacedBy; by == nil { // any state in between must be visible
					s.want(s.b, stockedB)
					wantAt = time.Now()
				} else if by.State == replacement.Completed {
					s.want(s.b, installedB)
				}
				noFault(t, run[c.endsUndone]())
				by, of := s.links(s.a).ReplacedBy, s.links(s.b).Replaces
				isRight, wantA, wantB := by == nil && of == nil, installedA, stockedB
				if !c.endsUndone {
					isRight = by.Endpoint == "b" && of.Endpoint == "a" && of.At.Equal(wantAt) && by.State == replacement.Completed
					wantA, wantB = replacedA, installedB
				}
				s.want(s.a, wantA)
				if s.want(s.b, wantB); !isRight || t.Failed() {
					t.Errorf("%+v after %d commits: the links are %v and %v", c, commits, by, of)
				}
			})
		}
	}
}

func TestReplacedDeviceTakesNoWork(t *testing.T) {
	inSwap(t, func(t *testing.T, s *swap) {
		read := platform.NewOperation{Device: s.a, Text: "read /3"}
		op, err := s.CreateOperation(t.Context(), read, api.IdempotencyKey{})
		noFault(t, err)
		noFault(t, joinCampaign(t, s.Fleet, s.node, s.a, 1, "read /4", nil))
		noFault(t, s.replace(s.a, s.b))
		s.edit(s.a, `{"c8y_LwM2MRegistration":null}`)
		if r, _ := s.requireDevice(s.a); r.Contact.Active > 0 || r.Contact.Campaigns {
			t.Errorf("work is left: %+v", r.Contact)
		}
		_, err = s.CreateOperation(t.Context(), read, api.IdempotencyKey{})
		s.wantError(replacement.ErrReplaced, err)
		s.wantError(replacement.ErrReplaced, joinCampaign(t, s.Fleet, s.node, s.a, 2, "read /4", nil))
		s.wantError(api.ErrConflict, s.KeepProfile(t.Context(), s.a, desired.Revision{}, true))
		s.wantError(api.ErrConflict, s.Suspend(t.Context(), s.a, false))
		noFault(t, s.undo(s.a))
		if op, _ = s.Operation(t.Context(), op.ID); op.Failure != "cancelled: the device was replaced" {
			t.Errorf("the operation is %+v", op)
		}
	})
}

func TestRejectedReplacementsChangeNothing(t *testing.T) {
	inSwap(t, func(t *testing.T, s *swap) {
		var many []string
		for i := range 15 {
			many = append(many, fmt.Sprintf(`"a%d":"x"`, i))
		}
		s.edit(s.c, `{"dormouse_Attributes":{`+strings.Join(many, ",")+`}}`)
		s.wantError(api.ErrUnprocessable, s.replace(s.a, s.c))
		s.wantError(api.ErrUnprocessable, s.replace(s.a, s.a))
		s.wantError(api.ErrUnprocessable, s.replaceAt(s.a, s.b, begin.Add(time.Hour)))
		s.wantError(api.ErrNotFound, s.replace(s.a, s.north))
		noFault(t, s.move(s.c, "other"))
		s.wantError(api.ErrNotFound, s.replace(s.a, s.c))
		s.want(s.a, installedA)
		s.want(s.b, stockedB)
	})
}

func TestChainOfReplacements(t *testing.T) {
	inSwap(t, func(t *testing.T, s *swap) {
		noFault(t, s.replaceAt(s.a, s.b, begin.Add(-time.Hour)))
		s.wantError(api.ErrConflict, s.replaceAt(s.a, s.b, begin))
		s.wantError(api.ErrConflict, s.replace(s.a, s.c))
		s.wantError(api.ErrConflict, s.replace(s.c, s.b))
		s.wantError(api.ErrConflict, s.replace(s.b, s.a))
		s.wantError(api.ErrUnprocessable, s.replaceAt(s.b, s.c, begin.Add(-2*time.Hour)))
		noFault(t, s.replace(s.b, s.c))
		noFault(t, s.replace(s.a, s.b))
		s.want(s.c, installedB)
		s.wantError(api.ErrConflict, s.replace(s.c, s.a))
		s.wantError(api.ErrConflict, s.undo(s.a))
		noFault(t, s.undo(s.b))
		noFault(t, s.undo(s.a))
		s.want(s.a, installedA)
		s.want(s.b, stockedB)
		s.want(s.c, "c   []  suspended=false")
	})
}

func TestOneOfTwoConflictingReplacementsWins(t *testing.T) {
	inSwap(t, func(t *testing.T, s *swap) {
		s.gate.Pause()()
		var first, second error
		var both sync.WaitGroup
		both.Go(func() { first = s.replace(s.a, s.b) })
		both.Go(func() { second = s.replace(s.b, s.a) })
		both.Wait()
		if (first == nil) == (second == nil) || (s.links(s.a).ReplacedBy == nil) == (s.links(s.b).ReplacedBy == nil) {
			t.Errorf("the results are %v and %v", first, second)
		}
	})
}

func TestUndoKeepsOtherChanges(t *testing.T) {
	inSwap(t, func(t *testing.T, s *swap) {
		noFault(t, s.Suspend(t.Context(), s.a, true))
		noFault(t, s.replace(s.a, s.b))
		pass(time.Second)
		s.edit(s.b, `{"name":"Quay 2","dormouse_Attributes":{"address":"Quay 1","floor":"3"}}`)
		s.keep(s.b, "later")
		noFault(t, s.replace(s.a, s.b)) // a repetition overwrites nothing
		noFault(t, s.undo(s.a))
		s.want(s.a, strings.Replace(installedA, "=false", "=true", 1))
		s.want(s.b, `Quay 2 {"address":"Depot","floor":"3"}  [Meters Stock] later suspended=false`)
	})
}

func TestReplacementHidesAForeignDevice(t *testing.T) {
	inSwap(t, func(t *testing.T, s *swap) {
		noFault(t, s.replace(s.a, s.b))
		limited, err := scope.Narrow(scope.New([]ids.Object{s.stock}), s.Fleet)
		noFault(t, err)
		_, err = limited.Replacement(t.Context(), s.a)
		s.wantError(api.ErrNotFound, err)
		outsideScope, err := limited.Replacement(t.Context(), s.b)
		noFault(t, err)
		noFault(t, s.move(s.a, "other"))
		for _, shown := range []replacement.View{outsideScope, s.links(s.b)} {
			if got := string(raw(shown)); got != `{"replaces":{"at":"2026-11-01T12:00:00Z","state":"completed"}}` {
				t.Error(got)
			}
		}
		if shown, err := s.In("other").Replacement(t.Context(), s.a); err != nil || shown.ReplacedBy != nil {
			t.Errorf("the other tenant sees %v, %v", shown.ReplacedBy, err)
		}
		pass(time.Second)
		if s.device("a", nil); s.links(s.b).Replaces.ID != "" {
			t.Error("the link leads to a later device with the same name")
		}
		noFault(t, s.UndoReplacement(t.Context(), s.b, true))
		s.want(s.b, stockedB)
	})
}

func TestStoredFormOfAReplacement(t *testing.T) {
	const stored = `{"previous":{"device":1,"created":2,"at":3,"given":{"attr.a":"x"},"before":{"attr.a":"y"},"groups":[4],` +
		`"profileSince":5,"profileBefore":"AQ=="},"next":{"device":6,"created":7,"at":8,"state":"undoing","wasSuspended":true,"profile":"Ag=="}}`
	if r, err := replacement.Parse([]byte(stored)); err != nil || string(r.Append(nil)) != stored {
		t.Errorf("got %s, %v", r.Append(nil), err)
	}
}

func TestRepeatedReplacementReportsAMissingGroup(t *testing.T) {
	inSwap(t, func(t *testing.T, s *swap) {
		wantWarnings := func(n int) {
			t.Helper()
			if shown, err := s.Replace(t.Context(), s.a, s.b, time.Time{}); err != nil || len(shown.Warnings) != n {
				t.Errorf("want %d warnings, got %q, %v", n, shown.Warnings, err)
			}
		}
		noFault(t, s.replace(s.a, s.b))
		wantWarnings(0)
		noFault(t, s.RemoveChild(t.Context(), s.north, platform.ChildAssets, s.b))
		wantWarnings(1)
	})
}

func TestOverwrittenNameAndPositionCauseWarnings(t *testing.T) {
	for details, want := range map[string]int{`{"name":"c"}`: 0, `{"name":"Quay 2","c8y_Position":{"lat":1,"lng":2}}`: 2} {
		inSwap(t, func(t *testing.T, s *swap) {
			s.edit(s.c, details)
			if shown, err := s.Replace(t.Context(), s.a, s.c, time.Time{}); err != nil || len(shown.Warnings) != want {
				t.Errorf("%s: want %d warnings, got %q, %v", details, want, shown.Warnings, err)
			}
		})
	}
}
