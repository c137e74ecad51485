package endpoint

import (
	"encoding/binary"
	"time"

	"dormouse/actors/observe"
	"dormouse/codec/wire"
)

// seenMarksTag identifies the encoding of stored observation state that includes fingerprints of received
// notifications. It is used from data format level 4 on.
const seenMarksTag = 1

// renewalMarksTag identifies the encoding of stored observation state that includes notification fingerprints and the
// progress of renewing each observation. It is used from data format level 5 on.
const renewalMarksTag = 2

// learnedMarksTag identifies the encoding of stored observation state that includes all fields. It is used from data
// format level 6 on.
const learnedMarksTag = 3

// flagIf returns flag if set is true, and 0 otherwise.
func flagIf(set bool, flag byte) byte {
	if set {
		return flag
	}
	return 0
}

// Append encodes the contact record and appends it to dst, in the format that docs/formats/endpoint.md describes. Times
// are truncated to milliseconds.
func (c *Contact) Append(dst []byte) []byte {
	flags := flagIf(c.Asleep, contactAsleep) |
		flagIf(c.Signposted, contactSignposted) |
		flagIf(c.Registered, contactRegistered) |
		flagIf(c.Restore, contactRestore) |
		flagIf(c.HasWindow, contactWindow) |
		flagIf(c.Queue, contactQueue) |
		flagIf(c.Active|c.Values != 0 || c.Redelivered != 0, contactCounts) |
		flagIf(len(c.Marks) > 0, contactMarks)
	more := c.more()
	last := c.last()
	fourth := c.fourth()
	fifth := c.fifth()
	sixth := c.sixth()
	if sixth != 0 {
		dst = append(dst, contactVersion6, flags, more, last, fourth, fifth)
		dst = c.appendSixth(c.appendFifth(dst, fifth), sixth)
	} else if fifth != 0 {
		dst = append(dst, contactVersion5, flags, more, last, fourth, fifth)
		dst = c.appendFifth(dst, fifth)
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
	if observe.AnyLearned(c.Marks) {
		dst = section(dst, learnedMarksTag, func(b []byte) []byte { return observe.AppendLearnedMarks(b, c.Marks, c.LastContact) })
	} else if observe.AnyRenewal(c.Marks) {
		dst = section(dst, renewalMarksTag, func(b []byte) []byte { return observe.AppendRenewalMarks(b, c.Marks) })
	} else if observe.AnySeen(c.Marks) {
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
	}
	if c.Session != nil && !c.SecretApart {
		dst = append(binary.AppendUvarint(dst, uint64(len(c.Secret))), c.Secret...)
	}
	return append(dst, c.Answers...)
}

// Parse decodes a contact record that Append has encoded, and overwrites c with it. It returns ErrRecord if b is
// malformed. The fields Answers, Data, Session and Secret point into b, so b must not change while they are in use.
func (c *Contact) Parse(b []byte) error {
	*c = Contact{}
	f := wire.NewFields(b)
	version := f.Byte()
	flags := f.Byte()
	more := byte(0)
	last := byte(0)
	if version != contactVersion1 {
		more = f.Byte()
	}
	if version < contactVersion1 || version > contactVersion6 || version < contactVersion3 && more&^contactMore != 0 {
		return ErrRecord
	}
	if version >= contactVersion3 {
		last = f.Byte()
		c.KeyPair = KeyPairMode(last >> contactKeyPairShift)
		if c.KeyPair != 0 && more&contactSecured == 0 {
			return ErrRecord
		}
		c.Unread = last&contactUnread != 0
		c.Missing = last&contactMissing != 0
		c.SignedOff = last&contactSignedOff != 0
		c.Updating = last&contactUpdating != 0
	}
	if version >= contactVersion4 && !c.parseFourth(f.Byte()) || version >= contactVersion5 && !c.parseFifth(&f) {
		return ErrRecord
	}
	if version == contactVersion5 && c.fifth() == 0 || version == contactVersion6 && !c.parseSixth(&f) {
		return ErrRecord
	}
	c.Bare = more&contactBare != 0
	c.Secured = more&contactSecured != 0
	c.Unproven = more&contactUnproven != 0
	c.Suspended = more&contactSuspended != 0
	c.Verbose = more&contactVerbose != 0
	c.Asleep = flags&contactAsleep != 0
	c.Signposted = flags&contactSignposted != 0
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
	c.Registered = flags&contactRegistered != 0
	c.Restore = flags&contactRestore != 0
	c.Count = f.Uint16()
	c.Lifetime = int64(f.Uvarint())
	c.HasWindow = flags&contactWindow != 0
	c.Queue = flags&contactQueue != 0
	if c.HasWindow {
		c.Window = time.Duration(f.Uvarint()) * time.Millisecond
	}
	c.MessageID = f.Uint16()
	c.Timer = f.Varint()
	if flags&contactCounts != 0 {
		c.Active = uint32(f.Uvarint())
		c.Redelivered = uint16(f.Uvarint())
		c.Values = uint32(f.Uvarint())
	}
	if flags&contactMarks != 0 {
		tag, body, ok := f.Section()
		switch tag {
		case learnedMarksTag:
			c.Marks = observe.ParseLearnedMarks(&body, c.LastContact)
		case renewalMarksTag:
			c.Marks = observe.ParseRenewalMarks(&body)
		case seenMarksTag:
			c.Marks = observe.ParseSeenMarks(&body)
		default:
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
		if !c.SecretApart {
			c.Secret = f.Bytes()
		}
	} else if c.SecretApart {
		return ErrRecord
	}
	c.Answers = f.Rest()
	if f.Err() != nil {
		return ErrRecord
	}
	return nil
}
