package ui

import (
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"dormouse/actors/access"
	"dormouse/codec/platform"
	"dormouse/codec/provision"
	"dormouse/node/ui/words"
)

func init() {
	pages["devices/new"] = page{show: showRegister, acts: map[string]act{
		"register": registerDevice,
		// check changes nothing: the page says what is wrong with what was typed.
		"check":            func(*visit) (string, error) { return "", errStay },
		"makeKey":          func(v *visit) (string, error) { return makeKey(v, "lwm2mPskKey") },
		"makeBootstrapKey": func(v *visit) (string, error) { return makeKey(v, "bootstrapPskKey") },
	}}
	searchItems.add(menuItem{order: 10, name: "Register a device", address: "devices/new", needs: access.DeviceAdmin, keywords: "add new"})
}

// registerPage is the form for a new device.
type registerPage struct {
	Steps   []registerStep
	Modes   []choice
	Slip    []fact // what the device must know
	Command string // that registers the same, without its keys
	Once    string // makes two clicks one device
}

type registerStep struct {
	ID, Name, Intro string
	Next, NextName  string
	Fields          []formField
}

// fact is a line of the slip.
type fact struct {
	Name, Text string
	Code       bool
	Copy       bool
}

func showRegister(v *visit) (view, error) {
	if !v.can(access.DeviceAdmin) {
		return view{}, &fault{Status: http.StatusForbidden, Message: "You may look at devices, not register them."}
	}
	said := v.said()
	fields := map[string]*formField{}
	p := registerPage{Once: v.PostFormValue("once"), Steps: []registerStep{
		{ID: "identity", Name: "Identity", Next: "bootstrap", NextName: "Next: bootstrap"},
		{ID: "bootstrap", Name: "Bootstrap", Next: "advanced", NextName: "Next: advanced",
			Intro: "For devices that ask the bootstrap server first, and are given this server and its key by it. Leave it empty for one that has them."},
		{ID: "advanced", Name: "Advanced", Intro: "What is empty is as usual."},
	}}
	for _, f := range provision.Fields() {
		if f.Need == provision.NeedLater {
			continue
		}
		field := fieldOf(&f, said(f.Name))
		field.Made = field.Makes != "" && v.PostFormValue("made") == field.Value && field.Value != ""
		step := &p.Steps[stepOf(f.Name)]
		step.Fields = append(step.Fields, field)
	}
	slices.SortStableFunc(p.Steps[1].Fields, func(a, b formField) int {
		return slices.Index(bootstrapFields, a.Name) - slices.Index(bootstrapFields, b.Name)
	})
	for i := range p.Steps[0].Fields { // where a hint would say what everybody knows
		f := &p.Steps[0].Fields[i]
		f.Marked, f.Hint = f.Optional, ""
	}
	p.Steps[1].Fields = append(p.Steps[1].Fields, formField{Name: serversField, Label: labels[serversField], Kind: "list", Optional: true, Value: said(serversField),
		Hint: `In place of the one above: a list as in the API, [{"uri":"coap://…","shortServerId":1},…].`})
	for i := range p.Steps {
		for k := range p.Steps[i].Fields {
			fields[p.Steps[i].Fields[k].Name] = &p.Steps[i].Fields[k]
		}
	}
	for _, m := range modes {
		m.Chosen = m.Value == said("securityMode")
		p.Modes = append(p.Modes, m)
	}
	if p.Once == "" {
		p.Once = rand.Text()
	}
	here := v.site.Devices(hostOf(v.Host))
	if v.fault != nil || v.PostFormValue("do") == "check" {
		wrong, err := v.judge(registrationOf(said, here.CoAPS), fields)
		if err != nil {
			return view{}, err
		}
		if v.fault != nil && wrong > 0 {
			v.fault.Message = "Nothing was registered: " + words.Count(int64(wrong), "field") + " to change."
		}
	}
	p.Slip, p.Command = slipOf(said, fields, here), v.registerCommand(registrationOf(said, here.CoAPS))
	return view{template: "register", title: "Register a device", section: "devices", data: p}, nil
}

// registerCommand is a registration as a line for a shell.
func (v *visit) registerCommand(body map[string]any) string {
	for name := range body {
		if strings.HasSuffix(name, "PskKey") {
			body[name] = password("")
		}
	}
	return (&apiChange{method: http.MethodPost, path: platform.RegistrationsPath, body: body}).curl(v)
}

// said is what was typed, or what the address brings along.
func (v *visit) said() func(name string) string {
	if v.Method == http.MethodPost {
		return v.PostFormValue
	}
	return func(name string) string {
		switch name {
		case "endpointId":
			return v.URL.Query().Get("endpoint")
		case "securityMode":
			if mode := v.URL.Query().Get(name); mode == "NO_SEC" || mode == "PSK_GENERATED" {
				return mode
			}
			return "PSK"
		case "name", "lwm2mPskId", "bootstrapSecurityMode", "bootstrapPskId":
			return v.URL.Query().Get(name)
		}
		return ""
	}
}

