package devicetypes

import (
	"cmp"
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/decoders"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
	"dormouse/node/view"
)

// maxScriptForm limits the size of the script form, in bytes. It is large enough for the largest script,
// although form encoding can turn one byte of the script into up to six.
const maxScriptForm = 2 << 20

// scriptFields describes the form fields of a script's page. Each has the name of its JSON field, which is
// also the name that the API's errors use.
var scriptFields = map[string]web.Input{
	"name": {Label: "Name", Hint: "Mappings refer to the decoder by this name. You cannot change it later."},
	"script": {
		Label:       "Script",
		Type:        "textarea",
		Placeholder: "function decodeUplink(input) {\n  return {data: {level: input.bytes[0]}};\n}",
		Hint: "Paste the vendor's JavaScript unchanged. It must define a function named decodeUplink, " +
			"Decoder or Decode.",
	},
	"fPort": {
		Label:       "Port",
		Placeholder: "1",
		Hint:        "Passed to the script as fPort. Many scripts expect a specific port number.",
	},
	"output": {
		Label: "Output",
		Type:  "textarea",
		Placeholder: "{\"fields\": {\"level\": {\"measurement\":\n  {\"type\": \"fill\", \"series\": \"fill.L\", " +
			"\"unit\": \"cm\"}}}}",
		Hint: "Defines how decoded fields are stored, in JSON or YAML. If empty, " +
			"all numbers and Booleans are stored as one measurement.",
	},
	"keepDays": {
		Label:       "Days to keep payloads",
		Placeholder: "7",
		Hint:        "From 0 to 90 days. Only payloads that are still stored can be decoded again.",
	},
	"value":        {Label: "Bytes in hex", Placeholder: "00 64 01 00"},
	"device":       {Label: "Device", Placeholder: "endpoint name"},
	"resourcePath": {Label: "Resource", Placeholder: "the newest payload"},
	"dateFrom":     {Type: "date", Label: "From"},
	"dateTo":       {Type: "date", Label: "Up to and including"},
	"onlyDevice":   {Label: "Only the device", Placeholder: "all"},
}

// scriptSettings are the fields that Save stores.
var scriptSettings = []string{"script", "fPort", "output", "keepDays"}

// scriptPage is the page on which a user edits and tests a script or a built-in decoder. The whole page is
// one form, so the input is preserved whichever button is pressed. Name is empty if the decoder has not been
// saved yet.
type scriptPage struct {
	decoderPage
	Address                            string
	CanEdit, CanPickDevice, CanReplace bool
	Saved, Unsaved                     bool
	Devices                            []api.FoundDevice // suggestions
	Trial                              *scriptTrial
	Progress                           string // progress of decoding the stored payloads again
}

// Field returns the named form field with its current value.
func (p *scriptPage) Field(name string) web.Input {
	return scriptFields[name].Filled(name, p.Typed.Get(name))
}

func showNewScript(v *web.Visit) (web.View, error) {
	if err := v.User.Must(access.ProtocolWrite); err != nil || web.StreamOf(v.Request) != nil {
		return web.View{Template: "no-live-parts"}, err
	}
	p := decoderPage{CanChange: true}
	p.Kind = api.DecoderScript
	return scriptView(v, p), nil
}

