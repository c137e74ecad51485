package ui

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"mime/multipart"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/actors/command"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/node/ui/words"
)

// unfit is a form that says something impossible.
func unfit(format string, args ...any) *fault {
	return &fault{Status: http.StatusUnprocessableEntity, Message: fmt.Sprintf(format, args...)}
}

// maxWritten bounds a file that is written to a device, with the form around it.
const maxWritten = command.MaxFile + 1<<20

// askingActs are those of every page that shows operations of a device.
var askingActs = map[string]act{"run": runLine, "back": takeBack}

// objectActs are all of the page of objects.
var objectActs = joined(deviceActs, askingActs, map[string]act{
	"write": writeValue, "execute": executeResource, "when": setConditions, "create": createInstance, "composite": sendComposite,
})

func joined(all ...map[string]act) map[string]act {
	list := map[string]act{}
	for _, some := range all {
		maps.Copy(list, some)
	}
	return list
}

// submit asks the device of the page to carry a text of commands out, and closes what was open.
func submit(v *visit, text string) (string, error) {
	_, err := v.queueCommand(v.PathValue("id"), text)
	return v.URL.Path, err
}

func runLine(v *visit) (string, error) { return submit(v, v.PostFormValue("line")) }

func takeBack(v *visit) (string, error) {
	return v.URL.RequestURI(), v.api().CancelOperation(v.Context(), v.PostFormValue("operation"))
}

func executeResource(v *visit) (string, error) {
	return submit(v, strings.TrimSpace("execute "+v.PostFormValue("path")+" "+v.PostFormValue("arguments")))
}

// writeValue writes what was typed, and has it read back.
func writeValue(v *visit) (string, error) {
	path, err := lwm2m.ParsePath(v.PostFormValue("path"))
	if err != nil || !path.IsResource() {
		return "", unfit("The path %q is none of a resource.", v.PostFormValue("path"))
	}
	line, err := "", error(nil)
	if file, header, opened := v.FormFile("file"); opened == nil && header.Size > 0 {
		defer file.Close()
		line, err = writeFile(v, path, header.Filename, file)
	} else {
		line, err = writeLine(path, v.PostFormValue("type"), typedValues(v), v.clock)
	}
	if err != nil {
		return "", err
	}
	if v.PostFormValue("reads") == "yes" {
		line += "\nread " + path.String()
	}
	return submit(v, line)
}

// typedValues are the fields of a value: by resource instance, or alone under "".
func typedValues(v *visit) map[string]string {
	typed := map[string]string{}
	for name := range v.PostForm {
		if of, is := strings.CutPrefix(name, "value."); is && v.PostFormValue(name) != "" {
			typed[of] = v.PostFormValue(name)
		} else if name == "value" {
			typed[""] = v.PostFormValue(name)
		}
	}
	return typed
}

// writeLine is the command that writes values of a type.
func writeLine(path lwm2m.Path, kind string, typed map[string]string, c words.Clock) (string, error) {
	if one, single := typed[""]; single {
		text, err := typedText(kind, one, c)
		if err != nil || kind == "Opaque" {
			return "writeb " + path.String() + " " + text, err
		}
		if kind == "String" || text == "" || strings.ContainsAny(text, " \t\"") {
			text = quote(text)
		}
		return "write " + path.String() + " " + text, nil
	}
	members := map[string]json.RawMessage{}
	for of, one := range typed {
		text, err := typedText(kind, one, c)
		if err != nil {
			return "", err
		}
		members[of] = jsonValue(kind, text)
	}
	body, err := json.Marshal(members) // written to the resource, they replace all its instances
	return "write " + path.String() + " " + string(body), err
}

// typedText checks what was typed into a field for a type, and is what commands have for it.
func typedText(kind, text string, c words.Clock) (string, error) {
	switch kind {
	case "String", "":
		return text, nil
	case "Time":
		at, err := time.ParseInLocation("2006-01-02T15:04:05", padded(text), zoneOf(c))
		if err != nil {
			return "", unfit("%q is no time.", text)
		}
		return at.UTC().Format(time.RFC3339), nil
	}
	text = strings.TrimSpace(text)
	known, _ := lwm2m.ParseKind(kind)
	if _, err := command.ParseValue(known, text); err != nil {
		return "", unfit("%s.", strings.TrimPrefix(err.Error(), "command: "))
	}
	return text, nil
}

