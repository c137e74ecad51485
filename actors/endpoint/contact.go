package endpoint

import (
	"encoding/binary"
	"time"

	"dormouse/actors/observe"
	"dormouse/codec/ids"
	"dormouse/codec/rhythm"
	"dormouse/codec/wire"
	"dormouse/internal/desired"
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

	MessageID   uint16       // the last one that we used towards the device
	Active      uint32       // operations that have not ended
	Redelivered uint32       // in this wake-up
	Values      uint32       // resources with a last value
	Beats       rhythm.Beats // when it was heard; zero before format level 2
	Suspended   bool         // the device is refused
	Verbose     bool         // each Update is an event
	Unread      bool         // it registered, and the Reads of basics are not over
	Missing     bool         // the alarm for its silence is raised
	Traced      int64        // Unix milliseconds until which its messages are recorded; 0: they are not
	Timer       int64        // Unix milliseconds of the durable timer, 0 for none
	Marks       []observe.Mark
	Answers     []byte // the newest answers, for duplicates (exchange.Answers)

	Signposted bool // the signpost of Path.Peer is ours (until another device takes the address)
	Asleep     bool // a request timed out since the last message
	SignedOff  bool // the device ended its registration by itself
	Updating   bool // it has a firmware job
	Campaigns  bool // it takes part in any

	Desired    desired.State // of the profile that it keeps
	DesiredDue bool          // that profile asks for a Read, a repair or a change of its alarm

	Rules        bool // alarm rules remember something of it; from format level 4 on
	RulesSilence bool // one of them has raised an alarm for silence
	Located      bool // a decoder has found its position in a payload; from format level 4 on

	AsGateway GatewayRole // from format level 4 on
	Overdue   bool        // an end device has been silent for too long, and its gateway was not heard since

	// Of endpoints that DTLS protects.
	Bare     bool        // there is no registration record: the endpoint has credentials, and perhaps a session
	Secured  bool        // it has credentials: plain CoAP is refused
	KeyPair  KeyPairMode // of those credentials
	Unproven bool        // Path is new, and nothing was heard from there since
	Data     []byte      // what its next report must know (history.Mark), nil for nothing
	Session  []byte      // state of the session (session.AppendState), nil for none
	Secret   []byte      // its secret (session.AppendSecret), sealed; nil where Session is

	Gateway ids.Endpoint // of an end device, 0 for all others; from format level 4 on
}

