package campaignwork

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"dormouse/actors/campaign"
	"dormouse/actors/desired"
	"dormouse/codec/lwm2m"
	"dormouse/codec/sealedrecord"
	"dormouse/codec/wire"
)

// MaxParts is the maximum number of campaigns in which a device can participate at the same time.
const MaxParts = 32

const (
	recordVersion = 1
	// alarmsVersion is the version of the stored record in which each [Part] is followed by
	// Terms.WatchAlarms. Only campaigns created at format level 4 or higher can have that setting.
	alarmsVersion = 2
	// subjectsVersion is the version of the stored record in which each [Part] is followed by both
	// Terms.WatchAlarms and Part.Subjects. It is used only from format level 4 on.
	subjectsVersion = 3
	// restoredVersion is the version of the stored record in which each [Part] is additionally followed by
	// Terms.AfterRestore and Terms.FirmwareAtBackup. It is used only from format level 5 on.
	restoredVersion = 4
)

var errRecord = fmt.Errorf("cannot decode the stored record of a device's campaigns: %w", wire.ErrFields)

// AppendParts appends the stored encoding of a device's state in each of its campaigns to dst. It uses the lowest
// record version that can represent that state.
func AppendParts(dst []byte, parts []*Part) []byte {
	version := byte(recordVersion)
	if slices.ContainsFunc(parts, func(p *Part) bool { return p.Terms.WatchAlarms != "" }) {
		version = alarmsVersion
	}
	if slices.ContainsFunc(parts, func(p *Part) bool { return p.Subjects != nil }) {
		version = subjectsVersion
	}
	if slices.ContainsFunc(parts, func(p *Part) bool { return p.Terms.AfterRestore }) {
		version = restoredVersion
	}
	dst = append(dst, version)
	for _, p := range parts {
		dst = p.append(dst)
		if version >= alarmsVersion {
			dst = wire.AppendText(dst, string(p.Terms.WatchAlarms))
		}
		if version >= subjectsVersion {
			dst = append(dst, byte(len(p.Subjects))) // the subjects come from one software list, so the count fits a byte
			for _, name := range p.Subjects {
				dst = wire.AppendText(dst, name)
			}
		}
		if version >= restoredVersion {
			dst = appendRestored(dst, &p.Terms)
		}
	}
	return dst
}

func appendRestored(dst []byte, t *campaign.Terms) []byte {
	if !t.AfterRestore {
		return append(dst, 0)
	}
	return wire.AppendText(append(dst, 1), t.FirmwareAtBackup)
}

// ParseParts decodes the parts that AppendParts encoded. The result does not reference b.
func ParseParts(b []byte) (parts []*Part, err error) {
	_, record := sealedrecord.Cut(b)
	f := wire.NewFields(record)
	version := f.Byte()
	if version < recordVersion || version > restoredVersion {
		return nil, errRecord
	}
	for f.Len() > 0 && len(parts) < MaxParts {
		p := parsePart(&f)
		parts = append(parts, p)
		if version >= alarmsVersion {
			p.Terms.WatchAlarms = campaign.AlarmChoice(f.Text())
		}
		if version >= subjectsVersion {
			for range f.Byte() {
				p.Subjects = append(p.Subjects, f.Text())
			}
		}
		if version >= restoredVersion && f.Byte() != 0 {
			p.Terms.AfterRestore = true
			p.Terms.FirmwareAtBackup = f.Text()
		}
	}
	if f.Err() != nil {
		return nil, errRecord
	}
	return parts, nil
}

// optional holds the stored representation of those fields of a Part that may be absent.
type optional struct {
	dismissed   bool
	dismissal   campaign.Dismissal
	versionPath string
	profile     string // the encoded Rollout or, during monitoring, the encoded Check
}

// fields returns pointers to the stored fields of p and o, grouped by type and in their stored order.
// Both encoding and decoding use it.
func (p *Part) fields(o *optional) (flags []*bool, numbers []*int64, times []*time.Time, texts []*string) {
	t := &p.Terms
	return []*bool{&p.superseded, &p.slot, &p.back, &p.reread, &p.checkedIn, &t.Keep, &t.ReportOnly, &o.dismissed},
		[]*int64{&t.Campaign, (*int64)(&t.Watch), (*int64)(&t.SilentAfter), (*int64)(&t.FailAfter), &t.Revision, &p.registers, (*int64)(&p.lastWait), (*int64)(&p.usualGap), &p.misses},
		[]*time.Time{&t.Started, &p.retryAt, &p.toldAt, &p.unheardAt, &p.silentAt, &p.asked, &p.askAt, &p.movedAt, &p.watchEnd, &p.registered, &p.passAt},
		[]*string{
			(*string)(&t.Kind), &o.profile, &p.Command.Text, &p.Command.Extra, &p.Command.Creator, &p.Why, &p.cell,
			(*string)(&o.dismissal.Cause), &o.dismissal.Reason, &o.versionPath, &p.newVersion, &p.escalation,
		}
}