// judge asks the API what it would refuse, and lets the fields say it.
func (v *visit) judge(body map[string]any, fields map[string]*formField) (wrong int, err error) {
	var said struct {
		Faults []struct {
			Field, Reason string
			Device        *struct {
				ID, Name     string
				CreationTime time.Time
			}
		}
	}
	if err := v.ask(http.MethodPost, platform.RegistrationsPath+"?dryRun=true", body, &said); err != nil {
		return 0, err
	}
	for _, name := range []string{"endpointId", "lwm2mPskId", "bootstrapPskId"} {
		fields[name].Free = body[name] != nil
	}
	for _, f := range said.Faults {
		name, _, _ := strings.Cut(f.Field, "[") // servers[1].uri
		at := fields[name]
		if at == nil {
			at = fields["endpointId"]
		}
		if at.Say != "" {
			continue
		}
		wrong++
		at.Say, at.Free = sayFault(f.Reason, strings.TrimPrefix(f.Field, name), at), false
		if d := f.Device; d != nil {
			at.Taken = &holder{ID: d.ID, Name: d.Name, Address: Root + "devices/" + d.ID, Since: v.clock.Moment(d.CreationTime)}
		}
	}
	return wrong, nil
}

// sayFault makes a sentence of a reason; part is what of a field is meant.
func sayFault(reason, part string, f *formField) string {
	switch {
	case f.Makes != "" && strings.Contains(reason, "odd number"):
		digits := len(strings.Join(strings.Fields(f.Value), ""))
		return words.Count(int64(digits), "digit") + ". Two make a byte, so one is missing or too many."
	case part != "":
		return part + " " + reason + "."
	}
	return "It " + reason + "."
}

// slipOf is what has to be told to the device, as far as it is known by now.
func slipOf(said func(string) string, fields map[string]*formField, here Addresses) (list []fact) {
	mode, account := said("securityMode"), said("bootstrapSecurityMode")
	if account == "" {
		account = map[string]string{"PSK": "PSK"}[mode]
	}
	identity, key := fields["lwm2mPskId"], fields["lwm2mPskKey"]
	server := here.CoAP
	if mode == "PSK" {
		server = here.CoAPS
	}
	bootstrap := mode == "PSK_GENERATED" || said("lwm2mServerUri") != "" || said(serversField) != ""
	if bootstrap {
		identity, key, server = fields["bootstrapPskId"], fields["bootstrapPskKey"], here.Bootstrap
		if mode = account; mode == "PSK" {
			server = here.BootstrapS
		}
		list = append(list, fact{Name: "Bootstrap", Text: server, Code: true, Copy: true})
	} else {
		list = append(list, fact{Name: "Server", Text: server, Code: true, Copy: true})
	}
	if server == "" {
		list[0] = fact{Name: list[0].Name, Text: "this node does not listen for it"}
	}
	list = append(list, factOr("Endpoint", said("endpointId"), "the name that you enter"))
	if mode == "PSK" {
		list = append(list, factOr("Identity", identity.Value, "the one that you enter"))
		if key.Made {
			list = append(list, fact{Name: "Key", Text: key.Value, Code: true, Copy: true}, fact{Text: "Copy it now: it is never shown again"})
		} else {
			list = append(list, fact{Name: "Key", Text: "the one you enter; it is never shown again"})
		}
	}
	if bootstrap {
		list = append(list, fact{Name: "Server", Text: "comes by bootstrap, with all that belongs to it"})
	}
	return list
}

func factOr(name, text, none string) fact {
	if text == "" {
		return fact{Name: name, Text: none}
	}
	return fact{Name: name, Text: text, Code: true, Copy: true}
}

// keyBytes is the length of a key that is made here: what AES-128 takes.
const keyBytes = 16

// makeKey fills a field with a key that nobody can guess.
func makeKey(v *visit, field string) (string, error) {
	key := make([]byte, keyBytes)
	rand.Read(key) // never fails
	v.PostForm.Set(field, hex.EncodeToString(key))
	v.PostForm.Set("made", v.PostForm.Get(field))
	return "", errStay
}

// registerDevice leads to the page of the new device.
func registerDevice(v *visit) (string, error) {
	request := apiChange{method: http.MethodPost, path: platform.RegistrationsPath, body: registrationOf(v.PostFormValue, v.site.Devices(hostOf(v.Host)).CoAPS)}
	answer, err := request.send(v, v.PostFormValue("once"))
	if err != nil {
		return "", err
	}
	var made struct{ ID string }
	if err := json.Unmarshal(answer, &made); err != nil {
		return "", fmt.Errorf("ui: the answer to a registration: %w", err)
	}
	return Root + "devices/" + made.ID, nil
}
