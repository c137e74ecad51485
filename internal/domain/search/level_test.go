package search

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"dormouse/codec/format"
)

// sampleTerms returns the terms of testdata/terms.txt with the levels that have introduced them.
func sampleTerms(t *testing.T) map[string]format.Level {
	file, err := os.ReadFile("testdata/terms.txt")
	if err != nil {
		t.Fatal(err)
	}
	samples := map[string]format.Level{}
	for line := range strings.Lines(string(file)) {
		if line[0] != '#' {
			samples[strings.TrimSpace(line[1:])] = format.Level(line[0] - '0')
		}
	}
	return samples
}

func TestRequiredLevel(t *testing.T) {
	for term, want := range sampleTerms(t) {
		if want <= format.LowestInForce {
			want = 0
		}
		s, err := Parse(term)
		if got := RequiredLevel("pump " + term + " batery:3"); err != nil || len(s.Unknown) > 0 || got != want {
			t.Errorf("%s requires level %d, want %d; %v, %v", term, got, want, s.Unknown, err)
		}
		err = CheckLevel(term, format.Program().Newest)
		if err != nil {
			t.Errorf("%s at the newest level: %v", term, err)
		}
		err = CheckLevel("pump "+term, format.LowestInForce)
		isRejected := errors.Is(err, format.ErrUpgrade) && strings.Contains(err.Error(), term)
		if want == 0 && err != nil || want != 0 && !isRejected {
			t.Errorf("%s before the upgrade is finalized: %v", term, err)
		}
		if again, _ := Parse(s.String()); RequiredLevel(s.String()) > want || again.String() != s.String() {
			t.Errorf("%s is sent as %s, which requires level %d and means %s", term, s.String(), RequiredLevel(s.String()), again.String())
		}
	}
}

func TestANewKeyWaitsForTheUpgrade(t *testing.T) {
	keyLevels[Endpoint] = format.Synthetic
	defer delete(keyLevels, Endpoint)
	err := CheckLevel("pump -endpoint:a", format.Synthetic-1)
	if !errors.Is(err, format.ErrUpgrade) || !strings.Contains(err.Error(), "-endpoint:a") {
		t.Errorf("before the upgrade is finalized: %v", err)
	}
	err = CheckLevel("pump -endpoint:a", format.Synthetic)
	if err != nil {
		t.Errorf("afterwards: %v", err)
	}
}

// TestEveryKindOfTermHasASample walks the tables of the parser, so that a new entry cannot go without a level.
func TestEveryKindOfTermHasASample(t *testing.T) {
	sampled := map[string]bool{}
	for term := range sampleTerms(t) {
		s, _ := Parse(term)
		if s.Sorted {
			sampled[fmt.Sprint("order ", int(s.Order.Ascending()))] = true
		}
		for _, w := range s.Words {
			sampled[fmt.Sprint("key ", int(w.Key))] = true
			for _, v := range w.Values {
				sampled[fmt.Sprint("operator ", int(v.Op))] = true
				sampled[fmt.Sprint("value of ", w.Key, " ", v.Place)] = true
			}
		}
	}
	for kind, count := range map[string]int{
		"key": int(sorted), "operator": len(ops), "order": int(ByAttribute) + 1,
		"value of state": len(States), "value of alarm": len(Severities), "value of refused": len(AllCauses), "value of desired": len(DesiredStates),
	} {
		for i := range count {
			if !sampled[fmt.Sprint(kind, " ", i)] {
				t.Errorf("testdata/terms.txt has no sample of the %s with the number %d", kind, i)
			}
		}
	}
}
