package repair

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"slices"
	"testing"
	"time"

	"dormouse/cluster/shards"
	"dormouse/codec/ids"
	"dormouse/node/ops/health"
)

func TestDecide(t *testing.T) {
	damage := func(id ids.Node, d health.Damage) func(*RebuildFacts) {
		return func(f *RebuildFacts) {
			f.LastPermitted = id
			f.Health.Reports[id] = health.Report{Node: id, Sequence: 1, Condition: health.Condition{Damage: []health.Damage{d}}}
		}
	}
	dispute := func(f *RebuildFacts) {
		f.Health.Reports[1] = health.Report{Node: 1, Sequence: 1, Condition: health.Condition{Disputed: []ids.Shard{0}}}
	}
	const permitted, waits, refused = "permitted", "waits", "refused"
	for name, c := range map[string]struct {
		change func(*RebuildFacts)
		want   string
	}{
		"the others are intact":        {func(*RebuildFacts) {}, permitted},
		"it asks again":                {func(f *RebuildFacts) { f.LastPermitted = 3 }, permitted},
		"an earlier rebuild has ended": {func(f *RebuildFacts) { f.LastPermitted = 9 }, permitted},
		"a follower has a bad table":   {damage(2, health.Damage{Shards: []ids.Shard{0}}), permitted},
		"the leader has a bad table":   {damage(1, health.Damage{Shards: []ids.Shard{0}}), waits},
		"another may rebuild":          {damage(2, health.Damage{AffectsNode: true}), waits},
		"another is down":              {func(f *RebuildFacts) { delete(f.Health.Reports, 2) }, waits},
		"another lags":                 {func(f *RebuildFacts) { f.Groups[0].Behind = []ids.Node{2} }, waits},
		"a shard has no leader":        {func(f *RebuildFacts) { f.Groups = append(f.Groups, shards.Status{Shard: 1}) }, waits},
		"no two replicas agree":        {dispute, waits},
		"healing is off":               {func(f *RebuildFacts) { f.IsHealingOn = false }, refused},
		"it was removed":               {func(f *RebuildFacts) { f.IsLeaving = true }, refused},
	} {
		f := RebuildFacts{
			Node: 3, IsHealingOn: true, Groups: []shards.Status{{Leader: 1, Leads: true, Voters: []ids.Node{1, 2, 3}}},
			Health: health.NewModel(3, health.Report{Node: 1, Sequence: 1}, health.Report{Node: 2, Sequence: 1}),
		}
		c.change(&f)
		if d := DecideRebuild(f); d.IsPermitted != (c.want == permitted) || d.IsFinal != (c.want == refused) {
			t.Errorf("%s: %+v", name, d)
		}
	}
}

// Each step is repeated, as after a crash.
func TestPhasesKeepKeysAndDamagedFiles(t *testing.T) {
	d, now := RebuildDir(t.TempDir()), time.Now()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	expect := func(want ...string) {
		t.Helper()
		for range 2 {
			_, err := d.Prepare()
			check(err)
			top, _ := fs.Glob(os.DirFS(string(d)), "*.*")
			below, _ := fs.Glob(os.DirFS(string(d)), "*/*")
			if have := append(top, below...); !slices.Equal(have, want) {
				t.Fatalf("in the phase %q, the files are %v", d.Member().Phase, have)
			}
		}
	}
	create := func(name string) { check(os.WriteFile(d.path(name), nil, 0o600)) }
	member := RebuildMember{Node: 7, Peers: []string{"a:1"}}
	check(d.Save(member))
	content, _ := os.ReadFile(d.path(memberFile))
	if string(content[8:]) != "\n"+`{"node":"7","peers":["a:1"]}`+"\n" {
		t.Errorf("the file has %q", content)
	}
	create("seal.key")
	create("000005.sst")
	expect("000005.sst", "seal.key")
	check(d.Enter(RebuildMoving))
	expect("seal.key", "damaged-store/000005.sst")
	create("000002.log")
	expect("seal.key", "damaged-store/000005.sst")
	create("000002.log")
	check(d.Enter(RebuildCopying))
	expect("000002.log", "seal.key", "damaged-store/000005.sst")
	check(errors.Join(d.Finish(now), d.Save(member)))
	expect("000002.log", "seal.key")
	if d.Obstacle(now.Add(time.Hour)) == "" || d.Obstacle(now.Add(probation)) != "" {
		t.Error("a second rebuild must be possible after a day, but no sooner")
	}
	check(os.WriteFile(d.path(memberFile), bytes.Replace(content, []byte("a:1"), []byte("a:3"), 1), 0o600))
	if m := d.Member(); m.Node != 0 {
		t.Errorf("a damaged file is read as %v", m)
	}
}
