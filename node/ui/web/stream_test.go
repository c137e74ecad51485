package web

import (
	"net/http"
	"testing"
	"time"
)

func TestStreamRemembersAFailureUntilThePageLoads(t *testing.T) {
	outage := errorView(&Error{Status: http.StatusServiceUnavailable, Message: "No majority."})
	deleted := errorView(&Error{Status: http.StatusNotFound, Message: "No such device."})
	var p Stream
	for _, step := range []struct {
		name        string
		pausedUntil time.Time
		shown       View
		failure     string
		unavailable bool
	}{
		{name: "an outage", shown: outage, failure: "No majority."},
		{name: "the pause of an expensive page", pausedUntil: time.Now().Add(time.Hour), failure: "No majority."},
		{name: "the recovery"},
		{name: "a deletion", shown: deleted, unavailable: true},
	} {
		p.pausedUntil = step.pausedUntil
		p.IsDue(0)
		p.record(step.shown, nil, nil)
		if p.failure != step.failure || p.unavailable != step.unavailable {
			t.Errorf("after %s, the failure is %q, and unavailable is %t", step.name, p.failure, p.unavailable)
		}
	}
}

func TestExpensivePageIsRetriedSoonAfterAFailure(t *testing.T) {
	var p Stream
	p.RestAfter(time.Now().Add(-time.Minute), 0)
	outage := &Error{Status: http.StatusServiceUnavailable, Message: "No majority."}
	p.record(View{}, outage, map[string]string{"sum": "Data of many devices"})
	rest := time.Until(p.pausedUntil)
	changes := p.takeChanges()
	if p.failure != outage.Message || rest > maxRestAfterFailure || len(changes) > 0 {
		t.Errorf("the failure is %q, the page rests for %v, and the changes are %v", p.failure, rest, changes)
	}
}
