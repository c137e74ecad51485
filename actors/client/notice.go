package client

import (
	"strings"
	"time"

	"dormouse/actors/bootstrap"
	"dormouse/actors/changelog"
	"dormouse/actors/endpoint"
	"dormouse/actors/lifecycle"
	"dormouse/codec/coap"
	"dormouse/internal/domain/diary"
)

// kinds are the notices of a bootstrap among those of the endpoint.
var kinds = [bootstrap.NoticeKinds]endpoint.NoticeKind{
	bootstrap.Start: endpoint.BootstrapStarted, bootstrap.End: endpoint.BootstrapDone, bootstrap.Failure: endpoint.BootstrapFailed,
	bootstrap.Resumed: endpoint.BootstrapResumed, bootstrap.Duplicate: endpoint.Duplicate, bootstrap.Refused: endpoint.BootstrapRefused,
	bootstrap.Rejected: endpoint.BootstrapRejected, bootstrap.Stray: endpoint.StrayMessage,
}

// events are those that people are told of.
var events = map[bootstrap.NoticeKind]lifecycle.Type{
	bootstrap.Start: lifecycle.BootstrapStart, bootstrap.End: lifecycle.BootstrapEnd, bootstrap.Failure: lifecycle.BootstrapFailure,
}

// steps are those events in the log of changes.
var steps = map[lifecycle.Type]changelog.Step{
	lifecycle.BootstrapStart: changelog.BootstrapStarted, lifecycle.BootstrapEnd: changelog.BootstrapFinished, lifecycle.BootstrapFailure: changelog.BootstrapFailed,
}

// notice tells the node, and the people of a device that is registered. Of strangers
// nothing is stored.
func (a *account) notice(now time.Time, n bootstrap.Notice, fx *endpoint.Effects) {
	fx.Notices = append(fx.Notices, endpoint.Notice{Kind: kinds[n.Kind], Endpoint: a.id, Name: n.Name, Detail: n.Detail})
	t, told := events[n.Kind]
	switch {
	case !told:
		return
	case n.Kind == bootstrap.Failure && a.own.Result == nil && a.refused.again(now, n.Detail):
		return
	}
	if n.Kind == bootstrap.Start {
		n.Detail = "from " + n.Detail
		a.endpoint.CountInDiary(now, diary.Bootstrap, fx)
	}
	if n.Kind == bootstrap.Failure && a.own.Result != nil { // a request that began nothing is counted as a rejection
		a.endpoint.CountInDiary(now, diary.FailedBootstrap, fx)
	}
	if a.endpoint.LogBootstrap(now, steps[t], n.Detail, fx); !a.endpoint.Logs() {
		return
	}
	e := lifecycle.Event{Type: t, Number: a.r.Events, At: a.shard.Env.RecordTime(now), Text: n.Detail}
	e.Put(a.id, &fx.Batch)
	a.r.Events, a.save = a.r.Events+1, true
}

// refusals are requests that began nothing. Whoever sends the same one again and again,
// perhaps with the name of another's device, shall not fill its events.
type refusals struct {
	reason string
	at     time.Time
}

// quiet is how long the same failure is not told of again.
const quiet = time.Hour

func (r *refusals) again(now time.Time, reason string) bool {
	if r.reason == reason && now.Sub(r.at) < quiet {
		return true
	}
	r.reason, r.at = reason, now
	return false
}

// nameOf is the endpoint's name: the registered one, or what a request says.
func (a *account) nameOf(m *coap.Message) string {
	if p, found, err := a.provision(); err == nil && found {
		return p.Device.Endpoint
	}
	for _, q := range m.Queries() {
		if name, ok := strings.CutPrefix(q, "ep="); ok {
			return name
		}
	}
	return ""
}
