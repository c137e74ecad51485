package cli

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/codec/platform"
)

// resultPrinter prints the results of a device's operation, with one line for each value that includes
// its name and unit.
type resultPrinter struct {
	*invocation
	device ids.Object
	prefix string // starts each line, if several devices were asked

	names map[string]string // resource names by path, from the node
	units map[string]string // the Sensor Units that the device reports, by path of the instance
}

// print writes the values to standard output, and the failures to standard error.
func (a resultPrinter) print(op *platform.Operation) {
	a.names = parseResourceNames(op.Result)
	a.units = map[string]string{}
	var list []platform.LineResult
	namesCommand := func(r platform.LineResult) bool { return r.Line != "" }
	if len(op.Results) == 0 || json.Unmarshal(op.Results, &list) != nil || !slices.ContainsFunc(list, namesCommand) {
		a.printText(op) // an operation of the connector device, or no response
		return
	}
	failed := false
	for _, r := range list {
		if r.Error != "" {
			failed = true
			_ = a.say("%s%s: %s", a.prefix, printable(r.Line), printable(r.Error))
			continue
		}
		a.printResult(&r, len(list) > 1)
	}
	if op.Status == platform.Failed && !failed {
		_ = a.say("%s%s", a.prefix, printable(op.Failure))
	}
}

// printText prints the plain result text of an operation that has no structured results.
func (a *resultPrinter) printText(op *platform.Operation) {
	for line := range strings.Lines(op.Result) {
		a.printLine("%s", printable(strings.TrimRight(line, "\r\n")))
	}
	if op.Status == platform.Failed {
		_ = a.say("%s%s", a.prefix, printable(op.Failure))
	}
}

func (a *resultPrinter) printLine(format string, args ...any) {
	fmt.Fprintln(a.Out, a.prefix+fmt.Sprintf(format, args...))
}

// printResult prints the values that a command returned, or "done" if there are none.
func (a *resultPrinter) printResult(r *platform.LineResult, several bool) {
	values, err := platform.ParseFragments(r.Values)
	if err != nil || len(values) == 0 {
		done := "done"
		if r.Code != "" {
			done += " (" + r.Code + ")"
		}
		if several {
			done = printable(r.Line) + ": " + done
		}
		a.printLine("%s", done)
		return
	}
	a.rememberSensorUnits(values)
	for _, v := range values {
		switch {
		case !strings.HasPrefix(v.Name, "/"): // a location, or a part of a raw response
			a.printLine("%s: %s", v.Name, formatJSONValue(v.Raw))
		case r.Format == "LINK":
			a.printLine("%s", strings.TrimSuffix(v.Name+" "+formatAttributes(v.Raw), " "))
		default:
			a.printValue(v.Name, v.Raw)
		}
	}
}

// printValue prints a value with its name, unit and time. An array gets a line for each element.
func (a *resultPrinter) printValue(path string, raw json.RawMessage) {
	var several []json.RawMessage
	if raw[0] == '[' && json.Unmarshal(raw, &several) == nil {
		for _, one := range several {
			a.printValue(path, one)
		}
		return
	}
	stamped, _ := platform.ParseFragments(raw) // empty unless the value is an object
	at, _ := stamped.Text("time")
	text := formatJSONValue(raw)
	timeSuffix := ""
	if value := stamped.Get("value"); value != nil && at != "" {
		raw, text, timeSuffix = value, formatJSONValue(value), " at "+at
	}
	switch string(raw) {
	case "null":
		text = "not returned"
	case "{}":
		text = "empty"
	default:
		if unit := a.unitOf(path); unit != "" {
			text += " " + unit
		}
	}
	label := path
	if name := a.names[path]; name != "" {
		label += " " + name
	}
	a.printLine("%s: %s%s", label, text, timeSuffix)
}

// parseResourceNames extracts the resource names from an operation's result text, and returns them keyed by
// LwM2M path. The server (package actors/command) writes the names into that text, and knows more object
// definitions than the command-line program does.
func parseResourceNames(text string) map[string]string {
	names := map[string]string{}
	for line := range strings.Lines(text) {
		path, rest, spaced := strings.Cut(line, " ")
		name, _, named := strings.Cut(rest, ": ")
		isPath := strings.HasPrefix(path, "/") && !strings.HasSuffix(path, ":") // a trailing colon means that the value follows without a name
		if spaced && named && isPath && names[path] == "" {
			names[path] = printable(name)
		}
	}
	return names
}

