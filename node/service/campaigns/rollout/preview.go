package rollout

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"dormouse/actors/campaign"
	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/internal/util/timing"
)

// Sample is the input for previewing a campaign: the number of devices that the campaign would target, and
// the properties of some or all of those devices.
type Sample struct {
	Now      time.Time
	Campaign int64   // the ID that the campaign would get, which determines each device's wave
	Total    int64   // the number of all target devices
	Facts    []Facts // for all targets or a representative sample, evaluated against Plan.Filters

	Exclusions []string // the exclusion filters of a draft

	Bytes int64  // the size of the image; 0 if unknown
	URL   string // the URL of the image, including its pin; "" if unknown
}

// classifiedSample holds the devices of a Sample, classified by what the plan would do with them.
type classifiedSample struct {
	*Sample
	plan    *Plan
	fit     []Facts // the devices that fit the plan and need the change
	already []Facts
	unfit   map[string]int // the number of skipped devices, by reason
	canary  []Facts
}

// Preview computes what a campaign with this plan would do to the devices that s describes. If s is only a
// sample of the targeted devices, the counts are scaled up so that they add up exactly to s.Total.
func (p *Plan) Preview(s *Sample) Preview {
	e := classifiedSample{Sample: s, plan: p, unfit: map[string]int{}}
	needsChange := p.NeedsChange()
	for _, f := range s.Facts {
		if d := p.ExpectedDismissal(&f, s.Exclusions); d != nil {
			e.unfit[d.Reason]++
		} else if !f.TakesImage(s.URL) {
			e.unfit["The firmware package is for a different type of device."]++
		} else if needsChange(&f) {
			e.fit = append(e.fit, f)
		} else {
			e.already = append(e.already, f)
		}
	}
	v := e.count()
	waves := e.splitIntoWaves(v.Fit, v.Already)
	for _, w := range waves {
		v.Waves = append(v.Waves, w.ToChange+w.Succeeded)
	}
	v.Forecast = p.Forecast(&Outlook{Now: s.Now, Bytes: s.Bytes, Waves: waves})
	v.Warnings = append(e.warnOfDevices(&v), e.warnOfPlan(&v)...)
	return v
}

// apportion divides total into shares that are proportional to parts and add up exactly to total. If
// all parts are zero, all shares are zero.
func apportion(total int64, parts []int) []int64 {
	var sum, soFar, given int64
	for _, n := range parts {
		sum += int64(n)
	}
	shares := make([]int64, len(parts))
	for i, n := range parts {
		soFar += int64(n)
		shares[i] = (total*soFar+sum/2)/max(sum, 1) - given
		given += shares[i]
	}
	return shares
}

// count returns a campaign preview with only the device counts filled in, extrapolated from the sampled
// devices to all targeted devices.
func (e *classifiedSample) count() Preview {
	v := Preview{Plan: *e.plan, Unfit: []UnfitCount{}, Estimated: int64(len(e.Facts)) < e.Total}
	reasons := slices.SortedFunc(maps.Keys(e.unfit), func(a, b string) int { return cmp.Or(e.unfit[b]-e.unfit[a], cmp.Compare(a, b)) })
	parts := []int{len(e.fit), len(e.already)}
	for _, reason := range reasons {
		parts = append(parts, e.unfit[reason])
	}
	counts := apportion(e.Total, parts)
	v.Fit = counts[0]
	v.Already = counts[1]
	v.Total = counts[0] + counts[1]
	for i, n := range counts[2:] {
		v.Unfit = append(v.Unfit, UnfitCount{reasons[i], n})
		v.Total += n
	}
	isFirmware := e.plan.Kind() == campaign.Firmware
	v.Absent = e.countFit(&v, func(f *Facts) bool { return f.Absent })
	v.OutsideWindow = e.countFit(&v, e.missesWindow)
	v.SelfInstalls = e.countFit(&v, func(f *Facts) bool { return f.SelfInstalls && isFirmware })
	if u := e.plan.FirmwareUpdate(); u != nil && u.VersionResource == "" && e.plan.SoftwareUpdate() == nil {
		v.Downgrades = e.countFit(&v, func(f *Facts) bool { return search.IsOlderVersion(u.Version, f.Firmware) })
	}
	return v
}

// countFit estimates how many of the devices that qualify for the campaign (v.Fit) satisfy the predicate
// meets. It extrapolates from the sampled devices.
func (e *classifiedSample) countFit(v *Preview, meets func(*Facts) bool) int64 {
	n := 0
	for i := range e.fit {
		if meets(&e.fit[i]) {
			n++
		}
	}
	return apportion(v.Fit, []int{n, len(e.fit) - n})[0]
}

// missesWindow reports whether a queue-mode device will never be awake during the maintenance window
// within the next DefaultLifetime.
func (e *classifiedSample) missesWindow(f *Facts) bool {
	s := newSimulatedDevice(f, 1, e.plan.Window, e.Now)
	end := e.Now.Add(DefaultLifetime)
	s.at = s.nextListening(e.Now)
	s.awaitWindow(end)
	return e.plan.Window != nil && !f.Absent && !s.at.Before(end)
}