func (p *Part) append(dst []byte) []byte {
	var o optional
	if p.Rollout != nil {
		o.profile = string(p.Rollout.Append(nil))
	} else if p.check != nil {
		o.profile = string(p.check.Append(nil))
	}
	o.dismissed = p.Dismissed()
	if o.dismissed {
		o.dismissal = *p.dismissal
	}
	if p.versionPath != (lwm2m.Path{}) {
		o.versionPath = p.versionPath.String()
	}
	flags, numbers, times, texts := p.fields(&o)
	var bits byte
	for i, on := range flags {
		if *on {
			bits |= 1 << i
		}
	}
	dst = append(p.Progress.Append(dst), byte(p.phase), bits, p.unanswered, byte(o.dismissal.State), byte(len(p.Terms.RetryAfter)))
	for _, wait := range p.Terms.RetryAfter {
		dst = binary.AppendUvarint(dst, uint64(wait))
	}
	dst = binary.AppendUvarint(binary.AppendUvarint(dst, uint64(p.reports)), uint64(p.toldLine))
	for _, n := range numbers {
		dst = binary.AppendUvarint(dst, uint64(*n))
	}
	for _, t := range times {
		dst = wire.AppendTime(dst, *t)
	}
	for _, s := range texts {
		dst = wire.AppendText(dst, *s)
	}
	return dst
}

// parsePart decodes one Part from f. It marks f as failed if the bytes are not a valid Part.
func parsePart(f *wire.Fields) *Part {
	progress, rest, err := campaign.ParseProgress(f.Peek())
	f.Cut(f.Len() - len(rest))
	p := &Part{Progress: progress, reported: progress, phase: phase(f.Byte())}
	o := optional{}
	bits := f.Byte()
	p.unanswered = f.Byte()
	o.dismissal.State = campaign.State(f.Byte())
	for range f.Byte() {
		p.Terms.RetryAfter = append(p.Terms.RetryAfter, time.Duration(f.Uvarint()))
	}
	p.reports = uint32(f.Uvarint())
	p.toldLine = int(f.Uvarint())
	flags, numbers, times, texts := p.fields(&o)
	for i, on := range flags {
		*on = bits&(1<<i) != 0
	}
	for _, n := range numbers {
		*n = int64(f.Uvarint())
	}
	for _, t := range times {
		*t = f.Time()
	}
	for _, s := range texts {
		*s = f.Text()
	}
	switch {
	case o.profile == "" || err != nil:
	case p.Watching():
		p.check, err = desired.ParseCheck([]byte(o.profile))
	default:
		p.Rollout, err = desired.ParseRollout([]byte(o.profile))
	}
	if o.dismissed {
		p.dismissal = &o.dismissal
	}
	if o.versionPath != "" && err == nil {
		p.versionPath, err = lwm2m.ParsePath(o.versionPath)
	}
	hasPause := p.Command.Text == "" || progress.Attempt > 0 && int(progress.Attempt) <= len(p.Terms.RetryAfter)
	if err != nil || !hasPause || p.phase >= phases || p.phase == returning && !o.dismissed || p.unanswered > maxBackoff || o.dismissal.State >= campaign.States {
		f.Fail()
	}
	return p
}

// Claim prevents an older campaign from overwriting a newer change to a device. It identifies the newest
// campaign of one kind that has targeted the device, or the latest single-device update or KeepProfile call.
// Older campaigns of the same kind may no longer change the device.
type Claim struct {
	At       int64 // when the campaign started or the update was created, in Unix milliseconds
	Campaign int64 // the campaign's ID; 0 if the claim does not come from a campaign
}

// ClaimOf returns the [Claim] of the campaign with the settings t. It consists of the campaign's start time
// and ID, which decide which campaign takes precedence on a device.
func ClaimOf(t *campaign.Terms) Claim { return Claim{t.Started.UnixMilli(), t.Campaign} }

// NewerThan reports whether c is newer than other. It compares the times first, and then the campaign
// IDs.
func (c Claim) NewerThan(other Claim) bool {
	return cmp.Or(cmp.Compare(c.At, other.At), cmp.Compare(c.Campaign, other.Campaign)) > 0
}

// Append appends the stored encoding of the Claim to dst.
func (c Claim) Append(dst []byte) []byte {
	return binary.AppendVarint(binary.AppendVarint(append(dst, recordVersion), c.At), c.Campaign)
}

// ParseClaim decodes a Claim that Claim.Append encoded.
func ParseClaim(b []byte) (Claim, error) {
	f := wire.NewFields(b)
	version := f.Byte()
	c := Claim{f.Varint(), f.Varint()}
	if version != recordVersion || f.Err() != nil {
		return Claim{}, errRecord
	}
	return c, nil
}

// CorrectClock passes the stored times to a function that corrects them.
func (p *Part) CorrectClock(correct func(...*time.Time)) {
	_, _, times, _ := p.fields(new(optional))
	correct(append(times, &p.Progress.Since)...)
}
