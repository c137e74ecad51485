package format

import (
	"errors"
	"fmt"
	"testing"
)

func TestRange(t *testing.T) {
	r := Range{2, 3}
	for l, want := range map[Level]bool{0: false, 1: false, 2: true, 3: true, 4: false} {
		if r.Has(l) != want {
			t.Errorf("%v has %d: %v", r, l, !want)
		}
	}
	for r, want := range map[Range]bool{{}: false, {0, 1}: false, {2, 1}: false, {1, 1}: true, {1, 2}: true} {
		if r.Valid() != want {
			t.Errorf("%v is valid: %v", r, !want)
		}
	}
	if got := (Range{1, 1}).String() + ", " + (Range{1, 2}).String(); got != "level 1, levels 1 to 2" {
		t.Error(got)
	}
}

// A program that nobody linked for a test knows nothing of the synthetic level.
func TestProgram(t *testing.T) {
	if synthetic == "" && Program() != (Range{OldestOpened, Ninth}) {
		t.Errorf("this program reads %v", Program())
	}
}

func TestRequire(t *testing.T) {
	if err := errors.Join(Require(Eighth, Eighth, "x"), Require(Synthetic, Eighth, "x")); err != nil {
		t.Error(err)
	}
	err := fmt.Errorf("fleet: %w", Require(LowestInForce, Ninth, "keep two names"))
	refusal, ok := errors.AsType[*UpgradeError](err)
	if !ok || refusal.Error() != `The cluster cannot keep two names until its upgrade is finalized. When every node runs the new release, run "dormouse members finalize".` {
		t.Error(err)
	}
}
