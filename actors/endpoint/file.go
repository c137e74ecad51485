package endpoint

import (
	"errors"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/command"
	"dormouse/actors/operations"
	"dormouse/codec/coap"
	"dormouse/codec/ids"
)

// ErrNoFile means that a file does not exist or does not belong to the tenant.
var ErrNoFile = errors.New("the file does not exist")

// FileRequest asks the server to load a stored file, so that a command can write its contents to a device.
type FileRequest struct {
	Endpoint  ids.Endpoint
	Operation ids.Operation
	Tenant    string // the device's tenant, under the name that stored records use
	File      string // the file's name in the command line
}

// File is the event that delivers the contents of a requested file, or the error from loading it.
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

// handle resumes the command that is waiting for this file. If the command cannot be sent now, for example because the
// device is asleep, the contents are discarded and requested again later.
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

// loaded attaches a file's contents to the command that sends the file to the device. `ready` is true if the command
// can be sent now. `over` is true if the command has failed or was postponed, so that other operations may proceed. If
// both are false, the file is still loading and other requests must wait.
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
	agenda.CallAfterCommit(bring, request, fx)
}

// patience returns the timeout for the whole command, given the timeout for a single CoAP exchange. A block-wise upload
// gets that time for each block. The CoAP client gives up earlier if the device stops responding.
func (t *lineTask) patience(one time.Duration) time.Duration {
	const least = 16 // the smallest block size that a device may ask for, in bytes
	if len(t.request.Payload) <= 1024 {
		return one
	}
	return one * time.Duration(1+min(len(t.request.Payload)/least, 10000))
}

// busyPause is how long the server waits before resending a file that the device was too busy to accept. An interrupted
// upload can keep a device busy for the lifetime of a CoAP exchange. The pauses of all attempts
// (operations.MaxSilences) add up to more than that lifetime.
const busyPause = 150 * time.Second

// busy reports whether sending a file should be retried later, because the device responded with 5.03 Service
// Unavailable and attempts remain.
func (t *lineTask) busy(code coap.Code) bool {
	return code == coap.ServiceUnavailable && t.line.File != "" && t.op.Attempt.Silences+1 < operations.MaxSilences
}

// holdBack postpones an operation that the device was too busy to accept. It counts the attempt and returns the
// operation to PENDING, so that later operations can proceed.
func (e *Endpoint) holdBack(now time.Time, t *lineTask, fx *Effects) {
	t.op.Attempt.Silences++
	t.op.Attempt.Token = "" // the device would repeat its cached response to an identical message
	e.markTried(t.op.ID)
	e.putBack(now, t.op, fx)
}
