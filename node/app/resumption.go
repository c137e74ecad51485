package app

import (
	"dormouse/codec/wire"
	"dormouse/node/config"
	"dormouse/node/service/credentials"
	"dormouse/node/transport/dtls"
)

// allowResumption adds to the options of the DTLS front what it needs to resume sessions, unless that is turned off.
func (a *App) allowResumption(o *dtls.Options) {
	if !a.config.Resumption.IsOn() {
		return
	}
	finder := &credentials.SessionFinder{Env: a.env, State: a.allShards(), MaxAge: a.config.Resumption.MaxAge}
	o.Resume = finder.Find
	o.NewSessionID = a.sessionIDs().NewSessionID
	commit := o.Commit
	o.Commit = func(e dtls.Established, done func(error)) {
		if e.Resumption != nil && (e.IsResumed || a.wantsToResume(e)) {
			finder.Remember(e.Resumption.ID, e.Endpoint)
		}
		commit(e, done)
	}
	o.Deliver = func(path wire.ReturnPath, record []byte) {
		a.guard().Forwarded(&wire.Forward{DTLS: true, Path: path, Datagram: record}) // this bypasses the front
	}
	o.Events.Resumption = func(result dtls.ResumptionResult) { a.counts.resumptions[result].Add(1) }
}

// wantsToResume reports whether the session of a full handshake is stored even if the device has had no resumable one.
// A device with a Connection ID rarely needs that record, which would add more than a tenth to its storage.
func (a *App) wantsToResume(e dtls.Established) bool {
	if e.Resumption == nil {
		return false
	}
	return !e.HasCID || e.OfferedSessionID || a.config.Resumption.Mode == config.ResumeAlways
}

func (a *App) measureResumptions() {
	for result := range dtls.ResumptionResult(dtls.ResumptionResults) {
		a.metrics.CounterOf("dtls_resumptions_total", "Attempts of devices to resume a DTLS session, by result.",
			"result", result.String(), func() float64 { return float64(a.counts.resumptions[result].Load()) })
	}
}
