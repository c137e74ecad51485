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

// ErrNoFile says that a file is not there, or not the tenant's.
var ErrNoFile = errors.New("endpoint: the file does not exist")

// FileRequest asks for the bytes of a file that a line writes to the device.
type FileRequest struct {
	Endpoint  ids.Endpoint
	Operation ids.Operation
	Tenant    string // whose device it is, as records name it
	File      string // as the line names it
}

// File brings what a FileRequest asked for.
type File struct {
	Operation ids.Operation
	Name      string
	Bytes     []byte // may be others' as well: they are not changed
	Err       error  // ErrNoFile: there is none; another one: it cannot be read now
}

// askAgain is how long the bytes of a file may take; then they are asked for again.
const askAgain = time.Minute

// asking is the file that was asked for and has not come.
type asking struct {
	op    ids.Operation
	name  string
	since time.Time
	knock bool // the device seemed to sleep, and was to be asked all the same
}

// handle goes on with the line that waits for the file. Where it is not the line's turn any
// more, or the device sleeps, the bytes are dropped and asked for when it is.
func (ev *File) handle(e *Endpoint, now time.Time, fx *Effects) {
	if e.asking != nil && e.asking.op == ev.Operation && e.asking.name == ev.Name {
		e.knocks = e.knocks || e.asking.knock
		e.asking = nil
	}
	ev.offer(e, now, fx)
}

// offer starts what is to be asked next, while the bytes are here.
func (ev *File) offer(e *Endpoint, now time.Time, fx *Effects) {
	e.shard.file = ev
	defer func() { e.shard.file = nil }()
	e.kick(now, fx)
}

func (*File) refuse(error) {}

// loaded puts the bytes of its file into a line. ready is false where they are not here:
// they were asked for, and nothing else begins before they come, or the line has ended
// without them (over).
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
		e.markTried(op.ID) // the younger ones go on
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
	e.asking = &asking{op.ID, line.File, now, e.knocks}
	request := FileRequest{Endpoint: e.id, Operation: op.ID, Tenant: e.reg().Tenant, File: line.File}
	effects.CallAfterCommit(bring, request, fx)
}

// patience is how long the answer to a line may take as a whole: one that goes up in
// blocks has as long for each, and the client gives up a device that is silent before.
func (t *lineTask) patience(one time.Duration) time.Duration {
	const least = 16 // bytes of the smallest block that a device may ask for
	if len(t.request.Payload) <= 1024 {
		return one
	}
	return one * time.Duration(1+min(len(t.request.Payload)/least, 10000))
}

// busyPause is how long a file is not sent again that the device had no room for: it may
// wait for the next block of an upload that broke off with a node, for as long as an
// exchange lives. operations.MaxSilences of these pauses are longer.
const busyPause = 150 * time.Second

// busy reports that the device has no room for the file now, and may have later.
func (t *lineTask) busy(code coap.Code) bool {
	return code == coap.ServiceUnavailable && t.line.File != "" && t.op.Attempt.Silences+1 < operations.MaxSilences
}

// holdBack returns the operation to PENDING; the younger ones go on.
func (e *Endpoint) holdBack(now time.Time, t *lineTask, fx *Effects) {
	t.op.Attempt.Silences++
	t.op.Attempt.Token = "" // the device remembers its answer to this very message
	e.markTried(t.op.ID)
	e.putBack(now, t.op, fx)
}
