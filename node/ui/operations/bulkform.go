package operations

import (
	"cmp"
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/api/access"
	"dormouse/node/ui/parts/campaignview"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/parts/operationview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
	"dormouse/node/view"
)

// bulkFormPage is the form for an action on many devices. It applies to the devices that were selected in the
// device list, or else to all devices that match the list's filter.
type bulkFormPage struct {
	deviceview.Selection
	Sentence string
	Effect   string
	Plan     string // describes the devices that the form will change
	Tabs     []web.Tab
	Form     *web.ChangeForm // nil if there is no package or no device

	NoPackages bool
}

// showBulkForm shows the form that sends a command or a firmware update to the selected devices.
func showBulkForm(v *web.Visit) (web.View, error) {
	if err := v.User.Must(access.OperationCreate); err != nil {
		return web.View{}, err
	}
	params := v.URL.Query()
	p := &bulkFormPage{
		Effect: "One operation is created for each device. A sleeping device receives its operation at its " +
			"next check-in.",
	}
	shownDevices := deviceview.FilteredByURL(v).Input(v)
	if err := p.Read(v, deviceview.MaxNamed); err != nil {
		return web.View{}, err
	}
	firmware := params.Get("kind") == "firmware"
	devices := words.Count(p.Count, "device")
	p.Tabs = selectionTabs(v, cmp.Or(params.Get("kind"), "command"))
	mainInput := web.Input{
		Name:     "text",
		Label:    "Commands, one per line",
		Type:     "textarea",
		Required: true,
		Hint:     "Use the same commands as in a device's shell, such as read /3/0/9 or write /1/0/1 3600.",
	}
	p.Sentence = "Run a command on " + devices
	if params.Get("read") == "kept" {
		var err error
		mainInput.Value, err = campaignview.ReadKeptCommands(v, p.IDs)
		if err != nil {
			return web.View{}, err
		}
		mainInput.Hint = "These commands read the settings that a profile defines for the first selected devices. " +
			"A device that responds with a value other than the profile's is shown as drifted."
	}
	if firmware {
		packages, err := campaignview.PackageOptions(v)
		if err != nil {
			return web.View{}, err
		}
		mainInput = web.Input{
			Name:     "package",
			Label:    "Package",
			Type:     "select",
			Required: true,
			Value:    params.Get("package"),
			Options:  append([]web.InputOption{{Label: "Choose one"}}, packages...),
		}
		p.Sentence = "Update the firmware of " + devices
		p.NoPackages = len(packages) == 0
	}
	if p.Count > 0 && len(p.Missing) == 0 && !p.NoPackages {
		p.Form = web.NewChangeForm(v, "start", "Send to "+devices, "main", append(bulkInputs(v, mainInput, p.Count), shownDevices)...)
		p.addEffects(v)
	}
	return web.View{Template: "bulk-new", Title: p.Sentence, Section: "devices", Data: p}, nil
}

// addEffects extends the question about hazardous commands to the effects of the request, so that the user is asked only once.
func (p *bulkFormPage) addEffects(v *web.Visit) {
	if web.HazardWarning(v, view.UnknownHazard) == "" {
		return
	}
	c, err := bulkRequest(v)
	if err != nil {
		return
	}
	plan, err := c.Preview(v)
	if err != nil || len(plan.Effects) == 0 { // the request itself reports an error
		return
	}
	plan.Summary = "" // the form has the hazards and the number of devices
	shown := web.ShowPlan(v, plan)
	p.Warnings = shown.Paragraphs
	p.Form.Inputs = append(p.Form.Inputs, shown.Input(), web.SubmissionTimeInput(v))
}

func bulkInputs(v *web.Visit, mainInput web.Input, count int64) []web.Input {
	list := []web.Input{
		mainInput,
		{
			Name:  "ramp",
			Field: "creationRamp",
			Label: "Seconds between two devices",
			Hint:  "A delay between devices reduces network load. If empty, the devices start as fast as possible.",
		},
		{
			Name:  "start",
			Field: "startDate",
			Label: "Start",
			Type:  "datetime-local",
			Hint:  "In the time zone " + v.Clock.Zone.String() + ". Leave empty to start now.",
		},
		{
			Name: "wake", Field: platform.WakeFragment, Label: "Sleeping devices", Type: "select",
			Options: []web.InputOption{{Label: "Wait for their next check-in"}, {Value: "yes", Label: "Wake them"}},
			Hint:    "Waking calls the tenant's webhook for each device. You are first told how many calls that may be.",
		},
		{Name: "note", Label: "Note", Hint: "Tell other users what this bulk operation is for."},
	}
	if mainInput.Name == "text" { // an update cannot expire
		list = slices.Insert(list, len(list)-1, web.Input{
			Name:  "expires",
			Field: platform.ExpiresAtFragment,
			Label: "Expiry",
			Hint: "A duration from the start, such as 8h, or a time such as 2027-03-01T06:00. Nothing is sent after that. " +
				"Leave empty to wait for every device.",
		})
	}
	warning := web.HazardWarning(v, view.UnknownHazard)
	confirm := web.ConfirmInputs(count, warning)
	if warning != "" {
		confirm = slices.Insert(confirm, 1, web.HiddenInput("warned", warning))
	}
	return append(list, confirm...)
}

