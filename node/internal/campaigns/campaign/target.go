package campaign

import (
	"fmt"
	"slices"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/participant"
)

// Target is one device in the books of a campaign.
type Target struct {
	Device ids.Object `json:"device"`
	Wave   int        `json:"wave"`
	Traits Traits     `json:"traits"`
	// SetAside says that a resume has accepted its present failure, or that it was removed while silent.
	// Excluded accepts all that may come.
	SetAside bool `json:"setAside,omitempty"`
	Excluded bool `json:"excluded,omitempty"`
	participant.Progress
}

// IsBad reports a device that is silent, has failed, or waits for a retry.
func (t *Target) IsBad() bool {
	return t.State == participant.Silent || t.State == participant.Failed || t.Has(participant.Retrying)
}

// IsOpen reports a device that may still be told to install.
func (t *Target) IsOpen() bool { return t.State <= participant.Running }

func (t *Target) isAside() bool { return t.SetAside || t.Excluded }

// Apply takes a report. One without an attempt does not come from the endpoint, and so counts only
// for a device that has not joined.
func (t *Target) Apply(p participant.Progress) {
	if p.Attempt == 0 && t.Joined() {
		return
	}
	removedBad := p.State == participant.Removed && (t.State == participant.Silent || t.SetAside)
	t.Progress = p
	t.SetAside = t.SetAside && t.IsBad() || removedBad
}

// Bin is where a target stands in the index of its shard. The numbers are stored.
type Bin byte

// A Bin is a participant.State with these bits.
const (
	binWaits Bin = 0x10 // Retrying or Watched
	binAside Bin = 0x20 // bad, and the stop rule does not count it

	// Unjoined is the bin of devices that have not been handed to their endpoints.
	Unjoined = Bin(participant.Planned)
)

// Bins that are sampled, to find what bad devices share.
var (
	BadBins       = []Bin{Bin(participant.Silent), Bin(participant.Failed), Bin(participant.Planned) | binWaits}
	SucceededBins = []Bin{Bin(participant.Succeeded) | binWaits, Bin(participant.Succeeded)}
	UntriedBins   = []Bin{Bin(participant.Asleep), Bin(participant.Running), Unjoined}
)

// Bin returns the target's place in the index.
func (t *Target) Bin() Bin {
	b := Bin(t.State)
	if t.Has(participant.Retrying | participant.Watched) {
		b |= binWaits
	}
	if t.IsBad() && t.isAside() {
		b |= binAside
	}
	return b
}

// Bins returns those that may hold devices which the filter wants, in ascending order.
func (f *DeviceFilter) Bins() (bins []Bin) {
	for _, bits := range []Bin{0, binWaits, binAside, binAside | binWaits} {
		for s := range participant.States {
			hasNoCause := Bin(s)|bits == Unjoined || s == participant.Asleep || s == participant.Running || s == participant.Succeeded
			if f.wantsState(s) && (f.Cause == "" || !hasNoCause) {
				bins = append(bins, Bin(s)|bits)
			}
		}
	}
	return bins
}

func (f *DeviceFilter) wantsState(s participant.State) bool {
	return len(f.States) == 0 || slices.Contains(f.States, s)
}

// Matches reports that the filter wants a target.
func (f *DeviceFilter) Matches(t *Target) bool {
	return f.wantsState(t.State) && (f.Wave == nil || *f.Wave == t.Wave) && (f.Cause == "" || f.Cause == t.Cause)
}

// Show is the target in the shape of the API, without what its operation says.
func (t *Target) Show() Device {
	d := Device{
		ID: t.Device.String(), Wave: t.Wave, State: t.State.String(), Since: t.Since.UTC(), Attempt: int(t.Attempt),
		Already: t.Has(participant.Already), Watched: t.Has(participant.Watched), Unheard: t.Has(participant.Unheard),
		SetAside: t.IsBad() && t.isAside(), Cause: t.Cause, Reason: t.Reason, Traits: t.Traits,
	}
	if t.Operation != 0 {
		d.Operation = t.Operation.String()
	}
	return d
}

const (
	targetVersion = 1

	flagSetAside = 1
	flagExcluded = 2
)

// Record is the stored form (docs/formats/campaigns.md).
func (t *Target) Record() []byte {
	var flags byte
	if t.SetAside {
		flags |= flagSetAside
	}
	if t.Excluded {
		flags |= flagExcluded
	}
	b := []byte{targetVersion, byte(t.Wave), flags}
	for _, text := range []string{t.Traits.Hardware, t.Traits.Revision, t.Traits.Firmware, t.Traits.Type, t.Traits.Cell} {
		b = wire.AppendText(b, text)
	}
	return t.Progress.Append(b)
}

// ParseTarget reads what Record wrote.
func ParseTarget(device ids.Object, record []byte) (t Target, err error) {
	f := wire.NewFields(record)
	version, wave, flags := f.Byte(), f.Byte(), f.Byte()
	t = Target{
		Device: device, Wave: int(wave), SetAside: flags&flagSetAside != 0, Excluded: flags&flagExcluded != 0,
		Traits: Traits{Hardware: f.Text(), Revision: f.Text(), Firmware: f.Text(), Type: f.Text(), Cell: f.Text()},
	}
	if t.Progress, _, err = participant.ParseProgress(f.Rest()); err != nil || f.CutOff() || version != targetVersion {
		return Target{}, fmt.Errorf("campaign: the record of device %s: %w", device, wire.ErrFields)
	}
	return t, nil
}
