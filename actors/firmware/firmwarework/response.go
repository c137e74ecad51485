package firmwarework

import (
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/firmware"
	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/lwm2m"
)

// RequestEnded takes the end of a request that Requests.Send has started with the given message. If the request is a
// Read whose response counts, RequestEnded calls storeValues, which must decode and store the values of the response.
func (w Work) RequestEnded(now time.Time, r Request, message *exchange.Request, end agenda.End,
	storeValues func() firmware.Answer, fx *agenda.Effects,
) {
	switch {
	case r.Job != w.Job(), end.Unheard():
	case !end.Answered():
		w.Tell(now, firmware.NoAnswer{}, fx)
	case r.Method == coap.GET:
		code := end.Response.Code
		isWrongFormat := w.host.NoteRejectedFormat(message.Accept, code)
		if isWrongFormat {
			return // the job repeats the Read, in the next format
		}
		if r.Step == firmware.ReadVersion && !code.IsSuccess() && code != coap.ServiceUnavailable {
			w.host.CountReadRejection(now, r.Path)
		}
		w.Tell(now, storeValues(), fx)
	default:
		isWrongFormat := message.Format != lwm2m.FormatOpaque &&
			w.host.NoteRejectedFormat(message.Format, end.Response.Code)
		if isWrongFormat {
			w.Tell(now, firmware.NoAnswer{}, fx) // the job repeats the write, in the next format
			return
		}
		w.writeAnswered(now, r.Request, &end.Response, end.Repeated, fx)
	}
}

// CountsAsCutOff reports whether a Register that arrives instead of the response to r sets firmware.Registered.CutOffRead.
// isPrompt is true if r was sent right when a message arrived from the device. Any other Read may have found the device
// asleep, or busy with the installation.
func (w Work) CountsAsCutOff(r Request, isPrompt bool) bool {
	return isPrompt && r.Job == w.Job() && r.Method == coap.GET
}

// writeAnswered takes the response to a Write, a Create or an Execute.
func (w Work) writeAnswered(now time.Time, r firmware.Request, m *coap.Message, isRepeated bool, fx *agenda.Effects) {
	size1, _ := m.Uint(coap.OptSize1)
	a := firmware.Answer{Code: m.Code, Repeated: isRepeated, Size1: int(size1)}
	if b, has, err := m.Block(coap.OptBlock1); has && err == nil {
		a.Block = &b
	}
	if r.Step == firmware.Create && m.Code == coap.Created { // a split Read relies on the object list
		w.host.AddInstance(now, r.Path, fx)
	}
	if r.Step == firmware.WriteBlock { // some clients send no Update during a push, and must not expire
		w.host.RestartLifetime(now)
	}
	w.Tell(now, a, fx)
}

// SawResponse is called for every response of the device. It tells the job about each 2.31 (Continue) for block 0, even
// if no request waits for that response.
func (w Work) SawResponse(now time.Time, m *coap.Message, fx *agenda.Effects) {
	if m.Code != coap.Continue {
		return
	}
	if b, has, _ := m.Block(coap.OptBlock1); has && b.Num == 0 {
		w.Tell(now, firmware.FirstBlockAnswered{}, fx)
	}
}

// AwaitsToken reports whether the job has sent a write with the given token that has no response yet.
func (w Work) AwaitsToken(token []byte) bool {
	_, isAwaited := w.awaitedWrite(token)
	return isAwaited
}

func (w Work) awaitedWrite(token []byte) (r firmware.Request, isAwaited bool) {
	if !w.host.HasJob() {
		return r, false
	}
	r, isAwaited = w.Job().Awaited()
	return r, isAwaited && r.Token == string(token)
}

// TakeLateResponse takes the response to a write that is not in progress in memory, because another node has sent the
// write or it has timed out. It reports whether m is such a response. If so, it calls acknowledge first.
func (w Work) TakeLateResponse(now time.Time, m *coap.Message, acknowledge func(), fx *agenda.Effects) bool {
	r, isAwaited := w.awaitedWrite(m.Token)
	if !isAwaited || m.BadOption != 0 {
		return false
	}
	if _, isAsking := w.host.InProgress(); isAsking {
		return false
	}
	matches := m.MessageID == r.MessageID
	if m.Type != coap.Acknowledgement { // all blocks have the same token
		b, has, _ := m.Block(coap.OptBlock1)
		matches = r.Step != firmware.WriteBlock || has && r.Block.AnsweredBy(b)
	}
	if matches {
		acknowledge()
		w.writeAnswered(now, r, m, true, fx)
	}
	return matches
}
