package ui

import (
	"cmp"
	"encoding/json"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"dormouse/actors/access"
	"dormouse/codec/platform"
	filter "dormouse/codec/words"
	"dormouse/node/ui/words"
)

func init() {
	pages["bulk/new"] = page{show: showNewBulk, acts: map[string]act{"start": changing(startBulk)}}
}

const (
	// confirmFrom is how many devices make a person type their number.
	confirmFrom = 100
	// namedDevices is how many of a selection the form shows by name.
	namedDevices = 8
)

// newBulkPage is the form for the devices that were ticked in the list, or else for all that
// its filter finds.
type newBulkPage struct {
	Sentence string
	Effect   string
	Most     int // devices that the form takes; 0: any number
	Tabs     []tab
	Filter   string
	List     string // address of the list that the selection came from
	Devices  []named
	More     string // how many are not named
	Missing  []string
	Form     *changeForm // nil: there is nothing to send, or nobody to send it to
	count    int64
	ids      []string // of the first devices

	NoPackages bool
}

// bulkFilter is the filter of the address as the API wants it.
func bulkFilter(v *visit) (string, error) {
	search, err := filter.Parse(v.URL.Query().Get("q"))
	if err == nil && len(search.Unknown) > 0 {
		err = unfit("Mend the filter first. %s", search.Unknown[0].Text)
	}
	search.Order = filter.Next
	return cmp.Or(search.String(), platform.AllDevices), err
}

func showNewBulk(v *visit) (view, error) {
	if err := v.by.Must(access.OperationCreate); err != nil {
		return view{}, err
	}
	asked := v.URL.Query()
	p := &newBulkPage{Effect: "Each device gets one operation. One that sleeps gets it at its next check-in."}
	if err := p.readSelection(v, namedDevices); err != nil {
		return view{}, err
	}
	firmware, devices := asked.Get("kind") == "firmware", words.Count(p.count, "device")
	p.Tabs = selectionTabs(v, cmp.Or(asked.Get("kind"), "command"))
	what := input{Name: "text", Label: "Commands, a line each", Type: "textarea", Required: true, Hint: "As in the shell of a device, such as read /3/0/9 or write /1/0/1 3600."}
	p.Sentence = "Run a command on " + devices
	if firmware {
		packages, err := v.packageOptions()
		if err != nil {
			return view{}, err
		}
		what = input{Name: "package", Label: "Package", Type: "select", Required: true, Value: asked.Get("package"), Options: append([]inputOption{{Label: "Choose one"}}, packages...)}
		p.Sentence, p.NoPackages = "Update the firmware of "+devices, len(packages) == 0
	}
	if p.count > 0 && len(p.Missing) == 0 && !p.NoPackages {
		p.Form = v.form("start", "Send to "+devices, "main", bulkInputs(v, what, p.count)...)
	}
	return view{template: "bulk-new", title: p.Sentence, section: "devices", data: p}, nil
}

func bulkInputs(v *visit, what input, count int64) []input {
	list := []input{
		what, onceInput(),
		{Name: "ramp", Label: "Seconds between two devices", Type: "number", Hint: "A pause spares the network. Empty: up to 1000 devices a second."},
		{Name: "start", Label: "Start", Type: "datetime-local", Hint: "In the time zone " + tastesOf(v.Request).zone().String() + ". Empty: now."},
		{Name: "note", Label: "Note", Hint: "Tells others what it is for."},
	}
	return append(list, confirmInputs(count)...)
}

// readSelection counts the devices, names the first, and keeps the IDs of up to most.
func (p *newBulkPage) readSelection(v *visit, most int) (err error) {
	asked := v.URL.Query()
	if p.List = devicesAddress("", asked.Get("q"), ""); asked.Has("device") {
		err = p.readTicked(v, asked["device"])
	} else {
		err = p.readFiltered(v, most)
	}
	p.Devices = p.Devices[:min(len(p.Devices), namedDevices)]
	if more := p.count - int64(len(p.Devices)); more > 0 {
		p.More = words.Number(more)
	}
	return err
}

