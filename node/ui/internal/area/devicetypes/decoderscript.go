package devicetypes

import (
	"cmp"
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"dormouse/actors/access"
	"dormouse/codec/format"
	"dormouse/node/backend"
	"dormouse/node/internal/front/decoderfile"
	"dormouse/node/ui/internal/kit/forms"
	"dormouse/node/ui/internal/kit/jsonvalue"
	"dormouse/node/ui/internal/kit/prose"
	"dormouse/node/ui/internal/kit/web"
)

// maxScriptForm has room for the largest script, of which a form takes up to six bytes for one.
const maxScriptForm = 2 << 20

// scriptFields describes the fields of a script's page. Each is named after its member, as in the API's errors.
var scriptFields = map[string]forms.FieldSpec{
	"name":         {Label: "Name", Hint: "Mappings refer to the decoder by this name. You cannot change it later."},
	"script":       {Label: "Script", Lines: true, Placeholder: "function decodeUplink(input) {\n  return {data: {level: input.bytes[0]}};\n}", Hint: "Paste the vendor's JavaScript unchanged. It must define a function named decodeUplink, Decoder or Decode."},
	"fPort":        {Label: "Port", Placeholder: "1", Hint: "Passed to the script as fPort. Many scripts expect a specific port number."},
	"output":       {Label: "Output", Lines: true, Placeholder: "{\"fields\": {\"level\": {\"measurement\":\n  {\"type\": \"fill\", \"series\": \"fill.L\", \"unit\": \"cm\"}}}}", Hint: "Defines how decoded fields are stored, in JSON or YAML. If empty, all numbers and Booleans are stored as one measurement."},
	"keepDays":     {Label: "Days to keep payloads", Placeholder: "7", Hint: "From 0 to 90 days. Only payloads that are still stored can be decoded again."},
	"value":        {Label: "Bytes in hex", Placeholder: "00 64 01 00"},
	"device":       {Label: "Device", Placeholder: "endpoint name"},
	"resourcePath": {Label: "Resource", Placeholder: "the newest payload"},
	"dateFrom":     {Label: "From"},
	"dateTo":       {Label: "Up to and including"},
	"onlyDevice":   {Label: "Only the device", Placeholder: "all"},
}

// scriptSettings are the fields that Save stores.
var scriptSettings = []string{"script", "fPort", "output", "keepDays"}

// scriptPage edits and tries a script or a built-in decoder. All of it is one form, so no button
// loses what was typed. A decoder that is not stored yet has no Name.
type scriptPage struct {
	decoderPage
	Address                            string
	CanEdit, CanPickDevice, CanReplace bool
	Saved, Unsaved                     bool
	Devices                            []backend.FoundDevice // suggestions
	Trial                              *scriptTrial
	Progress                           string // of decoding again

	wrong, problem string // the field that was refused, and why
}

// Field returns a field with what was typed.
func (p *scriptPage) Field(name string) forms.FieldView {
	f := forms.FieldView{FieldSpec: scriptFields[name], Name: name, Value: p.Typed.Get(name), Type: "text"}
	if strings.HasPrefix(name, "date") {
		f.Type = "date"
	}
	if name == p.wrong {
		f.Problem = p.problem
	}
	return f
}

func scriptObstacle(v *web.Visit) string {
	return v.FormatObstacle(format.Fourth, "have decoder scripts")
}

func showNewScript(v *web.Visit) (web.View, error) {
	if err := v.User.Must(access.ProtocolWrite); err != nil || web.StreamOf(v.Request) != nil {
		return web.View{Template: "no-live-parts"}, err
	}
	p := decoderPage{CanChange: true}
	p.Kind = backend.DecoderScript
	return scriptView(v, p), nil
}

// scriptView fills the form, and runs the trial that a posted one asks for.
func scriptView(v *web.Visit, stored decoderPage) web.View {
	p := &scriptPage{decoderPage: stored, Address: v.URL.EscapedPath(), Saved: v.JustSaved(), Progress: describeRedecode(&stored.Decoder, v.Clock)}
	p.CanEdit, p.CanReplace = p.CanChange && !p.Inherited, p.CanChange && v.Can(access.DataWrite)
	p.CanPickDevice = p.CanChange && v.Can(access.DataRead|access.InventoryRead)
	p.Typed = scriptToForm(&p.Decoder)
	for _, name := range []string{"value", "device", "resourcePath"} { // a dead letter's button and Save put these into the URL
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
		if p.Trial, err = tryScript(v, p.Typed); err != nil {
			v.FormError = web.AsError(err)
		}
	}
	if p.CanPickDevice && web.StreamOf(v.Request) == nil {
		p.Devices = suggestDevices(v, p.Typed.Get("device"))
	}
	p.markRefusedField(v)
	return web.View{Template: "decoder-script", Title: cmp.Or(p.Name, "New decoder script"), Section: "types", Data: p}
}

