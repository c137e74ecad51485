package firmwarework

import (
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/command"
	"dormouse/actors/firmware"
	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/lwm2m"
	"dormouse/codec/query"
)

// Request is a request of a job to its device.
type Request struct {
	Job *firmware.Job
	firmware.Request
}

// IsPushing reports whether only the job may send requests, because other requests can make the device forget a push. If
// a campaign holds the push back, other requests may pass once the push has a gap, because the job then expects anyway
// that the device may have forgotten it.
func (w Work) IsPushing(now time.Time) bool {
	j := w.Job()
	return j != nil && j.Exclusive() && !(j.HasGap(now) && w.host.Campaigns().HoldsPush(now, j))
}

// Next implements agenda.Work. It returns false if there is no job, or if the job waits.
func (w Work) Next(now time.Time, fx *agenda.Effects) bool {
	j := w.Job()
	if j == nil {
		return false
	}
	if queue := w.host.Operations(); j.Cancellable() && queue.Load() && queue.Find(j.Operation) == nil {
		w.Tell(now, firmware.Cancel{}, fx) // the restore of a backup has ended the job's operation
		return true
	}
	r := Request{Job: j}
	w.change(now, fx, func(j *firmware.Job, d *firmware.Device) {
		d.MaxBlock = exchange.BlockSizeWithin(w.host.MaxMessage())
		r.Request = j.Next(now, d)
	})
	if r.Step == firmware.None {
		return !w.host.HasJob() // if the job is over, whatever has waited for it continues
	}
	isPermitted := w.host.Campaigns().TakeJobPermit(now, j, r.Step)
	return isPermitted && w.send(now, r, fx)
}

// send sends a request, or tells the job at once that the device would reject it. It returns false if the request must
// wait for bytes of the image.
func (w Work) send(now time.Time, r Request, fx *agenda.Effects) bool {
	if w.skipsVersion(now, r) {
		w.Tell(now, firmware.Answer{Code: coap.NotFound}, fx)
		return true
	}
	message, err := w.host.Encode(now, lineOf(r.Request))
	if err != nil {
		w.Tell(now, firmware.Answer{Code: coap.UnsupportedContentFormat}, fx)
		return true
	}
	if r.Step == firmware.WriteBlock {
		message.Format = lwm2m.FormatOpaque
		message.Payload = w.blockBytes(now, r.Block, fx)
		if message.Payload == nil {
			return false
		}
		message.Part = &exchange.Part{Block: r.Block, Total: uint32(r.Job.Image.Size)}
	}
	message.Token = []byte(r.Token)
	message.MessageID = r.MessageID
	message.UseMessageID = r.Repeat
	sent := w.host.Send(now, r, message, fx)
	w.Tell(now, firmware.Sent{MessageID: sent.MessageID, Token: sent.Token}, fx)
	return true
}

// skipsVersion reports whether a request polls a version that the device has never shown, and has rejected too often.
// The last attempt of an hour is saved for after a Register, because new firmware may show the version.
func (w Work) skipsVersion(now time.Time, r Request) bool {
	if r.Step != firmware.ReadVersion || r.Job.KnowsVersion() || !r.Job.Begun() {
		return false
	}
	c := w.host.ReadRejections(now, r.Path)
	return c.N == agenda.MaxRefusals || c.N == agenda.MaxRefusals-1 && !w.host.Facts().RegisteredAt.After(c.Last)
}

// lineOf expresses a request as a command line, so that its content format is chosen as for any other command.
func lineOf(r firmware.Request) command.Line {
	line := command.Line{Paths: []lwm2m.Path{r.Path}, Format: lwm2m.FormatNone, Depth: -1}
	switch {
	case r.Step == firmware.WriteBlock, r.Step == firmware.ResetByPackage:
		line.Verb = command.WriteBinary
		line.Payload = []byte{0}
		line.Format = lwm2m.FormatOpaque
	case r.Method == coap.PUT:
		line.Verb = command.Write
		line.Values = []command.Value{{Path: r.Path, Text: r.URI, Kind: lwm2m.KindString}}
	case r.Step == firmware.Create:
		line.Verb = command.Create
		line.Paths[0] = r.Path.Prefix(1)
		line.Instance = r.Path
	case r.Method == coap.POST:
		line.Verb = command.Execute
		line.Arguments, _ = query.ParseArguments(r.Arguments) // the job has made them
	default:
		line.Verb = command.Read
	}
	return line
}

// Resumption is a second row of the agenda, which lets a job that resumes after a Register go ahead of the observations.
// Otherwise the observations could fill every wake-up of a queue-mode device that registers each time it wakes.
type Resumption struct {
	agenda.Idle
	Work Work
	// ObservationsAreDue is true if the endpoint has observations to establish.
	ObservationsAreDue bool
}

// Next implements agenda.Work.
func (r Resumption) Next(now time.Time, fx *agenda.Effects) bool {
	return r.ObservationsAreDue && r.Work.host.HasJob() && r.Work.Job().Resumes() && r.Work.Next(now, fx)
}
