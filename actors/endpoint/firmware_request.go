package endpoint

import (
	"time"

	"dormouse/actors/command"
	"dormouse/actors/firmware"
	"dormouse/actors/internal/agenda"
	"dormouse/actors/internal/backoff"
	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/format"
	"dormouse/codec/lwm2m"
	"dormouse/codec/query"
)

// resumedJobWork lets a job that resumes after a Register go before the observations. Those could
// fill each wake-up of a sleeper that always registers anew.
type resumedJobWork struct{ adapter }

func (e resumedJobWork) Next(now time.Time, fx *Effects) bool {
	return e.at.Restore && e.at.Updating && e.firmware().job().Resumes() && e.firmware().Next(now, fx)
}

// firmwareTask is a request of the firmware job.
type firmwareTask struct {
	ownRead // its Read is zero unless the request is one
	job     *firmware.Job
	asked   firmware.Request
}

// pushing reports that nothing but the job may ask the device. Other requests can make it forget the push.
// So they pass one that a campaign holds only after a gap, when the job reckons with that anyway.
func (e firmwareWork) pushing() bool {
	return e.at.Updating && e.job().Exclusive() && !(e.job().HasGap(e.shard.handling.now) && e.campaigns().holdsPush())
}

// Next sends the job's next request. false: there is no job, or it waits.
func (e firmwareWork) Next(now time.Time, fx *Effects) bool {
	if !e.at.Updating {
		return false
	}
	if j := e.job(); j.Cancellable() && e.readQueue() && e.active(j.Operation) == nil {
		e.tellJob(now, firmware.Cancel{}, fx) // the restore of a backup has ended its operation
		return true
	}
	t := &firmwareTask{ownRead: ownRead{outgoing: outgoing{patient: true}}, job: e.job()}
	e.changeJob(now, fx, func(j *firmware.Job, d *firmware.Device) {
		d.MaxBlock = exchange.BlockSizeWithin(e.conn().MaxMessage())
		t.asked = j.Next(now, d)
	})
	if t.asked.Step == firmware.None {
		return !e.at.Updating // what waited for it goes on
	}
	if !e.campaigns().permitsJob(now, stepOfJob(t.job, t.asked.Step)) {
		return false
	}
	if e.skipsVersion(now, t) {
		e.tellJob(now, firmware.Answer{Code: coap.NotFound}, fx)
		return true
	}
	var err error
	if t.request, err = e.jobRequest(now, t.asked); err != nil {
		e.tellJob(now, firmware.Answer{Code: coap.UnsupportedContentFormat}, fx)
		return true
	}
	if t.asked.Method == coap.GET {
		t.Read = agenda.Read{Path: t.asked.Path, Resources: firmware.StatusResources(t.asked.Path)}
	}
	if t.asked.Step == firmware.WriteBlock && !e.addBlock(now, t, fx) {
		return false
	}
	if t.request.Token = []byte(t.asked.Token); t.asked.Token == "" {
		t.request.Token = e.newToken()
	}
	t.request.MessageID, t.request.UseMessageID = t.asked.MessageID, t.asked.Repeat
	e.ask(now, t, fx)
	e.tellJob(now, firmware.Sent{MessageID: e.client.MessageID(), Token: string(t.request.Token)}, fx)
	return true
}

// skipsVersion reports a poll of a version that the device has never shown, and has refused too
// often. The last try of an hour is kept for after a Register, because new firmware may show it.
func (e firmwareWork) skipsVersion(now time.Time, t *firmwareTask) bool {
	if t.asked.Step != firmware.ReadVersion || t.job.KnowsVersion() || !t.job.Begun() {
		return false
	}
	c := e.refusalsOf(now, readText(t.asked.Path))
	return c.N == backoff.MaxRefusals || c.N == backoff.MaxRefusals-1 && !e.reg().Since.After(c.Last)
}

// jobRequest goes by a command, so that formats are chosen as for any other.
func (e firmwareWork) jobRequest(now time.Time, r firmware.Request) (exchange.Request, error) {
	line := command.Line{Paths: []lwm2m.Path{r.Path}, Format: lwm2m.FormatNone, Depth: -1}
	switch {
	case r.Step == firmware.WriteBlock, r.Step == firmware.ResetByPackage:
		line.Verb, line.Payload, line.Format = command.WriteBinary, []byte{0}, lwm2m.FormatOpaque
	case r.Method == coap.PUT:
		line.Verb, line.Values = command.Write, []command.Value{{Path: r.Path, Text: r.URI, Kind: lwm2m.KindString}}
	case r.Step == firmware.Create:
		line.Verb, line.Paths[0], line.Instance = command.Create, r.Path.Prefix(1), r.Path
	case r.Method == coap.POST:
		line.Verb = command.Execute
		line.Arguments, _ = query.ParseArguments(r.Arguments) // the job has made them
	default:
		return e.readRequest(now, r.Path)
	}
	return line.Request(e.device(now))
}

