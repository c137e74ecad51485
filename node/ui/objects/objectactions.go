package objects

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"mime/multipart"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/actors/command"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/internal/domain/devicetype"
	"dormouse/node/ui/parts/campaignview"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/parts/objectview"
	"dormouse/node/ui/parts/operationview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// maxWriteFormBytes limits a form with a file that is written to a device.
const maxWriteFormBytes = command.MaxFile + 1<<20

// objectActions holds all actions of the objects page.
var objectActions = web.MergeActions(deviceview.HeaderActions, operationview.Actions, map[string]web.FormAction{
	"write":     writeValue,
	"execute":   executeResource,
	"when":      setNotificationAttributes,
	"create":    createInstance,
	"composite": sendComposite,
	"record":    deviceview.RecordOfDevice,
})

func executeResource(v *web.Visit) (string, error) {
	return operationview.SubmitCommand(v,
		strings.TrimSpace("execute "+v.PostFormValue("path")+" "+v.PostFormValue("arguments")))
}

// writeValue queues a write of the typed value or the uploaded file. If the resource is readable,
// it also reads the value back.
func writeValue(v *web.Visit) (string, error) {
	path, err := lwm2m.ParsePath(v.PostFormValue("path"))
	if err != nil || !path.IsResource() {
		return "", web.InvalidInput("%q is not a valid resource path.", v.PostFormValue("path"))
	}
	if v.PostForm.Has("keep") {
		return keepTypedValue(v, path)
	}
	var line string
	if file, header, fileErr := v.FormFile("file"); fileErr == nil && header.Size > 0 {
		defer file.Close()
		line, err = writeFileCommand(v, path, header.Filename, file)
	} else {
		line, err = writeCommand(path, v.PostFormValue("type"), formValues(v), v.Clock)
	}
	if err != nil {
		return "", err
	}
	if v.PostFormValue("reads") == "yes" {
		line += "\nread " + path.String()
	}
	return operationview.SubmitCommand(v, line)
}

// keepTypedValue redirects to the page that previews making the entered value part of the device's desired
// state.
func keepTypedValue(v *web.Visit, path lwm2m.Path) (string, error) {
	// Check this before the redirect, because a secret must not end up in a URL.
	if problem := campaignview.WhyNotKept(path, v.Site.Definitions(v.User.Tenant)); problem != "" {
		return "", web.InvalidInput("%s", problem)
	}
	params := url.Values{"device": {v.PathValue("id")}, "preview": {"yes"}}
	for instance, typed := range formValues(v) {
		if instance != "" && typed == "" {
			continue
		}
		text, err := commandValue(v.PostFormValue("type"), typed, v.Clock)
		if err != nil {
			return "", err
		}
		params.Set(strings.TrimSuffix("value"+path.String()+"/"+instance, "/"), text)
	}
	return web.Root + "devices/keep?" + params.Encode(), nil
}

// formValues returns the values of the write form by resource instance ID. A single value has the
// key "".
func formValues(v *web.Visit) map[string]string {
	typed := map[string]string{}
	for name := range v.PostForm {
		if instance, is := strings.CutPrefix(name, "value."); is {
			typed[instance] = v.PostFormValue(name)
		} else if name == "value" {
			typed[""] = v.PostFormValue(name)
		}
	}
	return typed
}

// writeCommand builds the command that writes the values to a resource of the given data type.
func writeCommand(path lwm2m.Path, kind string, typed map[string]string, c words.Clock) (string, error) {
	if value, single := typed[""]; single {
		text, err := commandValue(kind, value, c)
		if err != nil || kind == "Opaque" {
			return "writeb " + path.String() + " " + text, err
		}
		if kind == "String" || text == "" || strings.ContainsAny(text, " \t\"") {
			text = words.EncodeJSON(text)
		}
		return "write " + path.String() + " " + text, nil
	}
	verb := "write "
	members := map[string]json.RawMessage{}
	var last int // the form's spare field, for a new instance
	for instance := range typed {
		n, _ := strconv.Atoi(instance)
		last = max(last, n)
	}
	for instance, value := range typed {
		if value == "" {
			if instance != strconv.Itoa(last) {
				verb = "write -r " // only a replacement removes an instance
			}
			continue
		}
		text, err := commandValue(kind, value, c)
		if err != nil {
			return "", err
		}
		members[instance] = jsonValue(kind, text)
	}
	body, err := json.Marshal(members)
	return verb + path.String() + " " + string(body), err
}

// commandValue checks the user's input against a data type, and returns it in the form that
// commands take.
func commandValue(kind, text string, c words.Clock) (string, error) {
	switch kind {
	case "String", "":
		return text, nil
	case "Time":
		at, isValid := web.ParseFormTime(text, web.ZoneOf(c))
		if !isValid {
			return "", web.InvalidInput("%q is not a valid date and time.", text)
		}
		return at.UTC().Format(time.RFC3339), nil
	}
	text = strings.TrimSpace(text)
	known, _ := lwm2m.ParseKind(kind)
	if _, err := command.ParseValue(known, text); err != nil {
		return "", web.InvalidInput("%v.", err)
	}
	return text, nil
}