// splitIntoWaves assigns devices to waves for a campaign's preview: it picks the canary devices, and
// distributes the rest over the later waves. The argument fit is the total number of devices that need the
// campaign's change, and the argument already is the number that have the change.
func (e *classifiedSample) splitIntoWaves(fit, already int64) []WaveOutlook {
	var picker Picker
	for _, f := range e.fit {
		picker.Add(f)
	}
	waves := make([]WaveOutlook, 1+len(e.plan.Waves))
	e.canary = picker.Candidates(e.plan.Canary.Size(fit))
	waves[0] = WaveOutlook{ToChange: int64(e.plan.Canary.Size(fit)), Sample: e.canary}
	toChange := make([]int, len(waves))
	succeeded := make([]int, len(waves))
	for _, f := range e.fit {
		// The real canary is picked from all targets. If the sample covers only some of them, the
		// canary's devices therefore also stay in the samples of the later waves.
		if fit > int64(len(e.fit)) || !slices.ContainsFunc(e.canary, func(c Facts) bool { return c.ID == f.ID }) {
			wave := e.plan.WaveOf(e.Campaign, &f)
			waves[wave].Sample = append(waves[wave].Sample, f)
			toChange[wave]++
		}
	}
	for _, f := range e.already {
		succeeded[e.plan.WaveOf(e.Campaign, &f)]++
	}
	for wave, n := range apportion(fit-waves[0].ToChange, toChange) {
		waves[wave].ToChange += n
	}
	for wave, n := range apportion(already, succeeded) {
		waves[wave].Succeeded = n
	}
	return waves
}

// warnings collects the warning sentences of a preview.
type warnings []string

func (w *warnings) add(applies bool, format string, args ...any) {
	if applies {
		*w = append(*w, fmt.Sprintf(format, args...))
	}
}

// warnOfDevices returns the preview's warnings about the target devices, such as devices that are never
// awake during the maintenance window.
func (e *classifiedSample) warnOfDevices(v *Preview) warnings {
	p := e.plan
	w := warnings{}
	w.add(v.Total == 0, "No device matches the campaign's targets.")
	w.add(v.Total > 0 && v.Fit+v.Already == 0, "None of the selected devices is eligible for this change.")
	w.add(v.Fit == 0 && v.Already > 0, "All eligible devices already have the change.")
	if n := e.countFit(v, func(f *Facts) bool { return !f.meets(0) }); p.Requires != "" {
		w.add(n > 0, "The campaign's requirements will be checked later for %s still waiting to be read by the server.", thatAre(n))
	}
	if n := e.countFit(v, func(f *Facts) bool { return f.Doubt != "" }); n > 0 {
		w.add(true, "An exclusion may cover %s still waiting to be read by the server. The campaign decides at each device's turn, "+
			"and spares a device whose fact is still unknown, unless you set includeUnknown.", thatAre(n))
	}
	if v.Downgrades > 0 {
		w.add(true, "The campaign would downgrade %s running a newer version than %s.", thatAre(v.Downgrades), p.FirmwareUpdate().Version)
	}
	w.add(v.SelfInstalls > 0, "Pausing the campaign or closing its maintenance window will not stop %s set to install automatically after the download (/5/0/14).", thatAre(v.SelfInstalls))
	w.add(v.OutsideWindow > 0, "The change will not reach %s never awake during the maintenance window.", thatAre(v.OutsideWindow))
	if n := e.countFit(v, func(f *Facts) bool { return cmp.Or(findZone(f.Zone), findZone(f.Offset)) == nil }); p.Window != nil {
		w.add(n > 0, "The maintenance window uses the time zone %s for %s not known to have a time zone (/3/0/15 or /3/0/14).", p.Window.Zone, thatAre(n))
	}
	if len(e.canary) > 0 {
		present := slices.DeleteFunc(slices.Clone(e.canary), func(f Facts) bool { return f.Absent })
		asleep := slices.DeleteFunc(slices.Clone(present), func(f Facts) bool { return f.Next.Sub(timing.Max(e.Now, p.Start)) <= day })
		w.add(len(present) == 0, "No canary device is expected to check in, so the next wave will have to be opened manually.")
		w.add(len(asleep) > 0, "The canary will have to wait for %s not expected to wake up for more than a day.", thatAre(int64(len(asleep))))
	}
	return w
}

// warnOfPlan returns the preview's warnings about the plan's settings, such as a missing canary or an
// end time in the past.
func (e *classifiedSample) warnOfPlan(v *Preview) (w warnings) {
	p := e.plan
	_, isFile := platform.BinaryOfURL(e.URL)
	w.add(e.URL != "" && !isFile,
		"The firmware image is at an external URL. The campaign cannot ensure that its content stays the same, "+
			"and the limit bytesPerSecond does not apply to these downloads.")
	w.add(v.Fit > 0 && v.Waves[0] == 0, "The campaign has no canary devices, so the first wave opens immediately.")
	w.add(p.Watch == 0, "The campaign has no monitoring period (watch), so a device that rolls back or goes silent after the change counts as a success.")
	w.add(!p.End.IsZero() && !p.End.After(e.Now), "The campaign cannot be started because its end time has passed.")
	w.add(v.Forecast != nil && v.Forecast.Most.IsZero(), "Fewer than %d %% of the devices are expected to have the change by the campaign's end time.", MostPercent)
	for i, wave := range p.Waves {
		w.add(wave.Filter != "" && v.Fit > 0 && v.Waves[1+i] == 0 && !v.Estimated, "Wave %d is empty because none of the remaining devices matches %s.", 1+i, wave.Filter)
	}
	return w
}