// Versions of the record. A later one is written where there is something that the one
// before it cannot say; the third belongs to the second format level, the fourth to the third, and the fifth to the fourth.
const (
	contactVersion1 = 1
	contactVersion2 = 2
	contactVersion3 = 3
	contactVersion4 = 4
	contactVersion5 = 5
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

// seenMarksTag is that of marks with fingerprints, from format level 4 on.
const seenMarksTag = 1

// storedAnswers is how many answers the record keeps: a device has one or two
// exchanges under way. The memory keeps more while the device is awake.
const storedAnswers = 2

// Append appends the stored form (docs/formats/endpoint.md). Times are whole
// milliseconds; LastUpdate is kept as its distance from LastContact.
func (c *Contact) Append(dst []byte) []byte {
	var flags byte
	if c.Asleep {
		flags |= contactAsleep
	}
	if c.Signposted {
		flags |= contactSignposted
	}
	if c.Registered {
		flags |= contactRegistered
	}
	if c.Restore {
		flags |= contactRestore
	}
	if c.HasWindow {
		flags |= contactWindow
	}
	if c.Queue {
		flags |= contactQueue
	}
	if c.Active|c.Redelivered|c.Values != 0 {
		flags |= contactCounts
	}
	if len(c.Marks) > 0 {
		flags |= contactMarks
	}
	if more, last, fourth := c.more(), c.last(), c.fourth(); c.Gateway != 0 || c.AsGateway != NoGateway {
		dst = c.appendGateway(append(dst, contactVersion5, flags, more, last, fourth))
	} else if fourth != 0 {
		dst = append(dst, contactVersion4, flags, more, last, fourth)
	} else if more&contactData != 0 || last != 0 {
		dst = append(dst, contactVersion3, flags, more, last)
	} else if more != 0 {
		dst = append(dst, contactVersion2, flags, more)
	} else {
		dst = append(dst, contactVersion1, flags)
	}
	dst = wire.AppendTime(dst, c.LastContact)
	dst = binary.AppendVarint(dst, c.LastContact.UnixMilli()-c.LastUpdate.UnixMilli())
	if !c.Path.IsZero() {
		dst = c.Path.Append(dst)
	}
	dst = binary.BigEndian.AppendUint16(dst, c.Count)
	dst = binary.AppendUvarint(dst, uint64(c.Lifetime))
	if c.HasWindow {
		dst = binary.AppendUvarint(dst, uint64(c.Window.Milliseconds()))
	}
	dst = binary.BigEndian.AppendUint16(dst, c.MessageID)
	dst = binary.AppendVarint(dst, c.Timer)
	if flags&contactCounts != 0 {
		dst = binary.AppendUvarint(dst, uint64(c.Active))
		dst = binary.AppendUvarint(dst, uint64(c.Redelivered))
		dst = binary.AppendUvarint(dst, uint64(c.Values))
	}
	if observe.AnySeen(c.Marks) {
		dst = section(dst, seenMarksTag, func(b []byte) []byte { return observe.AppendSeenMarks(b, c.Marks) })
	} else if flags&contactMarks != 0 {
		dst = section(dst, 0, func(b []byte) []byte { return observe.AppendMarks(b, c.Marks) })
	}
	if !c.Beats.IsZero() {
		dst = c.Beats.Append(dst)
	}
	if c.Traced != 0 {
		dst = binary.AppendVarint(dst, c.Traced)
	}
	if len(c.Data) > 0 {
		dst = append(append(dst, byte(len(c.Data))), c.Data...)
	}
	if c.Session != nil {
		dst = append(append(dst, byte(len(c.Session))), c.Session...)
		dst = append(binary.AppendUvarint(dst, uint64(len(c.Secret))), c.Secret...)
	}
	return append(dst, c.Answers...)
}

// more is the second byte of flags, 0 where version 1 says all.
func (c *Contact) more() (flags byte) {
	for _, f := range [...]struct {
		set  bool
		flag byte
	}{{c.Bare, contactBare}, {c.Secured, contactSecured}, {c.Unproven, contactUnproven}, {c.Session != nil, contactSession}, {c.Path.IsZero(), contactNowhere}, {c.Suspended, contactSuspended}, {c.Verbose, contactVerbose}, {len(c.Data) > 0, contactData}} {
		if f.set {
			flags |= f.flag
		}
	}
	return flags
}

// last is the third byte of flags.
func (c *Contact) last() (flags byte) {
	if c.Unread {
		flags |= contactUnread
	}
	if c.Missing {
		flags |= contactMissing
	}
	if c.SignedOff {
		flags |= contactSignedOff
	}
	if !c.Beats.IsZero() {
		flags |= contactBeats
	}
	if c.Traced != 0 {
		flags |= contactTraced
	}
	if c.Updating {
		flags |= contactUpdating
	}
	return flags | byte(c.KeyPair)<<contactKeyPairShift
}

// fourth is the fourth byte of flags, 0 where version 3 says all.
func (c *Contact) fourth() byte {
	flags := byte(c.Desired)
	if c.DesiredDue {
		flags |= contactDesiredDue
	}
	if c.Campaigns {
		flags |= contactCampaigns
	}
	if c.Rules {
		flags |= contactRules
	}
	if c.Located {
		flags |= contactLocated
	}
	if c.RulesSilence {
		flags |= contactRulesSilence
	}
	return flags
}

// parseFourth reports whether it knows all flags.
func (c *Contact) parseFourth(flags byte) bool {
	c.Desired, c.DesiredDue = desired.State(flags&contactDesired), flags&contactDesiredDue != 0
	c.Campaigns = flags&contactCampaigns != 0
	c.Rules, c.RulesSilence = flags&contactRules != 0, flags&contactRulesSilence != 0
	c.Located = flags&contactLocated != 0
	return c.Desired.Valid()
}

// Parse reads what Append wrote into c. Answers, Data, Session and Secret alias b.
func (c *Contact) Parse(b []byte) error {
	*c = Contact{}
	f := wire.NewFields(b)
	version, flags, more, last := f.Byte(), f.Byte(), byte(0), byte(0)
	if version != contactVersion1 {
		more = f.Byte()
	}
	if version < contactVersion1 || version > contactVersion5 || version < contactVersion3 && more&^contactMore != 0 {
		return ErrRecord
	}
	if version >= contactVersion3 {
		last = f.Byte()
		if c.KeyPair = KeyPairMode(last >> contactKeyPairShift); c.KeyPair != 0 && more&contactSecured == 0 {
			return ErrRecord
		}
		c.Unread, c.Missing, c.SignedOff = last&contactUnread != 0, last&contactMissing != 0, last&contactSignedOff != 0
		c.Updating = last&contactUpdating != 0
	}
	if version >= contactVersion4 && !c.parseFourth(f.Byte()) || version == contactVersion5 && !c.parseGateway(&f) {
		return ErrRecord
	}
	c.Bare, c.Secured, c.Unproven = more&contactBare != 0, more&contactSecured != 0, more&contactUnproven != 0
	c.Suspended, c.Verbose = more&contactSuspended != 0, more&contactVerbose != 0
	c.Asleep, c.Signposted = flags&contactAsleep != 0, flags&contactSignposted != 0
	c.LastContact = f.Time()
	c.LastUpdate = time.UnixMilli(c.LastContact.UnixMilli() - f.Varint())
	if more&contactNowhere == 0 {
		path, n, err := wire.ParseReturnPath(f.Peek())
		if err != nil {
			return ErrRecord
		}
		f.Cut(n)
		c.Path = path
	}
	c.Registered, c.Restore = flags&contactRegistered != 0, flags&contactRestore != 0
	c.Count, c.Lifetime = f.Uint16(), int64(f.Uvarint())
	c.HasWindow, c.Queue = flags&contactWindow != 0, flags&contactQueue != 0
	if c.HasWindow {
		c.Window = time.Duration(f.Uvarint()) * time.Millisecond
	}
	c.MessageID, c.Timer = f.Uint16(), f.Varint()
	if flags&contactCounts != 0 {
		c.Active, c.Redelivered, c.Values = uint32(f.Uvarint()), uint32(f.Uvarint()), uint32(f.Uvarint())
	}
	if flags&contactMarks != 0 {
		tag, body, ok := f.Section()
		if tag == seenMarksTag {
			c.Marks = observe.ParseSeenMarks(&body)
		} else {
			c.Marks = observe.ParseMarks(&body)
		}
		if !ok || body.Err() != nil {
			return ErrRecord
		}
	}
	if last&contactBeats != 0 {
		n, err := c.Beats.Parse(f.Peek())
		if err != nil {
			return ErrRecord
		}
		f.Cut(n)
	}
	if last&contactTraced != 0 {
		c.Traced = f.Varint()
	}
	if more&contactData != 0 {
		c.Data = f.Cut(int(f.Byte()))
	}
	if more&contactSession != 0 {
		c.Session = f.Cut(int(f.Byte()))
		c.Secret = f.Bytes()
	}
	c.Answers = f.Rest()
	if f.Err() != nil {
		return ErrRecord
	}
	return nil
}