// scriptView fills in the script form. If the form was posted with one of the decode buttons, it also runs
// the test.
func scriptView(v *web.Visit, stored decoderPage) web.View {
	p := &scriptPage{
		decoderPage: stored,
		Address:     v.URL.EscapedPath(),
		Saved:       v.JustSaved(),
		Progress:    view.DescribeRedecode(&stored.Decoder, v.Clock.At),
	}
	p.CanEdit = p.CanChange && !p.Inherited
	p.CanReplace = p.CanChange && v.Can(access.DataWrite)
	p.CanPickDevice = p.CanChange && v.Can(access.DataRead|access.InventoryRead)
	p.Typed = scriptToForm(&p.Decoder)
	// The Save button and the button of an undecoded value put these test inputs into the URL.
	for _, name := range []string{"value", "device", "resourcePath"} {
		p.Typed.Set(name, cmp.Or(v.URL.Query().Get(name), v.PostForm.Get(name)))
	}
	for _, name := range append([]string{"name", "dateFrom", "dateTo", "onlyDevice"}, scriptSettings...) {
		if v.PostForm.Has(name) {
			p.Typed[name] = v.PostForm[name]
		}
	}
	p.Unsaved = hasUnsavedSettings(v.PostForm, &p.Decoder)
	if v.FormError == nil && strings.HasPrefix(v.PostForm.Get("do"), "decode") {
		var err error
		p.Trial, err = tryScript(v, p.Typed)
		if err != nil {
			v.FormError = web.AsError(err)
		}
	}
	if p.CanPickDevice && web.StreamOf(v.Request) == nil {
		p.Devices = suggestDevices(v, p.Typed.Get("device"))
	}
	return web.View{Template: "decoder-script", Title: cmp.Or(p.Name, "New decoder script"), Section: "types", Data: p}
}

func scriptToForm(d *api.Decoder) url.Values {
	form := url.Values{"script": {d.Script}}
	if d.Output != nil {
		form.Set("output", words.IndentJSON(*d.Output))
	}
	for name, n := range map[string]*int{"fPort": d.FPort, "keepDays": d.KeepDays} {
		if n != nil {
			form.Set(name, strconv.Itoa(*n))
		}
	}
	return form
}

// hasUnsavedSettings reports whether the settings in the form differ from those of the stored decoder. It
// ignores differences in white space, because browsers change line endings.
func hasUnsavedSettings(form url.Values, d *api.Decoder) bool {
	stored := scriptToForm(d)
	return slices.ContainsFunc(scriptSettings, func(name string) bool {
		return form.Has(name) && !slices.Equal(strings.Fields(form.Get(name)), strings.Fields(stored.Get(name)))
	})
}

// formToScript converts the settings that are present in the form into the body of an API request. An empty
// numeric field gets the value that its placeholder shows.
func formToScript(form url.Values) (body api.DecoderChange, err error) {
	body.Name = strings.TrimSpace(form.Get("name"))
	for _, name := range scriptSettings {
		switch text := strings.TrimSpace(form.Get(name)); {
		case !form.Has(name):
		case name == "script":
			body.Script = new("")
			*body.Script, err = decoders.ReadScript([]byte(form.Get(name)))
		case name == "output" && text == "":
			body.Output = json.RawMessage("{}")
		case name == "output":
			body.Output, err = decoders.ReadOutput([]byte(form.Get(name)))
		case name == "fPort":
			body.FPort = new(0)
			*body.FPort, err = web.ParseWhole[int](cmp.Or(text, scriptFields[name].Placeholder))
		default:
			body.KeepDays = new(0)
			*body.KeepDays, err = web.ParseWhole[int](cmp.Or(web.InUnit(text, web.Day), scriptFields[name].Placeholder))
		}
		if err != nil {
			return body, web.InvalidField(name, "%v", err)
		}
	}
	return body, nil
}

// maxCarriedText limits the length, in bytes, of a test input that is carried in the URL so that it is still
// filled in after Save.
const maxCarriedText = 2048

func saveScript(v *web.Visit) (string, error) {
	body, err := formToScript(v.PostForm)
	if err != nil {
		return "", err
	}
	method := http.MethodPost
	path := api.DecodersPath
	if name := v.PathValue("name"); name != "" {
		method = http.MethodPut
		path = decoderPath(name)
	} else if body.Name == "" {
		return "", web.InvalidField("name", "enter a name for the decoder")
	}
	query := url.Values{"saved": {""}}
	for _, name := range []string{"value", "device", "resourcePath"} {
		if text := v.FormText(name); text != "" && len(text) <= maxCarriedText {
			query.Set(name, text)
		}
	}
	var saved api.Decoder
	err = v.Do(method, path, body, &saved)
	return decoderAddress(saved.Name) + "?" + query.Encode(), err
}
