package registration

import (
	"cmp"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"dormouse/codec/platform"
	"dormouse/internal/domain/provision"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// registerPage is the form for a new device.
type registerPage struct {
	Steps   []registerStep
	Modes   []web.Choice
	Summary []summaryLine // what the user must configure in the device
	Command string        // the curl command that adds the same device, without its keys
}

// registerStep is one step of the form, with its fields.
type registerStep struct {
	ID, Name, Intro string
	Next, NextName  string
	Fields          []formField
	Details         []formField // the attributes and the position
}

// summaryLine is a line of the summary of what to configure in the device.
type summaryLine struct {
	Name, Text string
	Code       bool
	Copy       bool
}

// showRegister builds the three steps of the form from the table of device configuration fields. After
// the user asked for a check, or the API rejected the form, it asks the API for each field's error.
func showRegister(v *web.Visit) (web.View, error) {
	if !v.Can(access.DeviceAdmin) {
		return web.View{}, web.NewError(http.StatusForbidden, "You do not have permission to add devices. Ask a device admin.")
	}
	formValue := registerInput(v)
	fields := map[string]*formField{}
	p := registerPage{Steps: []registerStep{
		{ID: "identity", Name: "Identity", Next: "bootstrap", NextName: "Next: bootstrap"},
		{ID: "bootstrap", Name: "Bootstrap", Next: "advanced", NextName: "Next: advanced",
			Intro: "Fill in this step if the device gets this server's address and its key from the bootstrap " +
				"server. Skip it if the device already has both."},
		{ID: "advanced", Name: "Advanced", Intro: "Empty fields use their default values."},
	}}
	for _, f := range provision.Fields() {
		if f.Need == provision.NeedLater {
			continue
		}
		field := newFormField(&f, formValue(f.Name))
		field.Generated = field.KeyAction != "" && v.PostFormValue("made") == field.Value && field.Value != ""
		step := &p.Steps[stepOf(f.Name)]
		step.Fields = append(step.Fields, field)
	}
	slices.SortStableFunc(p.Steps[1].Fields, func(a, b formField) int {
		return slices.Index(bootstrapFields, a.Name) - slices.Index(bootstrapFields, b.Name)
	})
	for i := range p.Steps[0].Fields { // the fields of the first step need no hints
		f := &p.Steps[0].Fields[i]
		f.ShowOptional = f.Optional
		if f.Hint != keyHint {
			f.Hint = ""
		}
	}
	p.Steps[1].Fields = append(p.Steps[1].Fields, formField{Name: web.ServersField,
		Label: web.RegistrationLabels[web.ServersField], Kind: "list", Optional: true,
		Value: formValue(web.ServersField),
		Hint: `Replaces the single server above. Enter a JSON list as in the API: ` +
			`[{"uri":"coap://…","shortServerId":1},…].`})
	for i := range p.Steps {
		for k := range p.Steps[i].Fields {
			fields[p.Steps[i].Fields[k].Name] = &p.Steps[i].Fields[k]
		}
	}
	p.Steps[0].Details = detailFields(v)
	for i, f := range p.Steps[0].Details {
		fields[f.Name] = &p.Steps[0].Details[i]
	}
	for _, m := range securityModes {
		m.Chosen = m.Value == formValue("securityMode")
		p.Modes = append(p.Modes, m)
	}
	addresses := v.Site.Devices(web.HostOf(v.Host))
	if v.FormError != nil || v.PostFormValue("do") == "check" {
		invalid, err := checkRegistration(v, withDetails(v, registrationBody(formValue, addresses.CoAPS)), fields)
		if err != nil {
			return web.View{}, err
		}
		if v.FormError != nil && invalid > 0 {
			v.FormError.Message = "The device was not added. Correct " + words.Count(int64(invalid), "field") +
				" and try again."
		}
	}
	p.Summary = deviceSummary(formValue, fields, addresses)
	p.Command = registerCommand(v, withDetails(v, registrationBody(formValue, addresses.CoAPS)))
	return web.View{Template: "register", Title: "Add a device", Section: "devices", Data: p}, nil
}

// registerCommand returns the curl command that adds the same device, without its keys.
func registerCommand(v *web.Visit, body platform.Members) string {
	change := web.APIChange{Method: http.MethodPost, Path: platform.RegistrationsPath, Body: body, Secrets: fieldsWithKeys(body)}
	return change.Curl(v)
}

// fieldsWithKeys returns the names of the fields that are keys, or that contain one, as a list of servers can.
func fieldsWithKeys(body platform.Members) (names []string) {
	for name, value := range body {
		field := platform.Fragment{Name: name, Raw: value}
		if field.HoldsDeviceKey() {
			names = append(names, name)
		}
	}
	return names
}

// registerInput returns a function that gives the value of a field: the user's input after a POST,
// and a preset from the URL otherwise.
func registerInput(v *web.Visit) func(name string) string {
	if v.Method == http.MethodPost {
		return v.PostFormValue
	}
	return func(name string) string {
		switch name {
		case "endpointId":
			return v.URL.Query().Get("endpoint")
		case "securityMode":
			mode := v.URL.Query().Get(name)
			if slices.ContainsFunc(securityModes, func(c web.Choice) bool { return c.Value == mode }) {
				return mode
			}
			return "PSK"
		case "name", "lwm2mPskId", "bootstrapSecurityMode", "bootstrapPskId":
			return v.URL.Query().Get(name)
		}
		return ""
	}
}

// checkRegistration sends the device configuration to the API as a dry run, and attaches each error to
// its field. It returns the number of invalid fields.
func checkRegistration(v *web.Visit, body platform.Members, fields map[string]*formField) (invalid int, err error) {
	var answer api.RegistrationCheck
	if err := v.Do(http.MethodPost, platform.RegistrationsPath+"?dryRun=true", body, &answer); err != nil {
		return 0, err
	}
	for _, name := range []string{"endpointId", "lwm2mPskId", "bootstrapPskId"} {
		fields[name].Free = body[name] != nil
	}
	for _, f := range answer.Faults {
		name, _, _ := strings.Cut(f.Field, "[") // "servers[1].uri" belongs to the field "servers"
		field := fields[name]
		if attribute, is := strings.CutPrefix(name, "attributes."); is {
			field = cmp.Or(fields[attributeField+attribute], fields[furtherValueField])
		}
		if field == nil {
			field = fields["endpointId"]
		}
		if field.Problem != "" {
			continue
		}
		invalid++
		field.Problem = describeFieldError(&platform.Message{Text: f.Reason, Mentions: f.Mentions}, strings.TrimPrefix(f.Field, name), field)
		field.Free = false
		if d := f.Device; d != nil {
			field.Taken = &conflictingDevice{
				Name: d.Name, Address: web.Root + "devices/" + d.ID, Since: v.Clock.Moment(d.Created),
			}
		}
	}
	return invalid, nil
}

// describeFieldError turns the API's reason into a sentence. The argument part names the wrong part
// of a list field, such as "[1].uri", or is "".
func describeFieldError(reason *platform.Message, part string, f *formField) string {
	digits := strings.Join(strings.Fields(f.Value), "")
	_, keyErr := hex.DecodeString(digits)
	switch {
	case f.KeyAction != "" && errors.Is(keyErr, hex.ErrLength):
		return "The key has " + words.Count(int64(len(digits)), "digit") +
			", but the number must be even, because each byte takes two hex digits."
	case part != "":
		return part + " " + reason.Text + "."
	}
	if first, _, _ := strings.Cut(reason.Text, " "); slices.Contains(reasonVerbs, first) {
		reason = platform.Messagef("it %v", reason)
	}
	return words.FailureSentence(web.WithLabels(reason, nil))
}

// reasonVerbs are the words with which a reason begins if its subject is the field, as in "must be a number". Any other
// reason is shown as it is, with a capital letter.
var reasonVerbs = strings.Fields("is has must cannot can does may needs contains looks appears was")

// deviceSummary lists what the user must configure in the device, as far as the form is filled in:
// server, endpoint name, identity and key.
func deviceSummary(
	formValue func(string) string, fields map[string]*formField, addresses web.Addresses,
) (list []summaryLine) {
	mode, bootstrapMode := chosenSecurityModes(formValue)
	identity := fields["lwm2mPskId"]
	key := fields["lwm2mPskKey"]
	server := addresses.CoAP
	if mode == "PSK" || deviceview.KeyPairProofs[mode] != "" {
		server = addresses.CoAPS
	}
	bootstrap := mode == "PSK_GENERATED" || mode == "EST" || formValue("lwm2mServerUri") != "" ||
		formValue(web.ServersField) != ""
	if bootstrap {
		identity = fields["bootstrapPskId"]
		key = fields["bootstrapPskKey"]
		server = addresses.Bootstrap
		mode = bootstrapMode
		if mode == "PSK" || deviceview.KeyPairProofs[mode] != "" {
			server = addresses.BootstrapS
		}
		list = append(list, summaryLine{Name: "Bootstrap", Text: server, Code: true, Copy: true})
	} else {
		list = append(list, summaryLine{Name: "Server", Text: server, Code: true, Copy: true})
	}
	if server == "" {
		list[0] = summaryLine{Name: list[0].Name, Text: "this node has no listener for this kind of connection"}
	}
	list = append(list, summaryLineOr("Endpoint", formValue("endpointId"), "the name that you enter"))
	if mode == "PSK" {
		list = append(list, summaryLineOr("Identity", identity.Value, "the identity that you enter"))
		if key.Generated {
			list = append(list, summaryLine{Name: "Key", Text: key.Value, Code: true, Copy: true},
				summaryLine{Text: "Copy the key now. It is not shown again"})
		} else {
			list = append(list, summaryLine{Name: "Key", Text: "the key that you enter, which is not shown again"})
		}
	}
	if proof := deviceview.KeyPairProofs[mode]; proof != "" {
		list = append(list, summaryLine{Name: "Proof", Text: proof})
	}
	if bootstrap {
		list = append(list, summaryLine{
			Name: "Server", Text: "the device receives the server address and settings during bootstrap",
		})
	}
	return list
}

// summaryLineOr returns a line with a text to copy, or with the placeholder none if the text is
// empty.
func summaryLineOr(name, text, none string) summaryLine {
	if text == "" {
		return summaryLine{Name: name, Text: none}
	}
	return summaryLine{Name: name, Text: text, Code: true, Copy: true}
}

// keyBytes is the length of a generated key, which suits AES-128.
const keyBytes = 16

// generateKey fills a field of the form with a random key.
func generateKey(v *web.Visit, field string) (string, error) {
	key := make([]byte, keyBytes)
	rand.Read(key) // never fails
	v.PostForm.Set(field, hex.EncodeToString(key))
	// Mark the key as generated. The summary shows generated keys, but never keys that the user typed.
	v.PostForm.Set("made", v.PostForm.Get(field))
	return "", web.ErrShowFormAgain
}

// registerDevice adds the device, and redirects to its page.
func registerDevice(v *web.Visit) (string, error) {
	request := web.APIChange{
		Method: http.MethodPost, Path: platform.RegistrationsPath,
		Body: withDetails(v, registrationBody(v.PostFormValue, v.Site.Devices(web.HostOf(v.Host)).CoAPS)),
	}
	answer, err := request.Send(v, v.SubmissionKey())
	if err != nil {
		return "", err
	}
	var made platform.Source
	if err := json.Unmarshal(answer, &made); err != nil {
		return "", fmt.Errorf("cannot decode the API response to the request that adds the device: %w", err)
	}
	return web.Root + "devices/" + made.ID, nil
}
