package rollout

import (
	"fmt"
	"slices"

	"dormouse/actors/campaign"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// Target is a campaign's record of one device: its wave, its progress, and properties such as its hardware
// and firmware version.
type Target struct {
	Device ids.Object `json:"device"`
	Wave   int        `json:"wave"`
	Traits Traits     `json:"traits"`
	// SetAside makes the stop rule ignore the device's current failure. It is set when the campaign is
	// resumed, or when the device is removed while silent. Excluded makes the stop rule ignore future
	// failures as well.
	SetAside bool `json:"setAside,omitempty"`
	Excluded bool `json:"excluded,omitempty"`
	campaign.Progress
}

// IsBad reports whether the device is silent, has failed, or is waiting for a retry.
func (t *Target) IsBad() bool {
	return t.State == campaign.Silent || t.State == campaign.Failed || t.Has(campaign.Retrying)
}

// IsOpen reports whether the device may still be told to install.
func (t *Target) IsOpen() bool { return t.State <= campaign.Running }

func (t *Target) isAside() bool { return t.SetAside || t.Excluded }

// Apply updates a device's campaign record with a progress report. Once the device has joined the campaign,
// only the device's own state machine may report progress. Apply then ignores reports from elsewhere, which
// it recognizes by their attempt number of 0.
func (t *Target) Apply(p campaign.Progress) {
	if p.Attempt == 0 && t.Joined() {
		return
	}
	removedBad := p.State == campaign.Removed && (t.State == campaign.Silent || t.SetAside)
	t.Progress = p
	t.SetAside = t.SetAside && t.IsBad() || removedBad
}

// Bin is the key by which a shard indexes the devices of a campaign. It combines a device's state in the
// campaign with two flags, binWaits and binAside. The numeric values are stored on disk.
type Bin byte

// A Bin consists of a campaign.State and these flag bits.
const (
	binWaits Bin = 0x10 // the device is Retrying or Watched
	binAside Bin = 0x20 // the device is failed or silent, but the stop rule ignores it

	// Unjoined is the index category of devices that a campaign has selected, but whose state machines have
	// not been told about the campaign yet.
	Unjoined = Bin(campaign.Planned)
)

// These lists hold the index categories of a campaign's failed or silent, successful and untried devices.
// Samples of the three groups are compared to find out what the failing devices have in common.
var (
	BadBins       = []Bin{Bin(campaign.Silent), Bin(campaign.Failed), Bin(campaign.Planned) | binWaits}
	SucceededBins = []Bin{Bin(campaign.Succeeded) | binWaits, Bin(campaign.Succeeded)}
	UntriedBins   = []Bin{Bin(campaign.Asleep), Bin(campaign.Running), Unjoined}
)

// Bin returns the key under which the shard indexes this device's campaign record. The key is derived from
// the device's state.
func (t *Target) Bin() Bin {
	b := Bin(t.State)
	if t.Has(campaign.Retrying | campaign.Watched) {
		b |= binWaits
	}
	if t.IsBad() && t.isAside() {
		b |= binAside
	}
	return b
}

// Bins returns the parts of a campaign's device index (see [Bin]) that must be scanned to find all devices
// that match the filter, in ascending order.
func (f *DeviceFilter) Bins() (bins []Bin) {
	for _, bits := range []Bin{0, binWaits, binAside, binAside | binWaits} {
		for s := range campaign.States {
			hasNoCause := Bin(s)|bits == Unjoined || s == campaign.Asleep || s == campaign.Running || s == campaign.Succeeded
			if f.wantsState(s) && (f.Cause == "" || !hasNoCause) {
				bins = append(bins, Bin(s)|bits)
			}
		}
	}
	return bins
}

func (f *DeviceFilter) wantsState(s campaign.State) bool {
	return len(f.States) == 0 || slices.Contains(f.States, s)
}

// Matches reports whether the target has the state, wave and cause that the filter asks for.
func (f *DeviceFilter) Matches(t *Target) bool {
	return f.wantsState(t.State) && (f.Wave == nil || *f.Wave == t.Wave) && (f.Cause == "" || f.Cause == t.Cause)
}

// Show returns the API representation of the target. It leaves out the device's name and the details
// that come from the device's operation.
func (t *Target) Show() Device {
	d := Device{
		ID: t.Device.String(), Wave: t.Wave, State: t.State.String(), Since: t.Since.UTC(), Attempt: int(t.Attempt),
		Already: t.Has(campaign.Already), Watched: t.Has(campaign.Watched), Unheard: t.Has(campaign.Unheard),
		SetAside: t.IsBad() && t.isAside(), Cause: string(t.Cause), Reason: t.Reason,
		Hardware: t.Traits.Hardware, Revision: t.Traits.Revision, Firmware: t.Traits.Firmware, Type: t.Traits.Type, Cell: t.Traits.Cell,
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

// Record encodes the target for storage, in the format that docs/formats/campaigns.md describes.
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

// ParseTarget decodes a device's target from a record that Target.Record encoded. It returns an error
// that wraps wire.ErrFields if the record is malformed.
func ParseTarget(device ids.Object, record []byte) (t Target, err error) {
	f := wire.NewFields(record)
	version := f.Byte()
	wave := f.Byte()
	flags := f.Byte()
	t = Target{
		Device: device, Wave: int(wave), SetAside: flags&flagSetAside != 0, Excluded: flags&flagExcluded != 0,
		Traits: Traits{Hardware: f.Text(), Revision: f.Text(), Firmware: f.Text(), Type: f.Text(), Cell: f.Text()},
	}
	t.Progress, _, err = campaign.ParseProgress(f.Rest())
	if err != nil || f.CutOff() || version != targetVersion {
		return Target{}, fmt.Errorf("cannot decode the stored record of device %s: %w", device, wire.ErrFields)
	}
	return t, nil
}
