package endpoint

import (
	"encoding/binary"
	"math"
	"time"

	"dormouse/actors/desired"
	"dormouse/actors/observe"
	"dormouse/codec/exchange"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/checkin"
	"dormouse/internal/domain/traffic"
)

// Contact is the record of an endpoint that is written with every message
// (wire.ClassContact): it is kept small.
type Contact struct {
	LastContact time.Time // of any message
	LastUpdate  time.Time // of the last Register or Update: the lifetime counts from here
	Path        wire.ReturnPath

	// What an Update needs of the registration, so that it need not be read.
	Lifetime   int64         // seconds
	Window     time.Duration // how long it is awake after a message, whole ms; 0 for ever
	HasWindow  bool          // the settings or the registration say that
	Registered bool
	Queue      bool // queue mode
	Restore    bool // observations or attributes wait to be made again
	Count      uint16

	MessageID     uint16        // the last one that we used towards the device
	Active        uint32        // operations that have not ended
	Values        uint32        // resources with a last value
	Beats         checkin.Beats // when it was heard
	Redelivered   uint16        // in this wake-up
	Reach         checkin.Reach // the evidence that it listens between its messages
	NotResponding bool          // it has left a request unanswered despite that evidence
	Suspended     bool          // the device is refused
	Verbose       bool          // each Update is an event
	Unread        bool          // it registered, and the Reads of basics are not over
	Missing       bool          // the alarm for its silence is raised
	Traced        int64         // Unix milliseconds until which its messages are recorded; 0: they are not
	Timer         int64         // Unix milliseconds of the durable timer, 0 for none
	Marks         []observe.Mark
	Answers       []byte // the newest answers, for duplicates (exchange.Answers)

	Signposted bool // the signpost of Path.Peer is ours (until another device takes the address)
	Displaced  bool // another device has taken the address, or the TCP connection has closed
	Asleep     bool // a request timed out since the last message
	SignedOff  bool // the device ended its registration by itself
	Updating   bool // it has a firmware job
	Campaigns  bool // it takes part in any

	Desired    desired.State // of the profile that it keeps
	DesiredDue bool          // that profile asks for a Read, a repair or a change of its alarm

	Rules        bool // alarm rules remember something of it
	RulesSilence bool // one of them has raised an alarm for silence
	Located      bool // a decoder has found its position in a payload

	AsGateway GatewayRole
	Overdue   bool // an end device has been silent for too long, and its gateway was not heard since

	// Of endpoints that DTLS protects.
	Bare     bool        // there is no registration record: the endpoint has credentials, and perhaps a session
	Secured  bool        // it has credentials: plain CoAP is refused
	KeyPair  KeyPairMode // of those credentials
	Unproven bool        // Path is new, and nothing was heard from there since

	// SecretApart says that the stored record does not contain Secret, which has a record of its own
	// (wire.ClassSecret). Parse then leaves Secret nil; see LoadSecret.
	SecretApart bool

	RoundTrip exchange.RoundTrip // it fills the padding behind the flags

	StoppedAt int64 // the Unix nanoseconds at which its clock stood still when its last values were erased, or 0

	Data    []byte // what its next report must know (history.Mark), nil for nothing
	Session []byte // state of the session (session.AppendState), nil for none
	Secret  []byte // its secret (session.AppendSecret), sealed; nil where Session is

	Gateway ids.Endpoint // of an end device, 0 for all others

	Traffic traffic.Usage
}

// MayRedeliver reports whether the device may get another operation again in this wake-up, given Config.MaxPending.
// The limit is never higher than the field Redelivered can count.
func (c *Contact) MayRedeliver(maxPending int) bool {
	return int(c.Redelivered) < min(maxPending, math.MaxUint16)
}

// isConnected reports whether a device with credentials has a connection over which it can be reached.
func (c *Contact) isConnected() bool { return c.Session != nil }