// Resource IDs of the sensor objects in the OMA registry (objects 3300 and up). The Sensor Units
// resource gives the unit of the other resources.
const (
	sensorUnitsID = 5701
	sensorValueID = 5700
	minMeasuredID = 5601 // Min Measured Value
	maxRangeID    = 5604 // Max Range Value
)

// unitOf returns the unit of the resource at an LwM2M path, or "" if it is unknown. The unit normally comes
// from the built-in object definition. That definition is ignored if the server reported another name for the
// resource, and so uses another definition. For a sensor reading, the unit comes from the device's Sensor
// Units resource.
func (a *resultPrinter) unitOf(pathText string) string {
	path, err := lwm2m.ParsePath(pathText)
	if err != nil || path.Len() < 3 {
		return ""
	}
	objects := slices.Backward(model.Core().Objects()) // the newest version first
	sensor := false
	for _, o := range objects {
		if o.ID != path.Object() {
			continue
		}
		r := o.Resource(path.Resource())
		if r != nil && r.Units != "" && (r.Name == a.names[pathText] || a.names[pathText] == "") {
			return unitSymbol(r.Units)
		}
		sensor = sensor || o.Resource(sensorUnitsID) != nil
	}
	id := path.Resource()
	isReading := id == sensorValueID || id >= minMeasuredID && id <= maxRangeID
	if sensor && isReading {
		return a.sensorUnitOf(path.Prefix(2))
	}
	return ""
}

// rememberSensorUnits caches the Sensor Units resources (5701) that occur among the values, by object
// instance.
func (a *resultPrinter) rememberSensorUnits(values platform.Fragments) {
	for _, v := range values {
		if path, err := lwm2m.ParsePath(v.Name); err == nil && path.Len() == 3 && path.Resource() == sensorUnitsID && v.Raw[0] == '"' {
			a.units[path.Prefix(2).String()] = unitSymbol(formatJSONValue(v.Raw))
		}
	}
}

// sensorUnitOf returns the Sensor Units value of an object instance, or "" if it is unknown. If the
// operation's result did not include that resource, it fetches the last known value from the node.
func (a *resultPrinter) sensorUnitOf(instance lwm2m.Path) string {
	at := instance.String()
	if unit, known := a.units[at]; known {
		return unit
	}
	a.units[at] = ""
	query := url.Values{"path": {instance.Child(sensorUnitsID).String()}}
	var page platform.Page[platform.LastValueJSON]
	err := a.fetch(platform.DeviceAddress(a.device.String(), "values"), query, &page)
	if err != nil || len(page.Items) != 1 {
		return "" // the value is printed without a unit
	}
	last := page.Items[0]
	if isText := len(last.Value) > 0 && last.Value[0] == '"'; isText {
		a.units[at] = unitSymbol(formatJSONValue(last.Value))
	}
	return a.units[at]
}

// unitSymbol returns the usual symbol for a unit of the OMA registry, such as °C for Cel.
func unitSymbol(unit string) string {
	switch unit {
	case "/100":
		return "%"
	case "Cel":
		return "°C"
	case "deg":
		return "°"
	}
	return printable(unit)
}

// formatJSONValue formats a JSON value for display. A string is shown without its quotes.
func formatJSONValue(raw json.RawMessage) string {
	var s string
	if raw[0] != '"' || json.Unmarshal(raw, &s) != nil {
		return string(raw)
	}
	return printable(s)
}

// formatAttributes formats the attributes from a Discover, such as "dim=2 pmin=10".
func formatAttributes(raw json.RawMessage) string {
	list, err := platform.ParseFragments(raw)
	if err != nil {
		return string(raw)
	}
	slices.SortStableFunc(list, func(x, y platform.Fragment) int { return cmp.Compare(x.Name, y.Name) })
	var words []string
	for _, f := range list {
		if string(f.Raw) == "true" {
			words = append(words, f.Name)
		} else {
			words = append(words, f.Name+"="+formatJSONValue(f.Raw))
		}
	}
	return strings.Join(words, " ")
}

// printable returns s as a quoted Go string if it contains unprintable characters, and otherwise
// returns s unchanged.
func printable(s string) string {
	if strings.ContainsFunc(s, func(r rune) bool { return !unicode.IsPrint(r) }) {
		return strconv.Quote(s)
	}
	return s
}
