package settings

import (
	"cmp"
	"encoding/json"
	"errors"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"dormouse/codec/platform"
	"dormouse/internal/domain/waking"
	"dormouse/node/service/wakeup"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// secretInput begins the name of the input that replaces a stored secret.
const secretInput = "secret-"

type wakingPage struct {
	wakeup.Settings
	Tabs                 []web.Tab
	Placeholders         []string
	Save, Toggle, Remove *web.ChangeForm // Toggle and Remove are nil if there is no webhook
	Test                 *web.ChangeForm // nil unless waking is on
	Tested               *platform.Wake  // the outcome of the test call that the user has just made
	Failed               []failedCall
}

// failedCall is a call of today that the provider has not accepted.
type failedCall struct {
	Device web.Link
	At     words.Moment
	Reason string
}

// testCallTimeout covers two attempts with an access token each.
const testCallTimeout = 4*waking.CallTimeout + web.PageTimeout

// showWaking shows the webhook that wakes devices, with the form that changes it.
func showWaking(v *web.Visit) (web.View, error) {
	p := wakingPage{Tabs: v.SectionTabs(v.Site.Catalog.SettingsTabs)}
	if err := v.Get(wakeup.Path, nil, &p.Settings); err != nil {
		return web.View{}, err
	}
	for _, name := range append(waking.Fields(), "secret.NAME") {
		p.Placeholders = append(p.Placeholders, "{{"+name+"}}")
	}
	p.Save = web.NewEditForm(v, "save", "Save the webhook", "main", wakingInputs(&p.Settings)...)
	if p.State != wakeup.Off {
		p.Toggle = web.NewChangeForm(v, "pause", "Pause", "")
		p.Remove = web.NewChangeForm(v, "remove", "Remove the webhook", "red")
	}
	if p.Paused {
		p.Toggle = web.NewChangeForm(v, "resume", "Resume", "")
	}
	if p.State == wakeup.On {
		p.Test = web.NewChangeForm(v, "test", "Make a test call", "", web.Input{
			Name: "endpointId", Label: "Endpoint name of a device", Required: true,
			Hint: "The saved webhook is really called, with the number in the device's settings.",
		})
	}
	p.Tested, _ = v.FormResult.(*platform.Wake)
	p.addFailedCalls(v)
	return web.View{Template: "waking", Title: "Waking", Section: "settings", Data: p}, nil
}

func (p *wakingPage) addFailedCalls(v *web.Visit) {
	var wanted []string
	for _, f := range p.Failures {
		wanted = append(wanted, f.Device.String())
	}
	devices, _ := deviceview.LoadDevices(v, wanted) // without the names, the reasons are still of use
	for i, f := range p.Failures {
		device := web.Link{Name: "A device that cannot be shown"}
		if devices[wanted[i]] != nil {
			device = web.Link{Name: devices[wanted[i]].Name, Address: web.DeviceURL(wanted[i], "")}
		}
		p.Failed = append(p.Failed, failedCall{device, v.Clock.Moment(f.Time), f.Reason})
	}
}

// testWaking makes a test call, and shows the page again with its outcome.
func testWaking(v *web.Visit) (web.APIChange, error) {
	showOutcome := func(answer []byte) (string, error) {
		outcome := new(platform.Wake)
		v.FormResult = outcome
		return "", cmp.Or(json.Unmarshal(answer, outcome), web.ErrShowFormAgain)
	}
	return web.APIChange{Method: http.MethodPost, Path: wakeup.TestPath, Body: wakeup.TestCall{Endpoint: v.FormText("endpointId")}, OnAnswer: showOutcome}, nil
}

func wakingInputs(s *wakeup.Settings) []web.Input {
	var headers []string
	for _, name := range slices.Sorted(maps.Keys(s.Headers)) {
		headers = append(headers, name+": "+s.Headers[name])
	}
	inputs := []web.Input{
		{Name: "url", Label: "URL", Value: s.URL, Required: true, Hint: "If you change the URL or the CA, enter the secrets again."},
		{Name: "method", Label: "Method", Type: "select", Value: cmp.Or(s.Method, http.MethodPost), Options: []web.InputOption{
			{Value: "POST", Label: "POST"}, {Value: "PUT", Label: "PUT"}, {Value: "GET", Label: "GET"},
		}},
		{Name: "headers", Label: "Headers, one per line", Type: "textarea", Value: strings.Join(headers, "\n"),
			Hint: "For example, Authorization: Bearer {{secret.token}}"},
		{Name: "contentType", Label: "Content type", Value: s.ContentType, Hint: "The default is application/json."},
		{Name: "body", Label: "Body", Type: "textarea", Value: s.Body, Hint: `For example, {"to":"{{number}}","hex":"{{trigger.hex}}"}`},
		{Name: "success", Label: "Pattern for success", Value: s.Success,
			Hint: `A regular expression that the body of a successful response matches, such as "status":"0".`},
		{Name: "sender", Label: "Sender's number", Value: s.Sender,
			Hint: "The number from which the provider sends the SMS. Bootstrap writes it to the devices that have a number for waking."},
		{Name: "tokenUrl", Label: "OAuth token URL", Value: s.TokenURL,
			Hint: "Only for a provider that needs OAuth 2.0 client credentials. Enter the client secret as the secret client_secret."},
		{Name: "clientId", Label: "OAuth client ID", Value: s.ClientID},
		{Name: "scope", Label: "OAuth scopes", Value: s.Scope, Hint: "Separate them with spaces."},
		{Name: "audience", Label: "OAuth audience", Value: s.Audience},
	}
	for _, name := range s.SecretNames {
		inputs = append(inputs, web.Input{Name: secretInput + name, Label: "Secret " + name, Type: "password",
			Hint: "Leave empty to keep the stored value. Enter it again if you change a header or body that names it."})
	}
	return append(inputs,
		web.Input{Name: "newSecrets", Field: "secrets", Label: "New secrets", Type: "password",
			Hint: "Enter the value of the secret that you have added to the template, or the client secret. For several, enter name=value pairs with spaces between them."},
		web.Input{Name: "perDevice", Label: "Calls per device and day", Value: strconv.Itoa(s.PerDevice), Required: true},
		web.Input{Name: "perDay", Label: "Calls per day", Value: strconv.Itoa(s.PerDay), Required: true, Hint: "A day begins at midnight UTC."},
		web.Input{Name: "ca", Label: "CA certificates", Type: "textarea", Value: s.CA, Hint: "Leave empty to trust the system's CAs."},
		web.Input{Name: "allowUnencrypted", Label: "Secrets over http://", Type: "select", Value: strconv.FormatBool(s.AllowUnencrypted),
			Options: []web.InputOption{{Value: "false", Label: "Reject"}, {Value: "true", Label: "Allow"}}},
	)
}

// saveAndMarkSecrets saves the webhook. The API has one field for all secrets, whereas the form has one for each stored
// secret, so an error about stored secrets is moved to their fields.
func saveAndMarkSecrets(v *web.Visit) (string, error) {
	next, err := web.ChangeAction(saveWaking)(v)
	rejection, isRejected := errors.AsType[*web.Error](err)
	rejected := web.FirstFieldError(rejection)
	name, _, _ := strings.Cut(rejected.Reason, " ") // a reason about one stored secret begins with its name
	if !isRejected || rejected.Field != "secrets" || !v.PostForm.Has(secretInput+name) {
		return next, err
	}
	message := platform.Messagef("The secret %v.", rejection.Wording().Part(rejected.Reason))
	fields := []platform.FieldError{{Field: secretInput + name, Reason: message.Text}}
	if web.IsEdited(v, "url") || web.IsEdited(v, "ca") { // a page never shows a secret again, so all must be entered at once
		for _, field := range slices.Sorted(maps.Keys(v.PostForm)) {
			if strings.HasPrefix(field, secretInput) && field != secretInput+name {
				fields = append(fields, platform.FieldError{Field: field, Reason: "enter this secret again too"})
			}
		}
	}
	return "", web.InvalidFields(message, fields)
}

func saveWaking(v *web.Visit) (web.APIChange, error) {
	lines := func(name string) string { return strings.ReplaceAll(v.FormText(name), "\r\n", "\n") }
	headers, err := waking.ParseHeaders(lines("headers"))
	if err != nil {
		return web.APIChange{}, web.InvalidField("headers", "Each header must appear once, in the form “Name: value”.")
	}
	perDevice, deviceErr := web.ParseNumber(v, "perDevice")
	perDay, dayErr := web.ParseNumber(v, "perDay")
	w := wakeup.Webhook{
		Template: waking.Template{
			URL: v.FormText("url"), Method: v.FormText("method"), Headers: headers, ContentType: v.FormText("contentType"), Body: lines("body"),
		},
		OAuth: waking.OAuth{
			TokenURL: v.FormText("tokenUrl"), ClientID: v.FormText("clientId"), Scope: v.FormText("scope"), Audience: v.FormText("audience"),
		},
		Success: v.FormText("success"), Sender: v.FormText("sender"),
		Limits: waking.Limits{PerDevice: int(perDevice), PerDay: int(perDay)},
		CA:     lines("ca"), AllowUnencrypted: v.FormText("allowUnencrypted") == "true",
	}
	change := w.Replacement()
	change.Paused = nil
	if !web.IsEdited(v, "ca") { // the form has trimmed the text, and a different CA would need the secrets again
		change.CA = nil
	}
	change.Secrets = postedSecrets(v, w.NeededSecrets())
	return web.APIChange{Method: http.MethodPut, Path: wakeup.Path, Body: change, Secrets: []string{"secrets"}}, cmp.Or(deviceErr, dayErr)
}

// postedSecrets returns the values that the user has entered for the named secrets. A stored secret has its own input, and
// the new ones share one.
func postedSecrets(v *web.Visit, names []string) map[string]string {
	secrets := map[string]string{}
	var added []string
	for _, name := range names {
		if !v.PostForm.Has(secretInput + name) {
			added = append(added, name)
		} else if value := v.FormText(secretInput + name); value != "" {
			secrets[name] = value
		}
	}
	typed := v.FormText("newSecrets")
	if len(added) == 1 && typed != "" {
		secrets[added[0]] = strings.TrimPrefix(typed, added[0]+"=")
		return secrets
	}
	for pair := range strings.FieldsSeq(typed) {
		name, value, _ := strings.Cut(pair, "=")
		if !slices.Contains(names, name) { // this may be a secret without its name, which the form's command must not show
			name = "UNKNOWN"
		}
		secrets[name] = value
	}
	return secrets
}

func pauseWaking(paused bool) web.FormAction {
	return web.ChangeAction(func(*web.Visit) (web.APIChange, error) {
		return web.APIChange{Method: http.MethodPut, Path: wakeup.Path, Body: wakeup.Change{Paused: &paused}}, nil
	})
}

func removeWaking(*web.Visit) (web.APIChange, error) {
	return web.APIChange{Method: http.MethodDelete, Path: wakeup.Path}, nil
}
