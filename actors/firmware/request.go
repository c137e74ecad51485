package firmware

import (
	"time"

	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/lwm2m"
	"dormouse/internal/participant"
)

// Step is a kind of request to the device. The numbers are stored.
type Step uint8

// Steps. The reads come first.
const (
	None Step = iota
	ReadVersion
	ReadBattery
	ReadObject
	ResetByURI
	ResetByPackage
	ResetByCancel
	Reboot
	WriteURI
	WriteBlock
	Execute
	steps
)

// targets are the method and the path of each step.
var targets = [steps]struct {
	method coap.Code
	path   lwm2m.Path
}{
	ReadVersion:    {coap.GET, pathVersion},
	ReadBattery:    {coap.GET, pathBattery},
	ReadObject:     {coap.GET, pathObject},
	ResetByURI:     {coap.PUT, pathURI},
	ResetByPackage: {coap.PUT, pathPackage},
	ResetByCancel:  {coap.POST, pathCancel},
	Reboot:         {coap.POST, pathReboot},
	WriteURI:       {coap.PUT, pathURI},
	WriteBlock:     {coap.PUT, pathPackage},
	Execute:        {coap.POST, pathUpdate},
}

func (s Step) writes() bool { return s > ReadObject }

// Request is what to ask the device.
type Request struct {
	Step   Step
	Method coap.Code
	Path   lwm2m.Path
	URI    string     // of WriteURI
	Block  coap.Block // of WriteBlock

	Token     string // "": a new one
	Repeat    bool   // it is the same datagram again, with MessageID
	MessageID uint16
}

// maxUnanswered bounds the writes in a row that get no answer from a device that
// answers the reads between them.
const maxUnanswered = 8

// Next is the request to send now, with Step None where the job waits. The caller
// knows that the device listens, and tells Sent when the request leaves.
func (j *Job) Next(now time.Time, d *Device) Request {
	m := machine{j, now, d}
	if j.step == None || now.Before(j.due) || !j.resolved && !j.Ended() {
		return Request{}
	}
	if j.Stage == Retry {
		j.Stage = Check
	}
	switch {
	case j.Stage == Check && !d.HasObject:
		m.failFor(participant.Unfit, "The device has no firmware object: its registration does not list /5.")
	case j.stopped && j.step == Execute:
		m.read(0)
	case j.sent.Token != "" && (now.Sub(j.sent.at) >= exchange.ExchangeLifetime || m.isOutOfTime()):
		m.giveUpWrite()
	case j.step == WriteBlock && d.MaxBlock > 0 && j.blockSize > d.MaxBlock:
		j.blockSize, j.ahead = d.MaxBlock, 0
		m.nextBlock()
	}
	return j.request()
}

// Awaited is the write that has left and has no answer yet.
func (j *Job) Awaited() (r Request, ok bool) { return j.request(), j.sent.Token != "" }

func (j *Job) request() Request {
	r := Request{Step: j.step, Method: targets[j.step].method, Path: targets[j.step].path}
	switch j.step {
	case ReadVersion:
		r.Path = j.VersionPath()
	case WriteURI:
		r.URI = j.uri
	case WriteBlock:
		r.Block, r.Token = j.block(), j.token
	}
	if j.sent.Token != "" {
		r.Repeat, r.Token, r.MessageID = true, j.sent.Token, j.sent.MessageID
	}
	return r
}

// giveUpWrite reads in place of a write that the device would not recognise as a
// duplicate any more.
func (m machine) giveUpWrite() {
	m.unanswered++
	switch {
	case m.unanswered <= maxUnanswered:
		m.read(0)
	case m.step == WriteBlock:
		m.fail("The device does not answer blocks of %d bytes. Try a smaller fwUpdateBlockSize.", m.blockSize)
	default:
		m.fail("The device answers reads, but not the request to %s.", targets[m.step].path)
	}
}

// WantsImage is what to ask of Images.Resolve; the answer is the event Resolved.
func (j *Job) WantsImage(now time.Time) (ImageRequest, bool) {
	r := ImageRequest{Holder: j.Holder, URL: j.Package.URL, Fetch: j.fetch}
	return r, !j.resolved && !j.Ended() && !now.Before(j.due)
}
