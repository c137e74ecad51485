package endpoint

import (
	"bytes"
	"fmt"
	"time"

	"dormouse/codec/format"
	"dormouse/codec/wire"
)

// Migrate writes those stored records of the endpoint again that this release would write
// otherwise at the level in force. What they say stays, fragments of clients too.
type Migrate struct {
	SkipRegistration bool // what the client's own registration says stays as it was written
	// Reply gets how many records were written, none where all were as they should be.
	Reply func(written int, err error)
}

func (ev *Migrate) handle(e *Endpoint, _ time.Time, fx *Effects) { e.migrate(ev, fx) }
func (ev *Migrate) refuse(err error)                             { ev.Reply(0, err) }

// The classes whose records an endpoint can write again: those of the client's
// registration, and the others.
var (
	clientClasses   = []wire.Class{wire.ClassRegistration, wire.ClassContact}
	operatorClasses = []wire.Class{wire.ClassCredentials, wire.ClassProvision}
)

// MigratedClasses are those that Migrate looks at.
func MigratedClasses(skipRegistrations bool) []wire.Class {
	if skipRegistrations {
		return operatorClasses
	}
	return append(operatorClasses[:len(operatorClasses):len(operatorClasses)], clientClasses...)
}

// Outdated reports that a stored record of one of MigratedClasses would be written
// otherwise at a level.
func Outdated(level format.Level, class wire.Class, value []byte) (bool, error) {
	again, err := rewritten(level, class, value)
	if err != nil {
		return false, fmt.Errorf("cannot convert a stored record of type %q to the current format: %w", class, err)
	}
	return !bytes.Equal(again, value), nil
}

func rewritten(level format.Level, class wire.Class, value []byte) ([]byte, error) {
	switch class {
	case wire.ClassRegistration:
		r, err := ParseRegistration(value)
		if err != nil {
			return nil, err
		}
		return r.AppendAt(level, nil), nil
	case wire.ClassContact:
		var c Contact
		err := c.Parse(value)
		return c.Append(nil), err
	case wire.ClassCredentials:
		c, err := ParseCredentials(value)
		return c.Append(nil), err
	}
	p, err := ParseProvision(value)
	return p.Append(nil), err
}

// migrate writes from what is in memory: what is stored may be older than a change whose
// commit is under way, and is written in the form of today by that.
func (e *Endpoint) migrate(ev *Migrate, fx *Effects) {
	written := 0
	var err error
	for _, class := range MigratedClasses(ev.SkipRegistration) {
		var raw []byte
		var found, old bool
		raw, found, err = e.shard.state().Get(e.shard.ID, class, wire.EndpointKey(e.id), nil)
		if err == nil && found {
			old, err = Outdated(e.shard.Env.FormatLevel(), class, raw)
		}
		if err == nil && old {
			written++
			err = e.writeAgain(class, fx)
		}
		if err != nil {
			break
		}
	}
	replyError(func(err error) { ev.Reply(written, err) }, err, fx)
}

func (e *Endpoint) writeAgain(class wire.Class, fx *Effects) error {
	switch class {
	case wire.ClassRegistration:
		e.saveRegistration = e.known
	case wire.ClassContact:
		e.saveContact = true
	case wire.ClassCredentials:
		c, found, err := e.credentials()
		if err == nil && found {
			e.putCredentials(&c, fx)
		}
		return err
	case wire.ClassProvision:
		p, err := e.provisioned()
		if err == nil && p != nil {
			fx.Batch.Put(class, wire.EndpointKey(e.id), p.Append(nil))
		}
		return err
	}
	return nil
}
