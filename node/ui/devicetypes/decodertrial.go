package devicetypes

import (
	"net/http"
	"net/url"
	"strings"
	"time"

	"dormouse/codec/ids"
	"dormouse/node/api"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// scriptTrial is the result of testing a script or a built-in decoder on one value.
type scriptTrial struct {
	api.DecoderTrial

	At               words.Moment
	Outcome          string
	Returned, Stored string // indented JSON
	Proposed         string // indented JSON of the proposed output definition
}

// useProposedOutput copies the output definition that the last test proposed into the posted form. Showing
// the form again then repeats the test with that definition.
func useProposedOutput(v *web.Visit) (string, error) {
	v.PostForm.Set("output", v.PostFormValue("proposed"))
	return "", web.ErrShowFormAgain
}

// tryScript tests the posted settings on the bytes that the user entered. If there are none, or the user
// asked for the last payload, it uses the last payload of the device that the form names.
func tryScript(v *web.Visit, typed url.Values) (*scriptTrial, error) {
	settings, err := formToScript(v.PostForm)
	if err != nil {
		return nil, err
	}
	body := api.TryValue{
		Name: settings.Name, Script: settings.Script, FPort: settings.FPort, Path: strings.TrimSpace(typed.Get("resourcePath")),
	}
	if settings.Output != nil {
		body.Output = &settings.Output
	}
	value := strings.TrimSpace(typed.Get("value"))
	switch wantsLast := v.PostForm.Get("do") == "decode-last"; {
	case value != "" && !wantsLast:
		body.Value = value
	case v.FormText("device") != "":
		body.Device, err = formDevice(v, "device")
		if err != nil {
			return nil, err
		}
	case wantsLast:
		return nil, web.InvalidField("device", "specify the device whose last payload you want to decode")
	}
	path := api.DecodersPath
	if name := v.PathValue("name"); name != "" {
		path = decoderPath(name)
	}
	t := &scriptTrial{}
	if err := v.Do(http.MethodPost, path+"/try", body, &t.DecoderTrial); err != nil {
		return nil, err
	}
	if t.Path != "" {
		typed.Del("value") // so that the next test uses the same payload
	}
	t.At, t.Returned, t.Stored = v.Clock.Moment(t.Time), words.IndentJSON(t.Result), words.IndentJSON(t.Answer)
	t.Proposed = words.IndentJSON(t.ProposedOutput)
	t.Outcome = words.Count(int64(len(t.Fields)), "field") + " from " + words.Count(int64(len(t.Value)/2), "byte")
	return t, nil
}

// formDevice returns the ID of the device that a field names by endpoint name or ID, or "" for an empty field.
func formDevice(v *web.Visit, field string) (string, error) {
	text := v.FormText(field)
	if id, err := fleetview.IDByEndpoint(v, text); err != nil || id != "" || text == "" {
		return id, err
	}
	if _, err := ids.ParseObject(text); err != nil {
		return "", web.InvalidField(field,
			"no device has the endpoint name or the ID “%s”", words.ClipForSentence(text))
	}
	return text, nil
}

// suggestDevices returns a few devices that match the user's input. It ignores errors, because the
// suggestions are optional.
func suggestDevices(v *web.Visit, typed string) []api.FoundDevice {
	quick, cancel := web.WithTimeout(v, time.Second)
	defer cancel()
	found, _ := fleetview.FindDevices(quick, typed, "", fleetview.MaxHits)
	return found.Devices
}
