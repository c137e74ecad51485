package ui

import (
	"net/http"
	"net/url"
	"strings"
	"time"

	"dormouse/codec/ids"
	"dormouse/node/backend"
	"dormouse/node/ui/words"
)

// scriptTrial is what a script or a built-in decoder made of one value.
type scriptTrial struct {
	backend.Tried
	ResourcePath string // these two are set for the last value of a device
	Time         time.Time

	At               words.Moment
	Outcome          string
	Returned, Stored string // indented JSON
	Proposed         string // likewise
}

// useProposedOutput puts the output that the last trial proposed into the posted form, and runs that trial again.
func useProposedOutput(v *visit) (string, error) {
	v.PostForm.Set("output", v.PostFormValue("proposed"))
	return "", errShowFormAgain
}

// tryScript runs the posted settings on the typed bytes, or else on the last payload of the typed device.
func (v *visit) tryScript(typed url.Values) (*scriptTrial, error) {
	body, err := formToScript(v.PostForm)
	if err != nil {
		return nil, err
	}
	body["resourcePath"] = strings.TrimSpace(typed.Get("resourcePath"))
	value := strings.TrimSpace(typed.Get("value"))
	switch wantsLast := v.PostForm.Get("do") == "decode-last"; {
	case value != "" && !wantsLast:
		body["value"] = value
	case v.formText("device") != "":
		if body["device"], err = v.formDevice("device"); err != nil {
			return nil, err
		}
	case wantsLast:
		return nil, invalidInput("device: specify the device whose last payload you want to decode")
	}
	path := backend.DecodersPath
	if name := v.PathValue("name"); name != "" {
		path = decoderPath(name)
	}
	t := &scriptTrial{}
	if err := v.do(http.MethodPost, path+"/try", body, t); err != nil {
		return nil, err
	}
	if t.ResourcePath != "" {
		typed.Del("value") // so the next trial takes the same payload
	}
	t.At, t.Returned, t.Stored = v.clock.Moment(t.Time), formatMessage(t.Result), formatMessage(t.Answer)
	t.Proposed = formatMessage(t.ProposedOutput)
	t.Outcome = words.Count(int64(len(t.Fields)), "field") + " from " + words.Count(int64(len(t.Value)/2), "byte")
	return t, nil
}

// formDevice returns the ID of the device that a field names by endpoint name or ID, or "" for an empty field.
func (v *visit) formDevice(field string) (string, error) {
	text := v.formText(field)
	if id, err := v.deviceIDByEndpoint(text); err != nil || id != "" || text == "" {
		return id, err
	}
	if _, err := ids.ParseObject(text); err != nil {
		return "", invalidInput("%s: no device has the endpoint name or the ID “%s”", field, clipForSentence(text))
	}
	return text, nil
}

// suggestDevices returns a few devices that match what was typed. The page can do without them.
func (v *visit) suggestDevices(typed string) []backend.FoundDevice {
	quick, cancel := withTimeout(v, time.Second)
	defer cancel()
	found, _ := quick.findDevices(typed, "", maxSearchHits)
	return found.Devices
}
