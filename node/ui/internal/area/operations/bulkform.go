package ui

import (
	"cmp"
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/actors/access"
	"dormouse/codec/platform"
	filter "dormouse/codec/words"
	"dormouse/node/internal/front/hazard"
	"dormouse/node/ui/words"
)

func init() {
	pages["bulk/new"] = page{show: showBulkForm, actions: map[string]formAction{"start": changeAction(startBulk)}}
}

const (
	// minCountToConfirm is the number of items from which the user must type their count to
	// confirm.
	minCountToConfirm = 100
	// maxNamedDevices is how many selected devices the form shows by name.
	maxNamedDevices = 8
)

// bulkFormPage is the form for many devices: those that were ticked in the list, or else all that
// match its filter.
type bulkFormPage struct {
	Sentence   string
	Effect     string
	MaxDevices int // the most devices that the form takes, or 0 for no limit
	Tabs       []tab
	Filter     string
	List       string // address of the list that the selection came from
	Devices    []pageLink
	More       string // number of selected devices beyond those in Devices
	Missing    []string
	Form       *changeForm // nil if there is no package or no device
	count      int64
	ids        []string // IDs of the first selected devices

	NoPackages bool
}

// bulkFilter returns the filter of the URL in the form that the API takes. Unknown words are an
// error.
func bulkFilter(v *visit) (string, error) {
	search, err := filter.Parse(v.URL.Query().Get("q"))
	if err == nil && len(search.Unknown) > 0 {
		err = invalidInput("Correct the filter first. %s", search.Unknown[0].Text)
	}
	search = search.Unsorted()
	return cmp.Or(search.String(), platform.AllDevices), err
}

// showBulkForm shows the form that sends a command or a firmware update to the selected devices.
func showBulkForm(v *visit) (view, error) {
	if err := v.user.Must(access.OperationCreate); err != nil {
		return view{}, err
	}
	params := v.URL.Query()
	p := &bulkFormPage{Effect: "One operation is created for each device. A sleeping device receives its operation at its next check-in."}
	if err := p.readSelection(v, maxNamedDevices); err != nil {
		return view{}, err
	}
	firmware, devices := params.Get("kind") == "firmware", words.Count(p.count, "device")
	p.Tabs = selectionTabs(v, cmp.Or(params.Get("kind"), "command"))
	mainInput := input{Name: "text", Label: "Commands, one per line", Type: "textarea", Required: true, Hint: "Use the same commands as in a device's shell, such as read /3/0/9 or write /1/0/1 3600."}
	p.Sentence = "Run a command on " + devices
	if params.Get("read") == "kept" {
		var err error
		if mainInput.Value, err = v.readKeptCommands(p.ids); err != nil {
			return view{}, err
		}
		mainInput.Hint = "These commands read the settings that a profile defines for the first selected devices. A device that responds with a value " +
			"other than the profile's is shown as drifted."
	}
	if firmware {
		packages, err := v.packageOptions()
		if err != nil {
			return view{}, err
		}
		mainInput = input{Name: "package", Label: "Package", Type: "select", Required: true, Value: params.Get("package"), Options: append([]inputOption{{Label: "Choose one"}}, packages...)}
		p.Sentence, p.NoPackages = "Update the firmware of "+devices, len(packages) == 0
	}
	if p.count > 0 && len(p.Missing) == 0 && !p.NoPackages {
		p.Form = v.newChangeForm("start", "Send to "+devices, "main", bulkInputs(v, mainInput, p.count)...)
	}
	return view{template: "bulk-new", title: p.Sentence, section: "devices", data: p}, nil
}

func bulkInputs(v *visit, mainInput input, count int64) []input {
	list := []input{
		mainInput, idempotencyInput(),
		{Name: "ramp", Label: "Seconds between two devices", Type: "number", Hint: "A delay between devices reduces network load. If empty, up to 1000 devices start per second."},
		{Name: "start", Label: "Start", Type: "datetime-local", Hint: "In the time zone " + v.clock.Zone.String() + ". Leave empty to start now."},
		{Name: "note", Label: "Note", Hint: "Tell other users what this bulk operation is for."},
	}
	warning := v.hazardWarning(hazard.Unknown)
	confirm := confirmInputs(count, warning)
	if warning != "" {
		confirm = slices.Insert(confirm, 1, hiddenInput("warned", warning))
	}
	return append(list, confirm...)
}

// readSelection counts the selected devices and names the first ones. Of a filter's devices it
// keeps up to limit IDs.
func (p *bulkFormPage) readSelection(v *visit, limit int) (err error) {
	params := v.URL.Query()
	p.List = devicesAddress(params.Get("q"))
	if params.Has("device") {
		err = p.readTicked(v, params["device"])
	} else {
		err = p.readFiltered(v, limit)
	}
	p.Devices = p.Devices[:min(len(p.Devices), maxNamedDevices)]
	if more := p.count - int64(len(p.Devices)); more > 0 {
		p.More = words.Number(more)
	}
	return err
}