// addBlock puts the bytes into the request, and reports that they are here.
func (e firmwareWork) addBlock(now time.Time, t *firmwareTask, fx *Effects) bool {
	b := t.asked.Block
	t.request.Format, t.request.Payload = lwm2m.FormatOpaque, e.blockBytes(now, b, fx)
	t.request.Part = &exchange.Part{Block: b, Total: uint32(t.job.Image.Size)}
	return t.request.Payload != nil
}

func (t *firmwareTask) answered(e *Endpoint, now time.Time, end agenda.End, fx *Effects) {
	switch {
	case t.job != e.firmware().job(), end.Unheard():
	case !end.Answered():
		e.firmware().tellJob(now, firmware.NoAnswer{}, fx)
	case t.asked.Method == coap.GET:
		t.read(e, now, end, fx)
	case t.request.Format != lwm2m.FormatOpaque && e.refusedFormat(t.request.Format, end.Response.Code):
		e.firmware().tellJob(now, firmware.NoAnswer{}, fx) // it is written again, in the next format
	default:
		e.firmware().firmwareWritten(now, t.asked, &end.Response, end.Repeated, fx)
	}
}

// stopped notes a Register that comes in the place of the answer to a Read. A Read that did not follow
// a message of the device at once may have met its sleep, or its installation.
func (t *firmwareTask) stopped(e *Endpoint, _ time.Time, end agenda.End) {
	e.shard.handling.cutOffRead = end.Stop == agenda.Registered && end.Prompt && t.job == e.firmware().job() && t.asked.Method == coap.GET &&
		e.shard.Env.level() >= format.Third // the job stores their number
}

func (t *firmwareTask) read(e *Endpoint, now time.Time, end agenda.End, fx *Effects) {
	m := &end.Response
	if e.refusedFormat(t.request.Accept, m.Code) {
		return // it is read again, in the next format
	}
	a := firmware.Answer{Code: m.Code, InParts: t.split != nil}
	if m.Code.IsSuccess() {
		var err error
		if a.Nodes, err = t.decode(e, end); err != nil {
			a.Nodes, a.Fault = nil, err.Error()
		}
	} else if t.asked.Step == firmware.ReadVersion && m.Code != coap.ServiceUnavailable {
		e.countRefusals(now, readText(t.asked.Path), 1)
	}
	from := readOf()
	if firmware.IsSoftware(t.asked.Path) && m.Code.IsSuccess() && a.Fault == "" {
		from = readOf(t.Path)
		from.paths = t.covered() // what these lack is gone
	}
	e.store(now, a.Nodes, from, fx)
	e.firmware().tellJob(now, a, fx)
}

// firmwareWritten takes the response to a Write or an Execute.
func (e firmwareWork) firmwareWritten(now time.Time, asked firmware.Request, m *coap.Message, repeated bool, fx *Effects) {
	size1, _ := m.Uint(coap.OptSize1)
	a := firmware.Answer{Code: m.Code, Repeated: repeated, Size1: int(size1)}
	if b, has, err := m.Block(coap.OptBlock1); has && err == nil {
		a.Block = &b
	}
	if asked.Step == firmware.Create && m.Code == coap.Created { // a Read in parts goes by the object list
		e.changeInstances(now, command.InstanceChange{Present: []lwm2m.Path{asked.Path}}, fx)
	}
	if asked.Step == firmware.WriteBlock {
		e.at.LastUpdate = now // some clients send no Update during a push; they must not expire
	}
	e.tellJob(now, a, fx)
}

// noteFirstBlock tells the job of each 2.31 for block 0, also of one that no request waits for.
func (e firmwareWork) noteFirstBlock(now time.Time, m *coap.Message, fx *Effects) {
	if m.Code != coap.Continue {
		return
	}
	if b, has, _ := m.Block(coap.OptBlock1); has && b.Num == 0 {
		e.tellJob(now, firmware.FirstBlockAnswered{}, fx)
	}
}

// awaitedByJob is the job's write with that token, if it has no answer yet.
func (e firmwareWork) awaitedByJob(token []byte) (firmware.Request, bool) {
	if !e.at.Updating {
		return firmware.Request{}, false
	}
	r, ok := e.job().Awaited()
	return r, ok && r.Token == string(token)
}

// lateForJob takes the response to a write that is not under way in memory: another
// node sent it, or it timed out.
func (e firmwareWork) lateForJob(now time.Time, d *Datagram, fx *Effects) bool {
	m := &d.Message
	r, awaited := e.awaitedByJob(m.Token)
	if _, asks := e.task.(*firmwareTask); !awaited || asks || m.BadOption != 0 {
		return false
	}
	answers := m.MessageID == r.MessageID
	if m.Type != coap.Acknowledgement { // all blocks have the same token
		b, has, _ := m.Block(coap.OptBlock1)
		answers = r.Step != firmware.WriteBlock || has && r.Block.AnsweredBy(b)
	}
	if answers {
		e.acknowledge(d, fx)
		e.firmwareWritten(now, r, m, true, fx)
	}
	return answers
}