// markRefusedField moves an error that begins with a member, such as output.fields, to its field.
func (p *scriptPage) markRefusedField(v *web.Visit) {
	if v.FormError == nil {
		return
	}
	member, problem, _ := strings.Cut(strings.TrimPrefix(v.FormError.Message, "The "), ": ")
	if strings.HasPrefix(member, `Unknown field "output.`) {
		member, problem = "output", v.FormError.Message
	}
	field, inner, isInner := strings.Cut(member, ".")
	if problem == "" || scriptFields[field].Label == "" || !v.PostForm.Has(field) {
		return
	}
	if p.wrong, p.problem = field, problem; isInner {
		p.problem = inner + ": " + problem
	} else if !strings.HasSuffix(problem, "?") {
		p.problem = prose.FailureSentence(problem)
	}
	v.FormError = &web.Error{Status: v.FormError.Status, Message: "Nothing was done. Correct the field “" + scriptFields[field].Label + "”."}
}

func scriptToForm(d *backend.Decoder) url.Values {
	form := url.Values{"script": {d.Script}}
	if d.Output != nil {
		form.Set("output", jsonvalue.Indent(*d.Output))
	}
	for name, n := range map[string]*int{"fPort": d.FPort, "keepDays": d.KeepDays} {
		if n != nil {
			form.Set(name, strconv.Itoa(*n))
		}
	}
	return form
}

// hasUnsavedSettings ignores white space, because browsers change line ends.
func hasUnsavedSettings(form url.Values, d *backend.Decoder) bool {
	stored := scriptToForm(d)
	return slices.ContainsFunc(scriptSettings, func(name string) bool {
		return form.Has(name) && !slices.Equal(strings.Fields(form.Get(name)), strings.Fields(stored.Get(name)))
	})
}

// formToScript returns the members for the settings that a form has. An empty number is its placeholder.
func formToScript(form url.Values) (body map[string]any, err error) {
	body = map[string]any{}
	for _, name := range scriptSettings {
		switch text := strings.TrimSpace(form.Get(name)); {
		case !form.Has(name):
		case name == "script":
			body[name], err = decoderfile.Script([]byte(form.Get(name)))
		case name == "output" && text == "":
			body[name] = json.RawMessage("{}")
		case name == "output":
			body[name], err = decoderfile.Output([]byte(form.Get(name)))
		default:
			if body[name], err = strconv.Atoi(cmp.Or(text, scriptFields[name].Placeholder)); err != nil {
				return nil, web.InvalidInput("%s: “%s” is not a whole number", name, prose.ClipForSentence(text))
			}
		}
		if err != nil {
			return nil, web.InvalidInput("%s: %v", name, err)
		}
	}
	if form.Has("name") {
		body["name"] = strings.TrimSpace(form.Get("name"))
	}
	return body, nil
}

// maxCarriedText bounds a field of the trial that stays filled after Save, in bytes.
const maxCarriedText = 2048

func saveScript(v *web.Visit) (string, error) {
	body, err := formToScript(v.PostForm)
	if err != nil {
		return "", err
	}
	method, path := http.MethodPost, backend.DecodersPath
	if name := v.PathValue("name"); name != "" {
		method, path = http.MethodPut, decoderPath(name)
	} else if body["name"] == "" {
		return "", web.InvalidInput("name: enter a name for the decoder")
	}
	query := url.Values{"saved": {""}}
	for _, name := range []string{"value", "device", "resourcePath"} {
		if text := v.FormText(name); text != "" && len(text) <= maxCarriedText {
			query.Set(name, text)
		}
	}
	var saved backend.Decoder
	err = v.Do(method, path, body, &saved)
	return decoderAddress(saved.Name) + "?" + query.Encode(), err
}
