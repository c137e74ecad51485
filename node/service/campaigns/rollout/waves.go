package rollout

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"regexp"
	"slices"

	"dormouse/actors/campaign"
	"dormouse/codec/platform"
)

// Filters returns the search filters to evaluate for each device of a campaign, in this order: the plan's
// requirements, the filter of each wave, and the exclusions. Some filters may be empty. [Plan.Dismissal] and
// [Plan.WaveOf] expect the results in the same order in Facts.Misses.
func (p *Plan) Filters(exclusions []string) []string {
	filters := []string{p.Requires}
	for _, w := range p.Waves {
		filters = append(filters, w.Filter)
	}
	return append(filters, exclusions...)
}

// miss returns the device's result for one of the campaign's search filters, given by its index in
// Plan.Filters. The result word is the first search term that the device does not match, or "" if the device
// matches. The result asked is false if that filter was not evaluated for the device.
func (f *Facts) miss(search int) (word string, asked bool) {
	if search >= len(f.Misses) {
		return "", false
	}
	return f.Misses[search], true
}

func (f *Facts) meets(search int) bool {
	word, asked := f.miss(search)
	return asked && word == ""
}

// Dismissal returns the reason why the campaign must skip the device, or nil if the device qualifies. The
// server may not have read basic resources such as the device's hardware and firmware version yet
// (Facts.Unread). Requirements on those resources are then checked later, when the device asks for permission
// to update.
func (p *Plan) Dismissal(f *Facts, exclusions []string) *campaign.Dismissal {
	for i, filter := range exclusions {
		if f.meets(1 + len(p.Waves) + i) {
			return skip(campaign.Excluded, "The device was excluded by the filter "+filter+".")
		}
	}
	if word, _ := f.miss(1 + len(p.Waves) + len(exclusions)); word != "" {
		return skip(campaign.Excluded, "The device was excluded by the term "+word+" of the campaign's targets.")
	}
	switch word, _ := f.miss(0); {
	case f.FollowsExclusion:
		return skip(campaign.Excluded, "The device has replaced one that was excluded by its ID.")
	case f.Replaced:
		return skip(campaign.Replaced, ReplacedReason)
	case f.RetriedBy != 0:
		return skip(campaign.Taken, fmt.Sprintf("The device has already succeeded in campaign %d, or is still pending in that campaign.", f.RetriedBy))
	case !f.LwM2M:
		return skip(campaign.Unfit, "The device is not an LwM2M device.")
	case f.EndDevice:
		return skip(campaign.Unfit, "The device is an end device behind a gateway. End devices support bulk operations, but not campaigns.")
	case f.NoFirmware && p.Kind() == campaign.Firmware && p.SoftwareUpdate() == nil: // a software update checks this when it runs
		return skip(campaign.Unfit, "The device cannot receive firmware updates: it has no Firmware Update object (5), or firmware updates are disabled for it.")
	case f.Lacks != "":
		return skip(campaign.Unfit, "The device does not have the object instance "+f.Lacks+", which the profile requires.")
	case word != "" && !(f.Unread && basicResourceTerm.MatchString(word)):
		return skip(campaign.Unfit, describeUnmet(word))
	}
	return nil
}

// DismissalAtTurn is like Dismissal when the device's turn has come, and the server has read all that it can from the device.
// It also skips a device that an exclusion may cover.
func (p *Plan) DismissalAtTurn(f Facts, exclusions []string) *campaign.Dismissal {
	f.Unread = false
	d := p.Dismissal(&f, exclusions)
	if d == nil && f.Doubt != "" {
		return skip(campaign.Excluded, SparedReason+": "+f.Doubt+".")
	}
	return d
}

// ExpectedDismissal is like DismissalAtTurn before the device's turn. It expects that an unread device will then qualify.
func (p *Plan) ExpectedDismissal(f *Facts, exclusions []string) *campaign.Dismissal {
	if f.Unread {
		return p.Dismissal(f, exclusions)
	}
	return p.DismissalAtTurn(*f, exclusions)
}

// TakesImage reports whether the firmware image at url may be installed on a device of this type. The URL can
// carry a list of allowed device types (see platform.CutPin). Without such a list, the result is true.
func (f *Facts) TakesImage(url string) bool {
	_, pin, _ := platform.CutPin(url)
	return len(pin.DeviceTypes) == 0 || slices.Contains(pin.DeviceTypes, f.Type)
}

// basicResourceTerm matches the search terms whose values the server reads from a device after the device
// has registered.
var basicResourceTerm = regexp.MustCompile(`(?i)^(hw|hwrev|fw|cell|battery):`)

func skip(cause campaign.Cause, reason string) *campaign.Dismissal {
	return &campaign.Dismissal{State: campaign.Skipped, Cause: cause, Reason: campaign.ClipReason(reason)}
}

// WaveOf returns the number of the wave, counted from 1, for a device that is not a canary device. Each
// device gets a pseudo-random percentile from a hash of the campaign's ID and its own ID. The device belongs
// to the first wave whose filter it matches, or whose cumulative percentage exceeds that percentile.
func (p *Plan) WaveOf(id int64, f *Facts) int {
	hash := sha256.Sum256(f.ID.Append(binary.BigEndian.AppendUint64(nil, uint64(id))))
	percentile := 100 * float64(binary.BigEndian.Uint32(hash[:])) / (1 << 32)
	for i, w := range p.Waves {
		if w.Filter != "" && f.meets(1+i) || percentile < w.Percent {
			return 1 + i
		}
	}
	return len(p.Waves)
}
