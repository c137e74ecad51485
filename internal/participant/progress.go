package participant

import (
	"encoding/binary"
	"fmt"
	"strings"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// State is the one count that a device is in. The numbers are stored.
type State uint8

// States.
const (
	Planned State = iota // it has no operation: its wave is closed, or a retry waits
	Asleep               // it has an open operation, and does not listen, or is a sleeper that waits to begin
	Running              // it has an open operation, and listens or downloads
	Silent               // unheard since it was told to install, or late or lost while watched
	Succeeded
	Failed
	Skipped   // it does not fit, was excluded, or another campaign took it
	Cancelled // the campaign was stopped
	Removed   // it was deleted or moved, or left a dynamic target
	States
)

// StateNames are those of the API.
var StateNames = [States]string{"planned", "asleep", "running", "silent", "succeeded", "failed", "skipped", "cancelled", "removed"}

func (s State) String() string { return StateNames[s] }

// Flags say more of a State. The bits are stored.
type Flags uint16

// Flags.
const (
	// Begun: it has used a permit, in this attempt or an earlier one.
	Begun Flags = 1 << iota
	// Told: it was told to install.
	Told
	// Transferring: it holds a slot.
	Transferring
	// Unheard: it was told to install and has not come back. It holds a place, also while it is
	// Silent, and after it has Failed for that or as Stuck.
	Unheard
	// Absent: it is Asleep, has not Begun, and is late, lost, suspended or never seen.
	Absent
	// Already: it has Succeeded, because it needed no change.
	Already
	// Watched: it has Succeeded, and its watch is not over.
	Watched
	// Passed: it has Succeeded, and was heard at the end of its watch.
	Passed
	// Retrying: it is Planned, and waits for its next attempt.
	Retrying
)

// Progress is where a device stands in a campaign. The zero value is a device that has not joined.
type Progress struct {
	State     State         `json:"state"`
	Flags     Flags         `json:"flags,omitempty"`
	Attempt   uint8         `json:"attempt,omitempty"`   // from 1
	Operation ids.Operation `json:"operation,omitempty"` // of the last attempt; 0: it needed none
	Permit    uint64        `json:"permit,omitempty"`    // the Number of the last one that it has used
	Since     time.Time     `json:"since,omitzero"`      // when it came into State, in whole milliseconds
	Cell      string        `json:"cell,omitempty"`      // while Transferring; "": not known
	Cause     Cause         `json:"cause,omitempty"`     // from Silent on, but for Succeeded; also while Retrying
	Reason    string        `json:"reason,omitempty"`    // a sentence of at most MaxReason bytes
}

// MaxReason bounds Progress.Reason, in bytes.
const MaxReason = 300

// ClipReason cuts a sentence to MaxReason, between runes.
func ClipReason(s string) string {
	const more = "…"
	if len(s) <= MaxReason {
		return s
	}
	return strings.ToValidUTF8(s[:MaxReason-len(more)], "") + more
}

// Has reports that one of the flags is set.
func (p *Progress) Has(f Flags) bool { return p.Flags&f != 0 }

// Joined reports that the device has left the plan: it was handed to its endpoint, or dismissed.
func (p *Progress) Joined() bool { return p.State != Planned || p.Has(Retrying) }

// Final reports that the endpoint will say no more.
func (p *Progress) Final() bool {
	return p.State >= Succeeded && !p.Has(Watched|Unheard) && (p.State != Failed || p.Cause != Silence)
}

const progressVersion = 1

// Append appends the stored form.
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

// ParseProgress reads what Append wrote, and returns the bytes behind it.
func ParseProgress(b []byte) (p Progress, rest []byte, err error) {
	f := wire.NewFields(b)
	version := f.Byte()
	p = Progress{
		State: State(f.Byte()), Attempt: f.Byte(), Flags: Flags(f.Uvarint()), Operation: ids.Operation(f.Uvarint()),
		Permit: f.Uvarint(), Since: f.Time(), Cell: f.Text(), Cause: Cause(f.Text()), Reason: f.Text(),
	}
	if rest = f.Rest(); f.CutOff() || version != progressVersion || p.State >= States {
		return Progress{}, nil, fmt.Errorf("participant: the record of a device's progress: %w", wire.ErrFields)
	}
	return p, rest, nil
}

// Report writes a change of a device's progress. Each report of a device in a campaign has a higher
// number than the one before. So the campaign can delete those that it has counted without a race.
func Report(b *wire.Batch, tenant string, campaign int64, device ids.Object, number uint32, p *Progress) {
	key := device.Append(wire.BulkKey(wire.BulkReport, tenant, campaign))
	b.Put(wire.ClassBulk, binary.BigEndian.AppendUint32(key, number), p.Append(nil))
}
