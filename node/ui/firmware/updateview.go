package firmware

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/util/human"
	"dormouse/node/ui/parts/operationview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// updateOperation is an operation that updates firmware.
type updateOperation struct{ operationview.Operation }

// software returns the list of components and packages that the operation updates, or nil for a firmware update.
func (o *updateOperation) software() *platform.SoftwareUpdate {
	fragments := platform.Fragments{{Name: platform.SoftwareFragment, Raw: o.Members[platform.SoftwareFragment]}}
	return fragments.SoftwareUpdate()
}

// progress returns the status of the update. The status is empty before the update has begun.
func (o *updateOperation) progress() *platform.FirmwareStatus {
	return cmp.Or(o.FirmwareStatus, &platform.FirmwareStatus{})
}

// updateView is a firmware update as the page shows it.
type updateView struct {
	ID, Name, By string
	State        web.Look
	Began        words.Moment
	Text, Advice string
	Waits        string
	Phases       []phaseView
	Width        string // CSS width of the progress bar, or "" for no bar
	Bytes, Rate  string
	Ends         words.Moment
	Delivery     string
	Cancellable  bool
	IsList       bool // the update is for a list of components and packages
	Outdated     bool // the device has reported a different version since the update ended
	Progress     platform.FirmwareStatus
}

// isOutdated reports whether the firmware update has ended and the device has since reported a different version.
// runs is the version that the device runs now.
func (o *updateOperation) isOutdated(runs string) bool {
	after := o.progress().VersionNow
	return o.Ended() && o.software() == nil && o.Firmware.VersionResource == "" && after != "" && runs != "" &&
		after != runs
}

// phaseView is one of the five phases of an update.
type phaseView struct {
	Name  string
	State web.Look
	Began words.Moment
	Took  string
	Here  bool
}

var updatePhases = []string{"Prepare", "Download", "Check", "Install", "Report"}

// These are the states that updates and phases have besides those of operations.
var (
	updateRuns      = web.Look{Icon: "s-sent", Kind: "ok", Word: "Under way"}
	updateLate      = web.Look{Icon: "s-late", Kind: "late", Word: "Late"}
	updateCancelled = web.Look{Icon: "s-left", Kind: "idle", Word: "Cancelled"}
	phaseNotBegun   = web.Look{Icon: "s-never", Kind: "idle", Word: "Not started"}
	phaseNotNeeded  = web.Look{Icon: "s-never", Kind: "idle", Word: "Not needed"}
)

// updateViews builds the views of updates, which are given newest first. The current one is the
// oldest that has not ended, or else the newest. runs is the present version of the device.
func updateViews(all []updateOperation, runs string, clock words.Clock) (current *updateView, others []updateView) {
	at := 0
	for i := range all {
		others = append(others, all[i].view(runs, clock))
		if !all[i].Ended() {
			at = i
		}
	}
	if len(others) == 0 {
		return nil, nil
	}
	shown := others[at]
	return &shown, slices.Delete(others, at, at+1)
}

func (o *updateOperation) state() web.Look {
	switch s := o.progress(); {
	case s.State == "CANCELLED" || o.Cancelled():
		return updateCancelled
	case o.Ended():
		return web.OperationLooks[o.Status]
	case s.Late:
		return updateLate
	case s.Waiting != "" || o.Status == "PENDING":
		return web.OperationLooks["PENDING"]
	}
	return updateRuns
}

// view describes an update's state, phases and transfer for the page. runs is the version that the device runs now.
func (o *updateOperation) view(runs string, clock words.Clock) updateView {
	s := o.progress()
	outdated := o.isOutdated(runs)
	u := updateView{
		ID: o.ID,
		Name: cmp.Or(strings.TrimSpace(o.Firmware.Name+" "+o.Firmware.Version),
			operationview.WithoutSecrets(o.Firmware.URL)),
		By:    o.Creator,
		State: o.state(), Began: clock.Moment(o.Created),
		Text: o.describe(outdated, clock), Outdated: outdated,
		Advice: s.Advice, Phases: o.phases(clock),
		Cancellable: !o.Ended() && (s.Cancellable || s.State == ""), Progress: *s,
		Waits: o.waitReason(clock),
	}
	if list := o.software(); list != nil {
		u.Name = list.String()
		u.IsList = true
	}
	switch s.Delivery {
	case "":
	case "push":
		u.Delivery = "pushed by the server in blocks"
	default:
		u.Delivery = "downloaded by the device over " + s.Delivery
	}
	if s.Size > 0 && s.State != "ALREADY" {
		u.Width = meterWidth(s.Bytes, s.Size)
		u.Bytes = human.Bytes(s.Bytes) + " of " + human.Bytes(s.Size)
	}
	if s.BytesPerSecond >= 1 {
		u.Rate = human.Bytes(int64(s.BytesPerSecond)) + "/s"
	}
	if !o.Ended() {
		u.Ends = clock.Moment(s.EstimatedEnd.Round(time.Minute))
	}
	return u
}

// describe returns the sentence about the update's progress or outcome. If the update is outdated, the sentence
// names the device's version in the past tense.
func (o *updateOperation) describe(outdated bool, clock words.Clock) string {
	style := operationview.TextStyle{Clock: clock, SettingLabels: web.RegistrationLabels, PastTense: outdated}
	if text := o.progress().Text; text != "" {
		return style.Format(text, o.TextDetails.FirmwareText)
	}
	return style.Format(o.FailureReason, o.TextDetails.FailureReason)
}

// waitReason returns what the update waits for, or "".
func (o *updateOperation) waitReason(clock words.Clock) string {
	style := operationview.TextStyle{Clock: clock}
	if o.progress().State == "" && o.Waiting != nil {
		return style.Format(o.Waiting.Text, o.TextDetails.Waiting)
	}
	return style.Format(o.progress().Waiting, o.TextDetails.FirmwareWaiting)
}

// phases returns all five phases with their states and durations. A phase that the update skipped
// is shown as not needed.
func (o *updateOperation) phases(clock words.Clock) []phaseView {
	begun := o.progress().Phases
	list := make([]phaseView, len(updatePhases))
	current := max(0,
		slices.IndexFunc(updatePhases, func(name string) bool { return strings.EqualFold(name, o.progress().Phase) }))
	for i, name := range updatePhases {
		p := phaseView{Name: name, State: phaseNotBegun, Here: i == current}
		inBegun := slices.IndexFunc(begun, func(b platform.FirmwarePhase) bool {
			return strings.EqualFold(b.Name, name)
		})
		if inBegun >= 0 && i <= current {
			end := o.progress().Ended
			if i < current && inBegun+1 < len(begun) {
				end = begun[inBegun+1].Began
			}
			p.State = web.OperationLooks["SUCCESSFUL"]
			p.Began = clock.Moment(begun[inBegun].Began)
			if end.After(begun[inBegun].Began) {
				p.Took = human.Duration(end.Sub(begun[inBegun].Began))
			}
		} else if i < current || o.Status == "SUCCESSFUL" {
			p.State = phaseNotNeeded
		}
		if p.Here {
			p.State = o.state()
		}
		list[i] = p
	}
	return list
}
