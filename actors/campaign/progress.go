package campaign

import (
	"encoding/binary"
	"fmt"
	"strings"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// State is the state of a device in a campaign. Each device is counted in exactly one state. The
// numeric values are stored, so they must not change.
type State uint8

// The states of a device in a campaign. States is the number of states.
const (
	Planned State = iota // no operation exists: the device's wave has not started, or a retry is pending
	Asleep               // the operation is open, but the device is not listening, or is in queue mode and waits to begin
	Running              // the operation is open, and the device is listening or downloading
	Silent               // not heard since it was told to install, or late or lost during monitoring
	Succeeded
	Failed
	Skipped   // the device is unsuitable, was excluded, or was taken over by another campaign
	Cancelled // the campaign was stopped
	Removed   // the device was deleted or moved, or left a dynamic set of targets
	States
)

// StateNames holds the name of each State in the API.
var StateNames = [States]string{"planned", "asleep", "running", "silent", "succeeded", "failed", "skipped", "cancelled", "removed"}

func (s State) String() string { return StateNames[s] }

// Flags is a bit set of details that supplement a device's State. The bit values are stored, so they
// must not change.
type Flags uint16

// The flags of a device in a campaign.
const (
	// Begun means that the device has used the campaign's permission to start its change, in the current
	// attempt or an earlier one.
	Begun Flags = 1 << iota
	// Told means that the server has told the device to install the campaign's change.
	Told
	// Transferring means that the device counts against the campaign's limit of concurrent transfers.
	Transferring
	// Unheard means that the device was told to install and has sent no message since. Such a device counts
	// against the campaign's limit of unconfirmed installations. It still counts in the state Silent, and in
	// the state Failed if the cause is Silence or Stuck.
	Unheard
	// Absent means that the campaign is waiting for a device that is late, lost or suspended, or has never
	// connected. The flag applies only in the state Asleep, before the device has begun its change.
	Absent
	// Already means that the device has Succeeded because it needed no change.
	Already
	// Watched means that the campaign's change has succeeded on the device, but the monitoring period, during
	// which the device can still be counted as failed, has not ended.
	Watched
	// Passed means that the campaign's change has succeeded on the device, and that the device sent a message
	// at the end of the monitoring period that followed.
	Passed
	// Retrying means that the device is back in the state Planned, waiting for the campaign's next attempt to
	// change it.
	Retrying
)

// Progress is the status of one device in a campaign, as its endpoint reports it. The zero value
// describes a device that has not joined the campaign yet.
type Progress struct {
	State     State         `json:"state"`
	Flags     Flags         `json:"flags,omitempty"`
	Attempt   uint8         `json:"attempt,omitempty"`   // starts at 1
	Operation ids.Operation `json:"operation,omitempty"` // the operation of the last attempt; 0 if none was needed
	Permit    uint64        `json:"permit,omitempty"`    // the Number of the last Permit that the device used
	Since     time.Time     `json:"since,omitzero"`      // when the device entered State, in whole milliseconds
	Cell      string        `json:"cell,omitempty"`      // the radio cell while Transferring; "" if unknown
	Cause     Cause         `json:"cause,omitempty"`     // set for Silent and later states except Succeeded, and while Retrying
	Reason    string        `json:"reason,omitempty"`    // a sentence of at most MaxReason bytes
}

// MaxReason is the maximum length of Progress.Reason, in bytes.
const MaxReason = 300

// ClipReason truncates s to at most MaxReason bytes, including a trailing ellipsis, without splitting a
// UTF-8 character.
func ClipReason(s string) string {
	const more = "…"
	if len(s) <= MaxReason {
		return s
	}
	return strings.ToValidUTF8(s[:MaxReason-len(more)], "") + more
}

// Has reports whether at least one of the flags in f is set.
func (p *Progress) Has(f Flags) bool { return p.Flags&f != 0 }

// Joined reports whether the campaign has acted on the device, either by handing it the change to carry out
// or by dismissing it. It is false only in the initial Planned state.
func (p *Progress) Joined() bool { return p.State != Planned || p.Has(Retrying) }

// Final reports whether the device's outcome is final, so that its endpoint will send no further
// progress reports.
func (p *Progress) Final() bool {
	return p.State >= Succeeded && !p.Has(Watched|Unheard) && (p.State != Failed || p.Cause != Silence)
}

const progressVersion = 1

// Append appends the stored encoding of the Progress to dst.
func (p *Progress) Append(dst []byte) []byte {
	dst = append(dst, progressVersion, byte(p.State), p.Attempt)
	dst = binary.AppendUvarint(dst, uint64(p.Flags))
	dst = binary.AppendUvarint(dst, uint64(p.Operation))
	dst = binary.AppendUvarint(dst, p.Permit)
	dst = wire.AppendTime(dst, p.Since)
	for _, text := range []string{p.Cell, string(p.Cause), p.Reason} {
		dst = wire.AppendText(dst, text)
	}
	return dst
}

// ParseProgress decodes a Progress that Progress.Append encoded at the start of b, and returns the
// remaining bytes.
func ParseProgress(b []byte) (p Progress, rest []byte, err error) {
	f := wire.NewFields(b)
	version := f.Byte()
	p = Progress{
		State: State(f.Byte()), Attempt: f.Byte(), Flags: Flags(f.Uvarint()), Operation: ids.Operation(f.Uvarint()),
		Permit: f.Uvarint(), Since: f.Time(), Cell: f.Text(), Cause: Cause(f.Text()), Reason: f.Text(),
	}
	rest = f.Rest()
	if f.CutOff() || version != progressVersion || p.State >= States {
		return Progress{}, nil, fmt.Errorf("cannot decode the stored progress of a device in a campaign: %w", wire.ErrFields)
	}
	return p, rest, nil
}

// Report adds a record with a device's new progress to the batch, for the campaign to read and count.
//
// The argument number is part of the record's key, and must increase with each report of the device in that
// campaign. A new report therefore never overwrites an old one, and the campaign can safely delete the
// reports that it has counted.
func Report(b *wire.Batch, tenant string, campaign int64, device ids.Object, number uint32, p *Progress) {
	key := device.Append(wire.BulkKey(wire.BulkReport, tenant, campaign))
	b.Put(wire.ClassBulk, binary.BigEndian.AppendUint32(key, number), p.Append(nil))
}
