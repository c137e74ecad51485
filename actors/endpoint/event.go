package endpoint

import (
	"time"

	"dormouse/actors/changelog"
	"dormouse/actors/conn"
	"dormouse/codec/coap"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
)

// Event is what an endpoint is told. The set is closed: the events of this
// file and of this package alone.
type Event interface {
	// handle does what it says, and adds to fx what is to be done.
	handle(e *Endpoint, now time.Time, fx *Effects)
	// refuse answers its caller where it will not be handled.
	refuse(err error)
}

// Reject answers the caller of an event that will not be handled: the shell
// was full or is closing.
func Reject(ev Event, err error) { ev.refuse(err) }

// Datagram is what came from a device: a CoAP message, parsed, or, Sealed, the
// records of its DTLS session. Handle borrows it: what the endpoint keeps, it
// copies.
type Datagram struct {
	Path    wire.ReturnPath
	Message coap.Message // aliases the receiver's buffer

	// Sealed: Buffer holds records; Message is what the endpoint opens of them.
	Sealed bool

	// Hops is how many links between nodes it has crossed.
	Hops uint8

	// Endpoint is whose it is where a signpost said so; 0: none was asked. Hinted:
	// the node that it came in at remembers that, and may be wrong.
	Endpoint ids.Endpoint
	Hinted   bool

	// Buffer is the receiver's: the bytes that Message aliases, or the records.
	Buffer []byte

	// Arrived is when the cluster received it; zero: now. Values without a time get this one.
	Arrived time.Time
	// Late: it has waited before it was sent on to this node, so later ones may have overtaken it.
	Late bool
	// Next came later by the same path, and is handled in the same event; nil for none.
	Next *Datagram

	decrypted []byte // the memory for the payloads of its records, which is used again like Buffer

	received conn.Received // what the connection knows about Message
	noted    bool          // it is recorded
	previous []byte        // a copy of the message before it in the same event, without DTLS; see retransmitted
}

// TakeSealed copies the records of a datagram into d, whose memory is used again.
func (d *Datagram) TakeSealed(path wire.ReturnPath, records []byte) {
	d.Path, d.Sealed, d.Hops, d.Endpoint, d.Hinted = path, true, 0, 0, false
	d.Buffer = append(d.Buffer[:0], records...)
	d.Message = coap.Message{Options: d.Message.Options[:0]}
}

// Raw is the datagram as it came, to be sent on to another node: a CoAP message,
// or DTLS records where Sealed. It is the receiver's like Buffer.
func (d *Datagram) Raw() []byte { return d.Buffer }

// Parse copies a datagram into d, whose memory is used again, and parses it.
func (d *Datagram) Parse(path wire.ReturnPath, payload []byte) error {
	d.Path, d.Sealed, d.Hops, d.Endpoint, d.Hinted = path, false, 0, 0, false
	d.Buffer = append(d.Buffer[:0], payload...)
	return coap.Parse(d.Buffer, &d.Message)
}

// Deadline says that a durable timer of the endpoint fired (wire.ClassTimer).
type Deadline struct{ At int64 } // Unix milliseconds of the timer's key

// Tick says that the instant given as Effects.Wake has come.
type Tick struct{}

// Submit creates an operation. Reply gets it as it stands after the commit.
type Submit struct {
	Text  string // c8y_Command.text
	Extra string // other fragments, one JSON object, "" for none
	Retry bool
	Once  *Once // remembered with the operation, nil for none

	Receipt Receipt // of the job that asks, nil for none

	// OpensPlainBootstrap means that the user has confirmed that a request to bootstrap in Text opens plain bootstrap.
	OpensPlainBootstrap bool

	Creator string // who asks, as tenant/name
	Reply   func(OperationView, error)
}

// SetOperation is a platform client's change of an operation's status.
type SetOperation struct {
	ID     ids.Operation
	Status string
	Reason string
	Reply  func(OperationView, error)
}

// DropOperation deletes an operation, ending it if it is active.
type DropOperation struct {
	ID    ids.Operation
	Reply func(error)
}

// SetFragments changes the device's managed object: members replace those
// stored; null removes one.
type SetFragments struct {
	Fragments platform.Fragments
	// Path, if not empty, replaces the group path in the device's configuration, unless the fragments are rejected.
	Path string
	// Also, if not nil, adds writes to the same batch, unless the fragments are rejected.
	Also  func(*wire.Batch, *changelog.Subject)
	Reply func(error)
}

// Sweep looks for operations that a crash or a lost answer left EXECUTING.
type Sweep struct{}

// Once is the answer kept for an Idempotency-Key: its record is written in
// the batch of what it did. Key and Value are those of wire.ClassOnce; the
// shard is that of the endpoint.
type Once struct {
	Key   []byte
	Value func(id uint64) []byte
}

func (ev *Datagram) handle(e *Endpoint, now time.Time, fx *Effects) {
	accepted := false
	var previous []byte
	for d := ev; d != nil && fx.Failed == nil; d = d.Next {
		d.previous = previous
		accepted = e.datagram(now, d, fx) || accepted
		previous, d.previous = d.previous, nil
	}
	e.skipConclude = !accepted
}
func (ev Deadline) handle(e *Endpoint, now time.Time, fx *Effects)      { e.deadline(now, ev, fx) }
func (Tick) handle(e *Endpoint, now time.Time, fx *Effects)             { e.tick(now, fx) }
func (ev *Submit) handle(e *Endpoint, now time.Time, fx *Effects)       { e.submit(now, ev, fx) }
func (ev *SetOperation) handle(e *Endpoint, now time.Time, fx *Effects) { e.setOperation(now, ev, fx) }
func (ev *DropOperation) handle(e *Endpoint, now time.Time, fx *Effects) {
	e.dropOperation(now, ev, fx)
}
func (ev *SetFragments) handle(e *Endpoint, now time.Time, fx *Effects) { e.setFragments(now, ev, fx) }
func (Sweep) handle(e *Endpoint, now time.Time, fx *Effects)            { e.sweep(now, fx) }

// Nobody waits for an answer to these.
func (*Datagram) refuse(error) {}
func (Deadline) refuse(error)  {}
func (Tick) refuse(error)      {}
func (Sweep) refuse(error)     {}

func (ev *Submit) refuse(err error)        { ev.Reply(OperationView{}, err) }
func (ev *SetOperation) refuse(err error)  { ev.Reply(OperationView{}, err) }
func (ev *DropOperation) refuse(err error) { ev.Reply(err) }
func (ev *SetFragments) refuse(err error)  { ev.Reply(err) }
