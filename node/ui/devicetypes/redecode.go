package devicetypes

import (
	"cmp"
	"net/http"
	"time"

	"dormouse/node/api"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// requireSavedScript returns an error if the form has unsaved changes to the decoder's settings. Otherwise
// the payloads would be decoded with the stored settings, and the user's changes would be lost.
func requireSavedScript(v *web.Visit) error {
	if !v.PostForm.Has("output") {
		return nil
	}
	var stored api.Decoder
	err := v.Get(decoderPath(v.PathValue("name")), nil, &stored)
	if err != nil || !hasUnsavedSettings(v.PostForm, &stored) {
		return err
	}
	return web.NewError(http.StatusConflict,
		"The payloads were not decoded again, because the decoder has unsaved changes that would not be "+
			"used. Save the decoder first.")
}

// redecode asks the API to decode the stored payloads again. The dates in the form are in the user's time
// zone.
func redecode(v *web.Visit) (string, error) {
	from, fromErr := formDay(v, "dateFrom")
	to, toErr := formDay(v, "dateTo")
	device, deviceErr := formDevice(v, "onlyDevice")
	scriptErr := requireSavedScript(v)
	if err := cmp.Or(scriptErr, fromErr, toErr, deviceErr); err != nil {
		return "", err
	}
	if !to.IsZero() {
		if to.Before(from) {
			return "", web.InvalidField("dateTo", "the end date must not be before the start date")
		}
		to = to.AddDate(0, 0, 1)
	}
	name := v.PathValue("name")
	return decoderAddress(name) + "#again",
		v.Do(http.MethodPost, decoderPath(name)+"/redecode", api.Redecode{From: from, To: to, Device: device}, nil)
}

// formDay returns the beginning of the day in a field, or the zero time for an empty field.
func formDay(v *web.Visit, field string) (time.Time, error) {
	text := v.FormText(field)
	day, err := time.ParseInLocation(time.DateOnly, text, cmp.Or(v.Clock.Zone, time.UTC))
	if err != nil && text != "" {
		return day, web.InvalidField(field, "“%s” is not a valid date such as 2026-01-31", words.ClipForSentence(text))
	}
	return day, nil
}