// readTicked leaves out those that are gone.
func (p *newBulkPage) readTicked(v *visit, ticked []string) error {
	if len(ticked) > maxChanged {
		return unfit("An address names up to %d devices. Use a filter for more.", maxChanged)
	}
	for _, id := range ticked {
		if d, err := v.device(id); err == nil {
			p.add(id, d.Name)
		} else if !missing(err) {
			return err
		}
	}
	p.count = int64(len(p.ids))
	return nil
}

func (p *newBulkPage) readFiltered(v *visit, most int) (err error) {
	if p.Filter, err = bulkFilter(v); err != nil {
		return err
	}
	found, err := v.find(v.URL.Query().Get("q"), "", most)
	p.count, p.Missing = found.Count.Total, missingOf(found.Gaps)
	for _, d := range found.Devices {
		p.add(d.ID, d.Name)
	}
	return err
}

func (p *newBulkPage) add(id, name string) {
	p.ids, p.Devices = append(p.ids, id), append(p.Devices, named{name, deviceAddress(id, "")})
}

func startBulk(v *visit) (c apiChange, err error) {
	c = apiChange{method: http.MethodPost, path: platform.BulkOperationsPath, body: map[string]any{"operationPrototype": bulkPrototype(v)}, then: toBulkPage}
	if ticked := v.URL.Query()["device"]; len(ticked) > 0 {
		c.body["deviceIds"] = ticked
	} else if c.body["filter"], err = bulkFilter(v); err != nil {
		return c, err
	}
	if note := v.typed("note"); note != "" {
		c.body["note"] = note
	}
	if typed := v.typed("ramp"); typed != "" {
		seconds, err := strconv.ParseFloat(typed, 64)
		if inRange := seconds >= 0 && seconds <= platform.MaxCreationRamp; err != nil || !inRange {
			return c, unfit("“%s” is no number of seconds from 0 to %d. Write half a second as 0.5.", typed, platform.MaxCreationRamp)
		}
		c.body["creationRamp"] = seconds
	}
	if typed := v.typed("start"); typed != "" {
		start, err := time.ParseInLocation("2006-01-02T15:04", typed, tastesOf(v.Request).zone())
		if err != nil || start.Before(v.clock.Now.Add(-5*time.Minute)) {
			return c, unfit("The start “%s” is no time in the future. Leave it empty to start now.", typed)
		}
		c.body["startDate"] = start.Format(time.RFC3339)
	}
	return c, confirmCount(v)
}

// confirmCount wants the number that the page showed to be typed, where it is large.
func confirmCount(v *visit) error {
	shown, err := v.typedNumber("count", "count")
	if err != nil || shown < confirmFrom || v.wantsCommand() {
		return err
	}
	if typed, _ := v.typedNumber("confirm", ""); typed != shown {
		return unfit("Type the number of devices, %s, to confirm.", words.Number(shown))
	}
	return nil
}

func bulkPrototype(v *visit) map[string]any {
	if v.PostForm.Has("package") {
		chosen, _ := url.ParseQuery(v.typed("package")) // the API refuses what names no package
		return map[string]any{"c8y_Firmware": map[string]string{"name": chosen.Get("name"), "version": chosen.Get("version"), "url": chosen.Get("url")}}
	}
	return map[string]any{"c8y_Command": map[string]string{"text": strings.Join(commandLines(v.typed("text")), "\n")}}
}

func toBulkPage(answer []byte) (string, error) {
	var made platform.BulkOperation
	err := json.Unmarshal(answer, &made)
	return bulkAddress(made.ID), err
}

// packageOptions are the versions in the firmware repository.
func (v *visit) packageOptions() (list []inputOption, err error) {
	repository, err := v.api().FirmwarePackages(v.Context(), "")
	if err != nil {
		return nil, err
	}
	for _, p := range repository.Packages {
		for _, version := range p.Versions {
			o := inputOption{Value: url.Values{"name": {p.Name}, "version": {version.Version}, "url": {version.URL}}.Encode(), Label: p.Name + " " + version.Version}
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