// readTicked adds the ticked devices, and skips those that were deleted meanwhile.
func (p *bulkFormPage) readTicked(v *visit, ticked []string) error {
	if len(ticked) > maxSelectedDevices {
		return invalidInput("You can select at most %d devices individually. To include more devices, use a search filter.", maxSelectedDevices)
	}
	for _, id := range ticked {
		if d, err := v.device(id); err == nil {
			p.add(id, d.Name)
		} else if !isNotFound(err) {
			return err
		}
	}
	p.count = int64(len(p.ids))
	return nil
}

func (p *bulkFormPage) readFiltered(v *visit, limit int) (err error) {
	if p.Filter, err = bulkFilter(v); err != nil {
		return err
	}
	found, err := v.findDevices(v.URL.Query().Get("q"), "", limit)
	p.count, p.Missing = found.Count.Total, describeGaps(found.Gaps)
	for _, d := range found.Devices {
		p.add(d.ID, d.Name)
	}
	return err
}

func (p *bulkFormPage) add(id, name string) {
	p.ids, p.Devices = append(p.ids, id), append(p.Devices, pageLink{name, deviceAddress(id, "")})
}

// startBulk builds the request that creates a bulk operation from the form.
func startBulk(v *visit) (c apiChange, err error) {
	c = apiChange{method: http.MethodPost, path: platform.BulkOperationsPath, body: map[string]any{"operationPrototype": bulkPrototype(v)}, onAnswer: createdBulkAddress}
	if ticked := v.URL.Query()["device"]; len(ticked) > 0 {
		c.body["deviceIds"] = ticked
	} else if c.body["filter"], err = bulkFilter(v); err != nil {
		return c, err
	}
	if note := v.formText("note"); note != "" {
		c.body["note"] = note
	}
	if typed := v.formText("ramp"); typed != "" {
		seconds, err := strconv.ParseFloat(typed, 64)
		if inRange := seconds >= 0 && seconds <= platform.MaxCreationRamp; err != nil || !inRange {
			return c, invalidInput("“%s” is not valid: the delay must be a number of seconds from 0 to %d. For half a second, enter 0.5.", typed, platform.MaxCreationRamp)
		}
		c.body["creationRamp"] = seconds
	}
	if typed := v.formText("start"); typed != "" {
		start, err := time.ParseInLocation("2006-01-02T15:04", typed, v.clock.Zone)
		if err != nil || start.Before(v.clock.Now.Add(-5*time.Minute)) {
			return c, invalidInput("The start time “%s” is not a valid time in the future. Leave it empty to start now.", typed)
		}
		c.body["startDate"] = start.Format(time.RFC3339)
	}
	if warning := v.hazardWarning(hazard.Unknown); warning != "" && !v.wantsCommand() {
		shown, err := v.formNumber("count", "count")
		if typed, _ := v.formNumber("confirm", ""); err != nil || typed != shown || v.mustWarn(hazard.Unknown) {
			return c, invalidInput("Nothing has been sent yet. %s To confirm, type the number of devices (%s).", warning, words.Number(shown))
		}
	}
	return c, checkTypedCount(v)
}

// checkTypedCount returns an error if the form affects many devices and the user has not typed
// their number.
func checkTypedCount(v *visit) error {
	shown, err := v.formNumber("count", "count")
	if err != nil || shown < minCountToConfirm || v.wantsCommand() {
		return err
	}
	if typed, _ := v.formNumber("confirm", ""); typed != shown {
		return invalidInput("To confirm, type the number of devices (%s).", words.Number(shown))
	}
	return nil
}

// bulkPrototype returns the operation that each device gets: the chosen firmware update, or the
// typed commands.
func bulkPrototype(v *visit) map[string]any {
	if v.PostForm.Has("package") {
		chosen, _ := url.ParseQuery(v.formText("package")) // the API refuses a malformed value
		return map[string]any{"c8y_Firmware": map[string]string{"name": chosen.Get("name"), "version": chosen.Get("version"), "url": chosen.Get("url")}}
	}
	return map[string]any{"c8y_Command": map[string]string{"text": strings.Join(commandLines(v.formText("text")), "\n")}}
}

// createdBulkAddress returns the URL of the page of the bulk operation in the API's answer.
func createdBulkAddress(answer []byte) (string, error) {
	var made platform.BulkOperation
	err := json.Unmarshal(answer, &made)
	return bulkAddress(made.ID), err
}

// packageChoice returns the value by which a form names a version of a package.
func packageChoice(name string, version *platform.FirmwareVersion) string {
	return url.Values{"name": {name}, "version": {version.Version}, "url": {version.URL}}.Encode()
}

// packageOptions returns an option for each version in the firmware repository.
func (v *visit) packageOptions() ([]inputOption, error) { return v.versionOptions(firmwareRepository) }

// versionOptions returns an option for each version in a repository.
func (v *visit) versionOptions(r repository) (list []inputOption, err error) {
	all, err := v.listPackages(r)
	if err != nil {
		return nil, err
	}
	for _, p := range all.Packages {
		for _, version := range p.Versions {
			o := inputOption{Value: packageChoice(p.Name, &version), Label: p.Name + " " + version.Version}
			if p.DeviceType != "" {
				o.Label += ", for the type " + p.DeviceType
			}
			if version.Dependency != "" {
				o.Label += ", a patch for " + version.Dependency
			}
			list = append(list, o)
		}
	}
	return list, nil
}
