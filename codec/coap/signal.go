package coap

import "fmt"

// The codes of signals, which control a TCP connection (RFC 8323, section 5).
const (
	CSM     Code = 7<<5 | 1 // capabilities and settings, the first message of each side
	Ping    Code = 7<<5 | 2
	Pong    Code = 7<<5 | 3
	Release Code = 7<<5 | 4 // the sender wants to close the connection in an orderly way
	Abort   Code = 7<<5 | 5 // the sender closes the connection because of an error
)

// IsSignal reports whether the code is of class 7.
func (c Code) IsSignal() bool { return c.Class() == 7 }

// The options of a CSM. Each kind of signal numbers its options separately.
const (
	OptMaxMessageSize    OptionID = 2
	OptBlockWiseTransfer OptionID = 4
)

// OptCustody is the option of a Ping that asks, and of a Pong that confirms, that all messages before the Ping have been
// processed (RFC 8323, section 5.4.1).
const OptCustody OptionID = 2

// DefaultMaxMessageSize is the length in bytes of the longest frame that a peer accepts unless its CSM says otherwise.
const DefaultMaxMessageSize = 1152

// Signal holds the parts of a signal that its receiver must act on.
type Signal struct {
	// MaxMessageSize is the value of that option in a CSM, in bytes. It is 0 if the option is missing.
	MaxMessageSize uint32
	// Diagnostic is the payload. It aliases the frame.
	Diagnostic []byte
	// Custody is true for a Ping or a Pong that has the option OptCustody.
	Custody bool
}

// Signal reads the body of a frame whose code is a signal. An error wraps ErrFormat. RFC 8323 defines no critical option
// for signals, so any critical option is an error, for which the connection must be aborted (section 5.2).
func (f Frame) Signal() (s Signal, err error) {
	options, payload, err := splitOptions(f.Body, nil)
	if err != nil {
		return Signal{}, err
	}
	s.Diagnostic = payload
	for _, o := range options {
		switch {
		case critical(o.ID):
			return Signal{}, fmt.Errorf("%w: the signal %s has the unknown critical option %d", ErrFormat, f.Code, o.ID)
		case f.Code == CSM && o.ID == OptMaxMessageSize && len(o.Value) <= 4:
			s.MaxMessageSize = parseUint(o.Value)
		case (f.Code == Ping || f.Code == Pong) && o.ID == OptCustody && len(o.Value) == 0:
			s.Custody = true
		}
	}
	return s, nil
}