// localTime converts an RFC 3339 time to the user's zone, for a date field. It returns "" if the
// text is not a valid time.
func localTime(text string, c words.Clock) string {
	at, err := time.Parse(time.RFC3339, text)
	if err != nil {
		return ""
	}
	return at.In(web.ZoneOf(c)).Format("2006-01-02T15:04:05")
}

// jsonValue converts a text to JSON. It is quoted if the data type is String, or if it is not valid
// JSON.
func jsonValue(kind, text string) json.RawMessage {
	if kind != "String" && json.Valid([]byte(text)) {
		return json.RawMessage(text)
	}
	return json.RawMessage(words.EncodeJSON(text))
}

// writeFileCommand stores a file in the inventory, and returns the command that writes it to the
// resource.
func writeFileCommand(v *web.Visit, path lwm2m.Path, name string, file io.Reader) (string, error) {
	var b bytes.Buffer
	form := multipart.NewWriter(&b)
	object := platform.Encode(platform.ObjectChangeJSON{Name: &name, Type: new("application/octet-stream")})
	_ = form.WriteField("object", string(object)) // writing to memory cannot fail, here and below
	part, err := form.CreateFormFile(platform.FilePart, name)
	if err == nil {
		_, err = io.Copy(part, file)
	}
	if err != nil {
		return "", web.InvalidInput("The file cannot be read: %v.", err)
	}
	_ = form.Close()
	var stored platform.Source
	if err := v.Post(platform.BinariesPath, form.FormDataContentType(), &b, &stored); err != nil {
		return "", err
	}
	return "writeb " + path.String() + " binary:" + stored.ID, nil
}

// setNotificationAttributes queues commands that write the form's notification attributes and then
// observe the path.
func setNotificationAttributes(v *web.Visit) (string, error) {
	path := v.PostFormValue("path")
	var attributes []string
	for _, c := range notificationAttributes {
		now, err := attributeValue(v.FormText(c.name), c.isPeriod)
		if err != nil {
			return "", web.InvalidField(c.name, "%s.", err)
		}
		was := v.PostFormValue("was." + c.name)
		switch {
		case now != "":
			attributes = append(attributes, c.name+"="+now)
		case was != "":
			attributes = append(attributes, c.name) // a name without a value removes the attribute
		}
	}
	line := "observe " + path
	if len(attributes) > 0 {
		line = "writeattr " + path + " " + strings.Join(attributes, "&") + "\n" + line
	}
	return operationview.SubmitCommand(v, line)
}

// attributeValue converts the text in the field of a notification attribute to the attribute's value. An empty text stays empty.
func attributeValue(text string, isPeriod bool) (string, error) {
	if text == "" {
		return "", nil
	}
	if !isPeriod {
		if _, err := strconv.ParseFloat(text, 64); err != nil {
			return "", fmt.Errorf("“%.40s” is not a number", text)
		}
		return text, nil
	}
	seconds, err := strconv.ParseUint(web.InUnit(text, time.Second), 10, 32)
	if err != nil {
		return "", fmt.Errorf("“%.40s” is not a whole number of seconds. Enter a period such as 60, 30 s or 2 hours", text)
	}
	return strconv.FormatUint(seconds, 10), nil
}

// createInstance queues the command that creates an object instance with the form's values.
func createInstance(v *web.Visit) (string, error) {
	object, err := strconv.Atoi(strings.TrimPrefix(v.PostFormValue("path"), "/"))
	if err != nil {
		return "", web.InvalidInput("%q is not a valid object path.", v.PostFormValue("path"))
	}
	found, err := objectview.LoadObjects(v, v.PathValue("id"), object)
	if err != nil {
		return "", err
	}
	values := map[string]json.RawMessage{}
	if number := v.PostFormValue("id"); number != "" {
		values["id"] = jsonValue("Integer", number)
	}
	var resources []devicetype.ResourceJSON
	isChosen := func(o devicetype.ListedJSON) bool { return int(o.Object) == object }
	if i := slices.IndexFunc(found.Objects, isChosen); i >= 0 {
		resources = found.Objects[i].Resources
	}
	for _, r := range resources {
		typed := v.PostFormValue("r." + strconv.Itoa(int(r.ID)))
		if typed == "" {
			continue
		}
		text, err := commandValue(r.Type, typed, v.Clock)
		if err != nil {
			return "", err
		}
		values[strconv.Itoa(int(r.ID))] = jsonValue(r.Type, text)
	}
	line := "create /" + strconv.Itoa(object)
	if len(values) > 0 {
		body, err := json.Marshal(values)
		if err != nil {
			return "", err
		}
		line += " " + string(body)
	}
	return operationview.SubmitCommand(v, line)
}