// beforeRegistration returns the part of the contact that a device can have without a registration record: the flags of
// its credentials, its connection and the times at which it was heard.
func (c *Contact) beforeRegistration() Contact {
	return Contact{
		Secured: c.Secured, KeyPair: c.KeyPair, LastContact: c.LastContact, LastUpdate: c.LastUpdate,
		Path: c.Path, Unproven: c.Unproven, Session: c.Session, Secret: c.Secret, SecretApart: c.SecretApart,
		Traffic: c.Traffic,
	}
}

// Versions of the record. A later one is written where there is something that the one
// before it cannot say; the third belongs to the second format level, the fourth to the third, and the fifth to the fourth.
const (
	contactVersion1 = 1
	contactVersion2 = 2
	contactVersion3 = 3
	contactVersion4 = 4
	contactVersion5 = 5
	contactVersion6 = 6 // from format level 9 on
)

// Second byte of flags, from version 2 on.
const (
	contactBare byte = 1 << iota
	contactSecured
	contactUnproven
	contactSession
	contactNowhere // there is no path: nothing was heard yet
	contactSuspended
	contactVerbose
	contactData // in version 3

	contactMore = contactData - 1 // those of version 2
)

// Third byte of flags, of version 3.
const (
	contactUnread byte = 1 << iota
	contactMissing
	contactSignedOff
	contactBeats
	contactTraced
	contactUpdating

	contactKeyPairShift = iota // the two highest bits are the KeyPairMode; from format level 3 on
)

// Fourth byte of flags, of version 4.
const (
	contactDesired      byte = 7 // the three lowest bits are a desired.State
	contactDesiredDue   byte = 8
	contactCampaigns    byte = 16
	contactRules        byte = 32
	contactRulesSilence byte = 64
	contactLocated      byte = 128
)

// Fifth byte of flags, of version 5.
const (
	contactRole        byte = 3 // the two lowest bits are a GatewayRole
	contactOverdue     byte = 4
	contactEndDevice   byte = 8   // its gateway follows
	contactSecretApart byte = 16  // from format level 5 on
	contactDisplaced   byte = 32  // from format level 5 on
	contactTraffic     byte = 64  // from format level 7 on
	contactRoundTrip   byte = 128 // from format level 7 on
)

// Sixth byte of flags, of version 6.
const (
	contactReach byte = 1 << iota
	contactNotResponding
	contactStoppedAt
)

const (
	contactAsleep byte = 1 << iota
	contactCounts
	contactMarks
	contactSignposted
	contactRegistered
	contactRestore
	contactWindow
	contactQueue
)

// more is the second byte of flags, 0 where version 1 says all.
func (c *Contact) more() byte {
	return flagIf(c.Bare, contactBare) |
		flagIf(c.Secured, contactSecured) |
		flagIf(c.Unproven, contactUnproven) |
		flagIf(c.Session != nil, contactSession) |
		flagIf(c.Path.IsZero(), contactNowhere) |
		flagIf(c.Suspended, contactSuspended) |
		flagIf(c.Verbose, contactVerbose) |
		flagIf(len(c.Data) > 0, contactData)
}

// last is the third byte of flags.
func (c *Contact) last() byte {
	return flagIf(c.Unread, contactUnread) |
		flagIf(c.Missing, contactMissing) |
		flagIf(c.SignedOff, contactSignedOff) |
		flagIf(!c.Beats.IsZero(), contactBeats) |
		flagIf(c.Traced != 0, contactTraced) |
		flagIf(c.Updating, contactUpdating) |
		byte(c.KeyPair)<<contactKeyPairShift
}

// fourth is the fourth byte of flags, 0 where version 3 says all.
func (c *Contact) fourth() byte {
	return byte(c.Desired) |
		flagIf(c.DesiredDue, contactDesiredDue) |
		flagIf(c.Campaigns, contactCampaigns) |
		flagIf(c.Rules, contactRules) |
		flagIf(c.Located, contactLocated) |
		flagIf(c.RulesSilence, contactRulesSilence)
}

