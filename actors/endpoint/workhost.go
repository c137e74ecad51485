package endpoint

import (
	"time"

	"dormouse/actors/command"
	"dormouse/actors/operations"
	"dormouse/codec/coap"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
)

// hostBase provides the methods shared by the adapters that give other packages access to an Endpoint. Adapters such as
// firmwareHost embed it.
type hostBase struct{ e *Endpoint }

func (h hostBase) ID() ids.Endpoint                        { return h.e.id }
func (h hostBase) Scratch() *[]byte                        { return &h.e.shard.scratch }
func (h hostBase) SetTimer(now, at time.Time, fx *Effects) { h.e.armFor(now, at, fx) }

func (h hostBase) NoteRejectedFormat(f lwm2m.Format, code coap.Code) bool {
	return h.e.refusedFormat(f, code)
}

func (h hostBase) AskAgain(now time.Time) {
	if h.e.at.Asleep {
		h.e.retryUnreachable(now)
	}
}

// queueView implements agenda.Queue for an endpoint's queue of operations. The methods are documented on that
// interface.
type queueView struct{ e *Endpoint }

func (q queueView) Len() int                                               { return int(q.e.at.Active) }
func (q queueView) Load() bool                                             { return q.e.readQueue() }
func (q queueView) Unfinished() []*operations.Operation                    { return q.e.activeOperations() }
func (q queueView) Find(id ids.Operation) *operations.Operation            { return q.e.active(id) }
func (q queueView) Stored(id ids.Operation) (*operations.Operation, error) { return q.e.stored(id) }
func (q queueView) Lines(op *operations.Operation) []command.Line          { return q.e.lines(op) }
