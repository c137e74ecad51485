package campaignwork

import (
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/alarmrule"
	"dormouse/actors/campaign"
	"dormouse/actors/desired"
	"dormouse/actors/firmware"
	"dormouse/codec/lwm2m"
	"dormouse/codec/series"
	"dormouse/internal/util/timing"
)

// After a successful change, a campaign monitors the device for a while. A Part calls this period the
// watch. The functions in this file pass on what the device does during that period.

// followMonitoring shows a part the device's objects, its drift from the campaign's profile, and its alarms. At the end
// of the monitoring period it lets the firmware job finish its verification period, as an Update would.
func (w Work) followMonitoring(now time.Time, p *Part, fx *agenda.Effects) {
	if w.jobOf(p) != nil && p.WatchIsOver(now) && w.host.MayAsk(now) {
		w.host.Firmware().Tell(now, firmware.Updated{}, fx)
	}
	if check := p.Check(); check != nil {
		check.List(w.host.Registration().Objects)
	}
	if p.Keeps() {
		drift := w.host.Profiles().Drift(now)
		if drift != "" {
			p.Fail(campaign.NotKept, drift)
		}
	}
	for _, a := range w.host.OpenAlarms(fx) {
		if !isAboutSilence(a) {
			p.SawAlarm(a)
		}
	}
}

// followAlarms shows the parts the alarms that this event has opened or made more severe.
func (w Work) followAlarms() {
	opened, escalated := w.host.TakeAlarmChanges()
	for _, a := range opened {
		a.Created = timing.Min(a.Created, alarmrule.RaisedAt(&a)) // an upload may describe the time before the change
		for _, p := range w.Parts() {
			if !isAboutSilence(&a) {
				p.SawAlarm(&a)
			}
		}
	}
	for _, a := range escalated {
		for _, p := range w.Parts() {
			if !isAboutSilence(a) {
				p.SawEscalation(a)
			}
		}
	}
}

// isAboutSilence reports whether an alarm makes the device count as silent, rather than as failed.
func isAboutSilence(a *series.Alarm) bool {
	return a.Type == alarmrule.UnavailabilityAlarm || alarmrule.IsSilence(a)
}

// SawValue shows the newest value of a resource to the parts that monitor it as a version.
func (w Work) SawValue(now time.Time, n *lwm2m.Node) {
	for _, p := range w.Parts() {
		if p.WatchesVersion(n.Path) {
			p.SawVersion(now, firmware.VersionText(n.Value))
		}
	}
}

// SettingsChanged tells the parts that monitor a profile about a line of an operation. The paths that the line may have
// changed are read again. A campaign is not responsible for the paths that the line has written, so overwrite is called
// for each monitored setting at such a path.
func (w Work) SettingsChanged(changed, written []lwm2m.Path, overwrite func(*desired.Setting, lwm2m.Path)) {
	for _, p := range w.Parts() {
		check := p.Check()
		if check == nil {
			continue
		}
		for _, path := range changed {
			check.Recheck(path)
		}
		for _, path := range written {
			for s := range check.At(path) {
				overwrite(s, path)
			}
		}
	}
}

// endProfileMonitoring ends the monitoring by older profile campaigns, because a newer profile is being written.
func (w Work) endProfileMonitoring() {
	for _, p := range w.Parts() {
		if p.Terms.Kind == campaign.Profile {
			p.EndWatch()
		}
	}
}