// padded adds the seconds that browsers leave out.
func padded(text string) string {
	if len(text) == len("2006-01-02T15:04") {
		return text + ":00"
	}
	return text
}

func zoneOf(c words.Clock) *time.Location {
	if c.Zone == nil {
		return time.UTC
	}
	return c.Zone
}

// localTime is a time for a field of the browser.
func localTime(text string, c words.Clock) string {
	at, err := time.Parse(time.RFC3339, text)
	if err != nil {
		return ""
	}
	return at.In(zoneOf(c)).Format("2006-01-02T15:04:05")
}

func quote(text string) string {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	_ = e.Encode(text) // a string
	return strings.TrimSpace(b.String())
}

// jsonValue is a text as JSON has values of its type.
func jsonValue(kind, text string) json.RawMessage {
	if kind != "String" && json.Valid([]byte(text)) {
		return json.RawMessage(text)
	}
	return json.RawMessage(quote(text))
}

// writeFile stores a file, and is the command that writes it.
func writeFile(v *visit, path lwm2m.Path, name string, file io.Reader) (string, error) {
	var b bytes.Buffer
	form := multipart.NewWriter(&b)
	object, _ := json.Marshal(map[string]string{"name": name, "type": "application/octet-stream"})
	_ = form.WriteField("object", string(object)) // to memory, as all below
	part, err := form.CreateFormFile(platform.FilePart, name)
	if err == nil {
		_, err = io.Copy(part, file)
	}
	if err != nil {
		return "", unfit("The file cannot be read: %v.", err)
	}
	_ = form.Close()
	var stored struct{ ID string }
	if err := v.post(platform.BinariesPath, form.FormDataContentType(), &b, &stored); err != nil {
		return "", err
	}
	return "writeb " + path.String() + " binary:" + stored.ID, nil
}

// setConditions writes the attributes of notifications, and observes.
func setConditions(v *visit) (string, error) {
	path := v.PostFormValue("path")
	var said []string
	for _, c := range conditionNames {
		switch now, was := strings.TrimSpace(v.PostFormValue(c.name)), v.PostFormValue("was."+c.name); {
		case now != "":
			said = append(said, c.name+"="+now)
		case was != "":
			said = append(said, c.name) // ends it
		}
	}
	line := "observe " + path
	if len(said) > 0 {
		line = "writeattr " + path + " " + strings.Join(said, "&") + "\n" + line
	}
	return submit(v, line)
}

func createInstance(v *visit) (string, error) {
	object, err := strconv.Atoi(strings.TrimPrefix(v.PostFormValue("path"), "/"))
	if err != nil {
		return "", unfit("%q is no object.", v.PostFormValue("path"))
	}
	found, err := v.browse(v.PathValue("id"), object)
	if err != nil {
		return "", err
	}
	values := map[string]json.RawMessage{}
	if number := v.PostFormValue("id"); number != "" {
		values["id"] = jsonValue("Integer", number)
	}
	at := slices.IndexFunc(found.Objects, func(o browsedObject) bool { return o.ObjectID == object })
	for i := 0; at >= 0 && i < len(found.Objects[at].Resources); i++ {
		r := &found.Objects[at].Resources[i]
		typed := v.PostFormValue("r." + strconv.Itoa(r.ID))
		if typed == "" {
			continue
		}
		text, err := typedText(r.Type, typed, v.clock)
		if err != nil {
			return "", err
		}
		values[strconv.Itoa(r.ID)] = jsonValue(r.Type, text)
	}
	line := "create /" + strconv.Itoa(object)
	if len(values) > 0 {
		body, err := json.Marshal(values)
		if err != nil {
			return "", err
		}
		line += " " + string(body)
	}
	return submit(v, line)
}