// bulkRequest builds the request that creates a bulk operation from the form.
func bulkRequest(v *web.Visit) (c web.APIChange, err error) {
	prototype := bulkPrototype(v)
	bulk := new(platform.BulkRequestJSON)
	c = web.APIChange{Method: http.MethodPost, Path: platform.BulkOperationsPath, Body: bulk, OnAnswer: createdBulkAddress}
	if ticked := v.URL.Query()["device"]; len(ticked) > 0 {
		bulk.DeviceIDs = ticked
	} else {
		bulk.IncludeUnknown = fleetview.IncludesUnknown(v)
		bulk.Filter, err = deviceview.ParseFilter(v)
		if err != nil {
			return c, err
		}
	}
	if note := v.FormText("note"); note != "" {
		bulk.Note = &note
	}
	if typed := v.FormText("ramp"); typed != "" {
		seconds, err := strconv.ParseFloat(web.InUnit(typed, time.Second), 64)
		if inRange := seconds >= 0 && seconds <= platform.MaxCreationRamp; err != nil || !inRange {
			return c, web.InvalidField("ramp",
				"“%s” is not valid: the delay must be a number of seconds from 0 to %d. "+
					"For half a second, enter 0.5.", typed, platform.MaxCreationRamp)
		}
		bulk.Ramp = &seconds
	}
	start := web.SubmissionTime(v)
	if typed := v.FormText("start"); typed != "" {
		start, _ = web.ParseFormTime(typed, web.ZoneOf(v.Clock)) // an invalid time is zero, and thus in the past
		if start.Before(v.Clock.Now.Add(-5 * time.Minute)) {
			return c, web.InvalidField("start",
				"The start time “%s” is not a valid time in the future. Leave it empty to start now.", typed)
		}
		bulk.Start = start
	}
	expiresAt, err := operationview.TypedExpiry(v, start)
	if err != nil {
		return c, err
	}
	prototype.ExpiresAt = expiresAt.Truncate(time.Second)
	prototype.Wake = v.FormText("wake") != ""
	bulk.Prototype = platform.Encode(prototype)
	return c, nil
}

// startBulk returns the request of the form, once the user has confirmed its hazards and the number of its devices.
func startBulk(v *web.Visit) (web.APIChange, error) {
	c, err := bulkRequest(v)
	if err != nil {
		return c, err
	}
	shown, err := web.ParseNumber(v, "count")
	if err != nil {
		return c, err
	}
	if !view.OnlyReads(platform.Encode(bulkPrototype(v))) {
		err = deviceview.FilteredByURL(v).Check(v)
	}
	if err != nil || web.WantsCommand(v) {
		return c, err
	}
	warning := web.HazardWarning(v, view.UnknownHazard)
	typed, _ := web.ParseNumber(v, "confirm")
	needsNumber := warning != "" || shown >= web.MinCountToConfirm
	if needsNumber && typed != shown || warning != "" && web.MustWarn(v, view.UnknownHazard) {
		return c, web.AskForCount(warning, shown)
	}
	return c, nil
}

// bulkPrototype returns the operation that each device gets: the chosen firmware update, or the
// typed commands.
func bulkPrototype(v *web.Visit) platform.NewOperationJSON {
	if !v.PostForm.Has("package") {
		return platform.NewOperationJSON{Command: typedCommand(v)}
	}
	chosen, _ := url.ParseQuery(v.FormText("package")) // the API rejects a malformed value
	update := platform.FirmwareUpdate{Name: chosen.Get("name"), Version: chosen.Get("version"), URL: chosen.Get("url")}
	return platform.NewOperationJSON{Firmware: &update}
}

// typedCommand returns the commands in the form's field "text".
func typedCommand(v *web.Visit) platform.Command {
	return platform.Command{Text: strings.Join(web.CommandLines(v.FormText("text")), "\n")}
}

// createdBulkAddress returns the URL of the page for the bulk operation that the API's response describes.
func createdBulkAddress(answer []byte) (string, error) {
	var made platform.BulkOperation
	err := json.Unmarshal(answer, &made)
	return web.BulkURL(made.ID), err
}
