package endpoint

import (
	"errors"
	"time"

	"dormouse/actors/command"
	"dormouse/actors/internal/effects"
	"dormouse/actors/operations"
	"dormouse/codec/coap"
	"dormouse/codec/ids"
)

// ErrNoFile means that a file does not exist or does not belong to the tenant.
var ErrNoFile = errors.New("endpoint: the file does not exist")

// FileRequest asks for the contents of a file that a command line writes to the device.
type FileRequest struct {
	Endpoint  ids.Endpoint
	Operation ids.Operation
	Tenant    string // the device's tenant, under the name that stored records use
	File      string // the file's name in the command line
}

// File delivers the result of a FileRequest.
type File struct {
	Operation ids.Operation
	Name      string
	Bytes     []byte // may be shared, and must not be modified
	Err       error  // ErrNoFile if the file does not exist; any other error means that it cannot be read right now
}

// askAgain is how long the endpoint waits for a file's contents before it requests them again.
const askAgain = time.Minute

// asking describes a file that has been requested and has not arrived yet.
type asking struct {
	op       ids.Operation
	name     string
	since    time.Time
	retrying bool // the request was to be sent even though the device seemed to be asleep
}

// handle continues the command line that is waiting for the file. If it is no longer that line's turn, or the device
// is asleep, the contents are discarded, and are requested again when the line can be sent.
func (ev *File) handle(e *Endpoint, now time.Time, fx *Effects) {
	if e.asking != nil && e.asking.op == ev.Operation && e.asking.name == ev.Name {
		e.retrying = e.retrying || e.asking.retrying
		e.asking = nil
	}
	ev.offer(e, now, fx)
}

// offer starts the endpoint's next request, and makes the file's contents available to it for the duration of the call.
// The contents are not cached afterwards.
func (ev *File) offer(e *Endpoint, now time.Time, fx *Effects) {
	e.shard.file = ev
	defer func() { e.shard.file = nil }()
	e.startNextRequest(now, fx)
}

func (*File) refuse(error) {}

// loaded inserts the contents of a line's file into the line. ready is true if the line can be sent. If over is true,
// the line has failed or is postponed, and other operations may proceed. If both are false, the contents have been
// requested, and no other request starts before they arrive.
func (e *Endpoint) loaded(now time.Time, op *operations.Operation, line *command.Line, fx *Effects) (ready, over bool) {
	if line.File == "" {
		return true, false
	}
	came := e.shard.file
	switch {
	case op.Attempt.Silences > 0 && now.Sub(op.Attempt.Sent) < busyPause:
		e.markTried(op.ID)
		return false, true
	case came == nil || came.Operation != op.ID || came.Name != line.File:
		e.askFile(now, op, line, fx)
		return false, false
	case errors.Is(came.Err, ErrNoFile):
		e.answerLine(now, &lineTask{op: op, line: *line}, line.Failed("The file "+line.File+" no longer exists."), fx)
		return false, true
	case came.Err != nil:
		e.markTried(op.ID) // later operations proceed
		return false, true
	}
	*line = line.WithFile(came.Bytes)
	if e.hasRules(line.Paths[0]) {
		if err := e.obeysRules([]command.Line{*line}, e.device(now)); err != nil {
			e.answerLine(now, &lineTask{op: op, line: *line}, line.Failed(err.Error()), fx)
			return false, true
		}
	}
	return true, false
}

func (e *Endpoint) askFile(now time.Time, op *operations.Operation, line *command.Line, fx *Effects) {
	if e.asking != nil && e.asking.op == op.ID && e.asking.name == line.File && now.Sub(e.asking.since) < askAgain {
		return
	}
	bring := e.shard.Env.Files
	if bring == nil {
		return
	}
	e.asking = &asking{op.ID, line.File, now, e.retrying}
	request := FileRequest{Endpoint: e.id, Operation: op.ID, Tenant: e.reg().Tenant, File: line.File}
	effects.CallAfterCommit(bring, request, fx)
}

// patience returns the total time allowed for the response to a line, given the time for one exchange. A block-wise
// upload gets that time for each block. The CoAP client gives up earlier if the device stops responding.
func (t *lineTask) patience(one time.Duration) time.Duration {
	const least = 16 // the smallest block size that a device may ask for, in bytes
	if len(t.request.Payload) <= 1024 {
		return one
	}
	return one * time.Duration(1+min(len(t.request.Payload)/least, 10000))
}

// busyPause is how long the server waits before it sends a file again that the device had no capacity for. The device
// may still be waiting for the next block of an upload that was interrupted when a node failed, and can do so for the
// lifetime of a CoAP exchange. operations.MaxSilences pauses add up to more than that lifetime.
const busyPause = 150 * time.Second

// busy reports whether the response code means that the device cannot accept the file now, and another attempt is
// left.
func (t *lineTask) busy(code coap.Code) bool {
	return code == coap.ServiceUnavailable && t.line.File != "" && t.op.Attempt.Silences+1 < operations.MaxSilences
}

// holdBack returns the operation to PENDING, and lets later operations proceed.
func (e *Endpoint) holdBack(now time.Time, t *lineTask, fx *Effects) {
	t.op.Attempt.Silences++
	t.op.Attempt.Token = "" // the device would repeat its cached response to an identical message
	e.markTried(t.op.ID)
	e.putBack(now, t.op, fx)
}
