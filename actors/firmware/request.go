package firmware

import (
	"time"

	"dormouse/actors/campaign"
	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/lwm2m"
)

// Step is the kind of request that a job sends to the device. The values are stored, so they must not
// change.
type Step uint8

// The kinds of request that an update job sends. The Read steps must stay before the steps that change the
// device, because [Step.writes] relies on this order.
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
	Execute  // installs or removes a package
	MakeWay  // uninstalls a package's old version for an update
	Activate // activates a package
	Create   // creates an object instance for a package
	steps
)

// address returns the CoAP method and the LwM2M path of the request for the job's current step.
func (j *Job) address() (coap.Code, lwm2m.Path) {
	switch l := j.layout(); j.step {
	case None:
		return coap.Empty, lwm2m.Path{}
	case ReadVersion:
		return coap.GET, j.VersionPath()
	case ReadBattery:
		return coap.GET, pathBattery
	case ReadObject:
		return coap.GET, j.readPath()
	case ResetByURI:
		return coap.PUT, j.resetTarget().path(l.uri)
	case ResetByPackage:
		return coap.PUT, j.resetTarget().path(l.image)
	case ResetByCancel:
		return coap.POST, j.resetTarget().path(l.cancel)
	case WriteURI:
		return coap.PUT, j.path(l.uri)
	case WriteBlock:
		return coap.PUT, j.path(l.image)
	case Reboot:
		return coap.POST, pathReboot
	case Activate:
		return coap.POST, j.path(activateResource)
	case Create:
		return coap.POST, j.readPath().Child(j.list.free)
	case Execute:
		if !j.removes() {
			return coap.POST, j.path(l.install)
		}
	}
	return coap.POST, j.path(j.layout().cancel)
}

func (s Step) writes() bool { return s > ReadObject }

// Request describes the next request that a job wants to send to the device.
type Request struct {
	Step   Step
	Method coap.Code
	Path   lwm2m.Path
	URI    string     // set for WriteURI
	Block  coap.Block // set for WriteBlock
	// Arguments is the payload of an Execute request, exactly as it is sent.
	Arguments string

	Token     string // the CoAP token to use; "" means a new token
	Repeat    bool   // retransmit the same datagram, using MessageID
	MessageID uint16
}

// maxUnanswered is how many writes in a row an update job lets go unanswered before the next such write fails the job.
// It stops endless retries to a device that answers only Reads.
const maxUnanswered = 8

// Next returns the request that the job wants to send now. Its Step is None if the job is waiting. The
// caller must know that the device is reachable, and must deliver a Sent event when it sends the
// request.
func (j *Job) Next(now time.Time, d *Device) Request {
	m := machine{j, now, d}
	if j.step == None || now.Before(j.due) || !j.resolved && !j.Ended() {
		return Request{}
	}
	if j.Stage == Retry {
		j.Stage = Check
	}
	switch {
	case j.Stage == Check && j.kind == firmwareKind && !d.HasObject && d.HasComponents:
		m.convertToComponentUpdate()
		return j.Next(now, d)
	case j.Stage == Check && j.kind == firmwareKind && !d.HasObject:
		m.failFor(campaign.Unfit, "The device has no firmware object: its registration does not list /5.")
	case j.surveys() && j.step == ReadObject && !(j.kind == componentKind && d.HasComponents || j.kind == packageKind && d.HasPackages):
		m.survey(nil)
		return j.Next(now, d)
	case j.stopped && j.step == Execute:
		m.read(0)
	case j.sent.Token != "" && (now.Sub(j.sent.at) >= exchange.ExchangeLifetime || m.isOutOfTime()):
		m.giveUpWrite()
	case j.step == WriteBlock && d.MaxBlock > 0 && j.blockSize > d.MaxBlock:
		j.blockSize = d.MaxBlock
		j.ahead = 0
		m.nextBlock()
	}
	return j.request()
}

// Awaited returns the write request that has been sent and is still waiting for its response. ok is
// false if there is no such request.
func (j *Job) Awaited() (r Request, ok bool) { return j.request(), j.sent.Token != "" }

// request builds the Request for the job's current step. If that request has already been sent, it is
// marked as a retransmission.
func (j *Job) request() Request {
	r := Request{Step: j.step}
	r.Method, r.Path = j.address()
	switch j.step {
	case MakeWay:
		r.Arguments = "1"
	case Execute:
		if j.kind == componentKind {
			r.Arguments = j.list.arguments
		}
	case WriteURI:
		r.URI = j.uri
	case WriteBlock:
		r.Block = j.block()
		r.Token = j.token
	}
	if j.sent.Token != "" {
		r.Repeat = true
		r.Token = j.sent.Token
		r.MessageID = j.sent.MessageID
	}
	return r
}

// giveUpWrite stops retransmitting an unanswered write and schedules a Read of the device's state instead. It is used
// once the device could mistake a retransmission for a new request. The job fails if this happens too often in a row.
func (m machine) giveUpWrite() {
	m.unanswered++
	switch {
	case m.unanswered <= maxUnanswered:
		m.read(0)
	case m.step == WriteBlock:
		m.fail("The device does not respond to blocks of %d bytes. Try a smaller fwUpdateBlockSize.", m.blockSize)
	default:
		m.fail("The device responds to reads, but did not respond to the request to %s.", m.request().Path)
	}
}

// WantsImage reports whether the job needs the node to look up its firmware image now. If so, the caller
// passes the returned request to Images.Resolve, and delivers the result to the job as a [Resolved] event.
func (j *Job) WantsImage(now time.Time) (ImageRequest, bool) {
	r := ImageRequest{Holder: j.Holder, URL: j.Package.URL, Fetch: j.fetch, Probe: j.checksSource()}
	return r, !j.resolved && !j.Ended() && !now.Before(j.due)
}
