package doctor

import (
	"fmt"
	"strings"
	"testing"
)

func TestQuietObservationsOfAllNodesAreOneWarning(t *testing.T) {
	for want, found := range map[string][]Observations{
		"": {{}, {Partial: true}},
		"2 devices check in, but have an observation that has sent no notification since the device reconnected, so values may be missing.": {{Postponed: 1}, {Postponed: 1}},
		"1 device checks in, but has an observation that has stopped sending notifications, so values may be missing.":                      {{}, {Quiet: 1, Example: "7"}},
		"At least 5 devices check in, but have an observation that has stopped sending notifications, so values may be missing.":            {{Quiet: 2, Partial: true}, {Quiet: 3}},
	} {
		e, got := new(exam), ""
		for _, o := range found {
			e.reported = append(e.reported, Node{Report: &Report{Observations: o}})
		}
		e.checkObservations()
		for _, f := range e.findings {
			got += f.Sentence
		}
		if got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

func TestTheAdviceAboutQuietObservationsAssumesNoPmax(t *testing.T) {
	e := new(exam)
	e.reported = []Node{{Report: &Report{Observations: Observations{Quiet: 1}}}}
	e.checkObservations()
	if got := fmt.Sprint(e.findings[0]); !strings.Contains(got, "responds to Observe requests") {
		t.Errorf("the finding is %s", got)
	}
}