// parseFourth reports whether it knows all flags.
func (c *Contact) parseFourth(flags byte) bool {
	c.Desired, c.DesiredDue = desired.State(flags&contactDesired), flags&contactDesiredDue != 0
	c.Campaigns = flags&contactCampaigns != 0
	c.Rules, c.RulesSilence = flags&contactRules != 0, flags&contactRulesSilence != 0
	c.Located = flags&contactLocated != 0
	return c.Desired.Valid()
}

// fifth is the fifth byte of flags, 0 where version 4 says all.
func (c *Contact) fifth() byte {
	flags := byte(c.AsGateway)
	if c.Gateway != 0 {
		flags = contactEndDevice
	}
	if c.Gateway != 0 && c.Overdue {
		flags |= contactOverdue
	}
	return flags | flagIf(c.SecretApart, contactSecretApart) | flagIf(c.Displaced, contactDisplaced) |
		flagIf(c.Traffic.Month != 0, contactTraffic) | flagIf(c.RoundTrip != exchange.RoundTrip{}, contactRoundTrip)
}

// appendFifth appends the fields that the fifth byte of flags announces.
func (c *Contact) appendFifth(dst []byte, flags byte) []byte {
	if flags&contactEndDevice != 0 {
		dst = c.Gateway.Append(dst)
	}
	if flags&contactTraffic != 0 {
		dst = c.Traffic.Append(dst)
	}
	if flags&contactRoundTrip != 0 {
		for _, n := range [...]uint16{c.RoundTrip.Smoothed, c.RoundTrip.Variation, c.RoundTrip.Weak} {
			dst = binary.BigEndian.AppendUint16(dst, n)
		}
	}
	return dst
}

// parseFifth reads that byte and what it announces. It reports whether Append could have written them.
func (c *Contact) parseFifth(f *wire.Fields) bool {
	flags := f.Byte()
	c.AsGateway, c.Overdue = GatewayRole(flags&contactRole), flags&contactOverdue != 0
	c.SecretApart, c.Displaced = flags&contactSecretApart != 0, flags&contactDisplaced != 0
	if flags&contactEndDevice != 0 {
		c.Gateway = ids.Endpoint(f.Uint64())
	}
	if flags&contactTraffic != 0 {
		c.Traffic.Parse(f)
	}
	if flags&contactRoundTrip != 0 {
		c.RoundTrip = exchange.RoundTrip{Smoothed: f.Uint16(), Variation: f.Uint16(), Weak: f.Uint16()}
	}
	return flags == c.fifth()
}

// sixth is the sixth byte of flags, 0 where version 5 says all.
func (c *Contact) sixth() byte {
	return flagIf(c.Reach != 0, contactReach) | flagIf(c.NotResponding, contactNotResponding) | flagIf(c.StoppedAt != 0, contactStoppedAt)
}

// appendSixth appends that byte and the fields that it announces.
func (c *Contact) appendSixth(dst []byte, flags byte) []byte {
	dst = append(dst, flags)
	if flags&contactReach != 0 {
		dst = append(dst, byte(c.Reach))
	}
	if flags&contactStoppedAt != 0 {
		dst = binary.AppendVarint(dst, c.StoppedAt)
	}
	return dst
}

// parseSixth reads what appendSixth has written. It reports whether Append could have written it.
func (c *Contact) parseSixth(f *wire.Fields) bool {
	flags := f.Byte()
	c.NotResponding = flags&contactNotResponding != 0
	if flags&contactReach != 0 {
		c.Reach = checkin.Reach(f.Byte())
	}
	if flags&contactStoppedAt != 0 {
		c.StoppedAt = f.Varint()
	}
	return flags != 0 && flags == c.sixth() && c.Reach <= checkin.MaxReach
}
