package campaign

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/participant"
	"dormouse/internal/timing"
)

// Sample is what a preview knows of the targets.
type Sample struct {
	Now      time.Time
	Campaign int64   // the ID that it would get, on which the shares of its waves depend
	Total    int64   // all targets
	Facts    []Facts // of all targets or of a fair part, for the searches of the plan

	Exclusions []string // of a draft

	Bytes int64  // of the image; 0: not known
	URL   string // of the image, with its pin; "": not known
}

// examined is a sample, sorted by what the plan would do.
type examined struct {
	*Sample
	plan    *Plan
	fit     []Facts // they need the change
	already []Facts
	unfit   map[string]int // by reason
	canary  []Facts
}

// Preview says what the plan would do. Where the sample is a part of the targets, it scales the
// counts up so that their sum is exact.
func (p *Plan) Preview(s *Sample) Preview {
	e := examined{Sample: s, plan: p, unfit: map[string]int{}}
	for _, f := range s.Facts {
		if d := p.Dismissal(&f, s.Exclusions); d != nil {
			e.unfit[d.Reason]++
		} else if !f.TakesImage(s.URL) {
			e.unfit["The package is for another type of device."]++
		} else if p.NeedsChange(&f) {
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

// apportion divides total in the proportion of the parts. It returns zeros if these are all zero.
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

func (e *examined) count() Preview {
	v := Preview{Plan: *e.plan, Unfit: []UnfitCount{}, Estimated: int64(len(e.Facts)) < e.Total}
	reasons := slices.SortedFunc(maps.Keys(e.unfit), func(a, b string) int { return cmp.Or(e.unfit[b]-e.unfit[a], cmp.Compare(a, b)) })
	parts := []int{len(e.fit), len(e.already)}
	for _, reason := range reasons {
		parts = append(parts, e.unfit[reason])
	}
	counts := apportion(e.Total, parts)
	v.Fit, v.Already, v.Total = counts[0], counts[1], counts[0]+counts[1]
	for i, n := range counts[2:] {
		v.Unfit, v.Total = append(v.Unfit, UnfitCount{reasons[i], n}), v.Total+n
	}
	isFirmware := e.plan.Kind() == participant.Firmware
	v.Absent = e.countFit(&v, func(f *Facts) bool { return f.Absent })
	v.OutsideWindow = e.countFit(&v, e.missesWindow)
	v.SelfInstalls = e.countFit(&v, func(f *Facts) bool { return f.SelfInstalls && isFirmware })
	return v
}

// countFit estimates how many of the devices that fit meet a condition.
func (e *examined) countFit(v *Preview, meets func(*Facts) bool) int64 {
	n := 0
	for i := range e.fit {
		if meets(&e.fit[i]) {
			n++
		}
	}
	return apportion(v.Fit, []int{n, len(e.fit) - n})[0]
}

// missesWindow reports a sleeper that does not wake inside its window for DefaultLifetime.
func (e *examined) missesWindow(f *Facts) bool {
	s, end := newStandIn(f, 1, e.plan.Window, e.Now), e.Now.Add(DefaultLifetime)
	s.at = s.nextListening(e.Now)
	s.awaitWindow(end)
	return e.plan.Window != nil && !f.Absent && !s.at.Before(end)
}

// splitIntoWaves picks the canary, and spreads the other devices over the further waves.
func (e *examined) splitIntoWaves(fit, already int64) []WaveOutlook {
	var picker Picker
	for _, f := range e.fit {
		picker.Add(f)
	}
	waves := make([]WaveOutlook, 1+len(e.plan.Waves))
	e.canary = picker.Candidates(e.plan.Canary.Size(fit))
	waves[0] = WaveOutlook{ToChange: int64(e.plan.Canary.Size(fit)), Sample: e.canary}
	toChange, succeeded := make([]int, len(waves)), make([]int, len(waves))
	for _, f := range e.fit {
		// A real canary comes of all targets, so the one of a part takes nothing from that part.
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

// warnings are sentences.
type warnings []string

func (w *warnings) add(applies bool, format string, args ...any) {
	if applies {
		*w = append(*w, fmt.Sprintf(format, args...))
	}
}

func (e *examined) warnOfDevices(v *Preview) warnings {
	p, w := e.plan, warnings{}
	w.add(v.Total == 0, "The targets have no device.")
	w.add(v.Total > 0 && v.Fit+v.Already == 0, "No device fits.")
	w.add(v.Fit == 0 && v.Already > 0, "All devices that fit have the change already.")
	if n := e.countFit(v, func(f *Facts) bool { return !f.meets(0) }); p.Requires != "" {
		w.add(n > 0, "The requirements are checked later for %s not read yet.", thatAre(n))
	}
	w.add(v.SelfInstalls > 0, "Neither a pause nor the window holds back %s set to install after the download (/5/0/14).", thatAre(v.SelfInstalls))
	w.add(v.OutsideWindow > 0, "The change will not reach %s never awake inside the window.", thatAre(v.OutsideWindow))
	if n := e.countFit(v, func(f *Facts) bool { return cmp.Or(findZone(f.Zone), findZone(f.Offset)) == nil }); p.Window != nil {
		w.add(n > 0, "The window is in %s for %s not known to have a time zone (/3/0/15 or /3/0/14).", p.Window.Zone, thatAre(n))
	}
	if len(e.canary) > 0 {
		present := slices.DeleteFunc(slices.Clone(e.canary), func(f Facts) bool { return f.Absent })
		asleep := slices.DeleteFunc(slices.Clone(present), func(f Facts) bool { return f.Next.Sub(timing.Max(e.Now, p.Start)) <= day })
		w.add(len(present) == 0, "No device of the canary is expected to check in, so a person must open the next wave.")
		w.add(len(asleep) > 0, "The canary waits for %s asleep for more than a day.", thatAre(int64(len(asleep))))
	}
	return w
}

func (e *examined) warnOfPlan(v *Preview) (w warnings) {
	p := e.plan
	_, isFile := platform.BinaryOfURL(e.URL)
	w.add(e.URL != "" && !isFile,
		"The image is at a foreign URL. Its bytes cannot be pinned, so devices get whatever is there, and bytesPerSecond does not meter them.")
	w.add(v.Fit > 0 && v.Waves[0] == 0, "There is no canary: the first wave opens at once.")
	w.add(p.Watch == 0, "Without a watch, a device that falls back or falls silent after the change counts as a success.")
	w.add(!p.End.IsZero() && !p.End.After(e.Now), "The end has passed, so the campaign cannot be started.")
	w.add(v.Forecast != nil && v.Forecast.Most.IsZero(), "Fewer than %d %% of the devices will have the change by the end.", MostPercent)
	for i, wave := range p.Waves {
		w.add(wave.Filter != "" && v.Fit > 0 && v.Waves[1+i] == 0 && !v.Estimated, "Wave %d has no device: none is left that meets %s.", 1+i, wave.Filter)
	}
	return w
}
