package profiles

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"dormouse/internal/domain/profile"
	"dormouse/node/api"
	"dormouse/node/client"
	"dormouse/node/ui/web"
)

// writeChosenValues creates one operation for each selected value. The form contains the commands, so
// the device gets the value that the page showed, even if the reference has changed since.
func writeChosenValues(v *web.Visit) (string, error) {
	chosen := v.PostForm["command"]
	if len(chosen) == 0 || len(chosen) > maxCompareRows {
		return "", web.InvalidInput("Select between 1 and %d values to write.", maxCompareRows)
	}
	for i, text := range chosen {
		if err := queueOnce(v, v.PathValue("id"), strings.ReplaceAll(text, "\r\n", "\n")); err != nil {
			f := web.AsError(err)
			f.Message = fmt.Sprintf("%d of %d values were queued for writing. The next value was rejected: %s", i,
				len(chosen), f.Message)
			return "", f
		}
	}
	return v.AddressWith("choose", ""), nil
}

// keepChosenValues redirects to the form that makes the profile the device's desired state. If the user
// selected values, only those values are preselected in that form.
func keepChosenValues(v *web.Visit) (string, error) {
	name := strings.TrimPrefix(strings.TrimSpace(v.URL.Query().Get("with")), profile.ProfilePrefix)
	params := url.Values{"device": {v.PathValue("id")}, "profile": {name}, "preview": {"yes"}}
	for _, text := range v.PostForm["command"] {
		if fields := strings.Fields(text); len(fields) > 0 {
			params.Add("only", fields[len(fields)-1]) // the command ends by reading the path back
		}
	}
	return web.Root + "devices/keep?" + params.Encode(), nil
}

// queueOnce creates an operation, unless an earlier post of the same form has created it.
func queueOnce(v *web.Visit, device, text string) error {
	request := client.Request{Command: text}
	if v.SubmissionKey() != "" {
		request.IdempotencyKey = fmt.Sprintf("ui-%x", sha256.Sum256([]byte(v.SubmissionKey()+"\n"+device+"\n"+text)))
	}
	_, err := v.API().CreateOperation(v.Context(), device, request)
	return err
}

// refreshComparedValues requests the current values from the device. If the reference is another
// device, it requests that device's values too.
func refreshComparedValues(v *web.Visit) (string, error) {
	id := v.PathValue("id")
	result, _, err := comparison(v, cmp.Or(v.PostFormValue("with"), id))
	if err != nil {
		return "", err
	}
	if result.Refresh+result.With.Refresh == "" {
		return "", web.InvalidInput("There is nothing to read, " +
			"because the device has not registered any object that contains settings.")
	}
	for device, text := range map[string]string{id: result.Refresh, result.With.Device: result.With.Refresh} {
		if text != "" && err == nil {
			err = queueOnce(v, device, text)
		}
	}
	return "", err
}

func saveAsProfile(v *web.Visit) (string, error) {
	body := api.NewProfile{Device: v.PathValue("id"), Replace: v.PostForm.Has("replace")}
	body.Name = v.PostFormValue("name")
	return v.URL.Path + "?saved", v.Do(http.MethodPost, api.ProfilesPath, body, nil)
}

func deleteProfile(v *web.Visit) (string, error) {
	path := api.ProfilesPath + "/" + url.PathEscape(v.PostFormValue("profile"))
	return v.URL.Path, v.Do(http.MethodDelete, path, nil, nil)
}
