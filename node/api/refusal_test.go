package api

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"dormouse/codec/format"
)

// TestErrorsTravel: what another node refuses is answered as it would be there.
func TestErrorsTravel(t *testing.T) {
	var all []error
	for _, v := range verdicts {
		all = append(all, v.Kind, fmt.Errorf("doing something: %w", v.Kind), Refuse(v.Kind, "A sentence for %q.", v.name))
	}
	for _, err := range append(all, fmt.Errorf("%w (%w)", Refuse(ErrBusy, "Busy."), errors.New("for a reason"))) {
		kind, sentence := Describe(err)
		again, ok := Described(kind, sentence)
		want, wantSentence := Judge(err)
		got, gotSentence := Judge(again)
		if !ok || got != want || gotSentence != wantSentence || !errors.Is(again, want.Kind) {
			t.Errorf("%v: %q %q became %v, %q", err, kind, sentence, got, gotSentence)
		}
	}
	names := map[string]bool{}
	for _, v := range verdicts {
		if v.name == "" || names[v.name] {
			t.Errorf("%v has no name of its own: %q", v.Kind, v.name)
		}
		names[v.name] = true
	}
	if kind, sentence := Describe(fmt.Errorf("fleet: %w", format.Require(format.Synthetic-1, format.Synthetic, "fly"))); kind != "conflict" || !strings.HasPrefix(sentence, "The cluster cannot fly until its upgrade is finalized") {
		t.Errorf("what waits for an upgrade: %q, %q", kind, sentence)
	}
	if kind, _ := Describe(errors.New("disk")); kind != "" {
		t.Errorf("a fault is a refusal: %q", kind)
	}
	if _, ok := Described("", "a fault"); ok {
		t.Error("a fault is a refusal")
	}
}

// Every kind has a sentence or a parser's own, and a status of its class.
func TestVerdicts(t *testing.T) {
	for _, v := range verdicts {
		got, sentence := Judge(v.Kind)
		if got.Status != v.Status || sentence == "" || v.Status < 400 || http.StatusText(v.Status) == "" {
			t.Errorf("%v: %d %q", v.Kind, got.Status, sentence)
		}
		if _, err := url.Parse(v.Info()); err != nil {
			t.Error(err)
		}
	}
}

// A single node that is starved of CPU gives this answer too.
func TestAnUnknownOutcomeBlamesNoLostNode(t *testing.T) {
	_, sentence := Judge(fmt.Errorf("%w: %v", ErrUnknown, context.DeadlineExceeded))
	if !strings.Contains(sentence, "no answer in time") || strings.Contains(sentence, "lost") {
		t.Error(sentence)
	}
}
