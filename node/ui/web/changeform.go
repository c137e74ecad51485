package web

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/ui/web/words"
)

// ChangeForm is a form that sends one request to the API. The form has a second button, which shows the request as a
// curl command instead of sending it. The template "change-form" renders the form.
type ChangeForm struct {
	Do     string // name of the form's action
	Button string
	Style  string // style of the button: main, danger, mini
	Inputs []Input
	Edit   string // tells the form from the others on its page if it edits something; see NewEditForm
}

// Input is a field of a form. The template "change-form" shows those of a ChangeForm, and "form-field" shows one field
// of a long form, such as that of a subscription or a campaign.
type Input struct {
	Name, Label, Value, Hint string
	Type                     string // an HTML input type, or textarea, select, radio, group, groups, series or selection; "" means text
	Required                 bool
	Options                  []InputOption

	Field    string // the JSON fields of the API whose errors belong to this field, if they differ from Name
	Together string // fields of an edit with the same value here are merged as one
	// Within narrows the suggestions. For groups it is their tenant, and for series the name of the form's field with
	// the search filter.
	Within string

	// Only long forms use the following fields. They also have the types list and headers, which are text areas, and
	// show a checkbox that has Options as a select list.
	Placeholder string
	Suggestions []InputOption   // the values that a text field offers
	Secret      bool            // the API never returns the field's value
	Chosen      map[string]bool // the checked options of a group of checkboxes
	Removable   bool            // the field offers to remove the stored headers
	Remove      bool            // the user has chosen to remove them
}

// Filled returns the field with a name and a value.
func (in Input) Filled(name, value string) Input {
	in.Name, in.Value = name, value
	return in
}

// Choices returns the address of the field's suggestions, or "" if it has none.
func (in Input) Choices() string {
	switch in.Type {
	case "group", "groups":
		return groupChoicesPath + "?" + url.Values{"tenant": {in.Within}}.Encode()
	case "series":
		return seriesChoicesPath
	}
	return ""
}

// InputOption is one option of a select list or of a group of radio buttons.
type InputOption struct{ Value, Label, Hint string }

// HiddenInput returns a hidden field.
func HiddenInput(name, value string) Input { return Input{Name: name, Type: "hidden", Value: value} }

// NewChangeForm builds a form whose action has the name do. If the current request has posted this form, the fields
// keep the user's input, except for passwords. Hidden fields get their new values, except for the idempotency key.
func NewChangeForm(v *Visit, do, button, style string, inputs ...Input) *ChangeForm {
	for i, in := range inputs {
		restorable := in.Type != "password" && (in.Type != "hidden" || in.Name == "once")
		if v.PostForm.Get("do") == do && restorable {
			inputs[i].Value = v.PostForm.Get(in.Name)
		}
	}
	return &ChangeForm{Do: do, Button: button, Style: style, Inputs: inputs}
}

// NewEditForm is like NewChangeForm for a form whose inputs show stored values. Its action changes only what the user
// has changed; see edit.go. Hidden inputs must identify what is edited, because they become part of the form's name.
func NewEditForm(v *Visit, do, button, style string, inputs ...Input) *ChangeForm {
	name := do
	for _, in := range inputs {
		if in.Type == "hidden" && in.Together == "" {
			name += " " + in.Value
		}
	}
	form := &ChangeForm{Do: do, Button: button, Style: style, Inputs: inputs}
	// Another row of the same table must keep its stored values.
	if !v.PostForm.Has(versionField) || decodeVersion(v.PostForm.Get(versionField)).form == name {
		form = NewChangeForm(v, do, button, style, inputs...)
	}
	form.Edit = name
	return form
}

// APIChange is the API request that a ChangeForm sends.
type APIChange struct {
	Method, Path string
	Body         any // the API's struct for the request, or nil
	// Secrets names the JSON fields of Body that the curl command hides.
	Secrets []string
	// Next is the URL to redirect to. The default is the same page without its query.
	Next string
	// OnAnswer, if set, receives the API's response body and returns the URL to redirect to. Next is then ignored.
	OnAnswer func(answer []byte) (string, error)
}

// ChangeAction returns the action of a ChangeForm. The action builds the API request, and either
// sends it or shows it as a curl command.
func ChangeAction(build func(*Visit) (APIChange, error)) FormAction {
	return func(v *Visit) (string, error) {
		c, err := build(v)
		if err != nil {
			return "", err
		}
		if WantsCommand(v) {
			v.Command = c.Curl(v)
			return "", ErrShowFormAgain
		}
		answer, err := c.Send(v, cmp.Or(v.PostFormValue("once"), v.SubmissionKey()))
		v.Warnings = api.WarningsIn(answer)
		switch {
		case err != nil:
			return "", err
		case c.OnAnswer != nil:
			return c.OnAnswer(answer)
		case c.Next != "":
			return c.Next, nil
		}
		return v.URL.EscapedPath(), nil
	}
}

// Send makes the request and returns the body of the response. If idempotencyKey is not empty, the API does not carry
// out a second request with the same key.
func (c *APIChange) Send(v *Visit, idempotencyKey string) ([]byte, error) {
	var body io.Reader
	if c.Body != nil {
		body = strings.NewReader(words.EncodeJSON(c.Body))
	}
	header := http.Header{}
	if idempotencyKey != "" {
		header.Set("Idempotency-Key", "ui-"+idempotencyKey)
	}
	response, err := v.API().Send(v.Context(), c.Method, c.Path, header, body)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	return io.ReadAll(response.Body)
}

// Preview returns the plan of the request, and changes nothing. The plan's token fits the request that Send makes.
func (c *APIChange) Preview(v *Visit) (*platform.Plan, error) {
	var body io.Reader
	if c.Body != nil {
		body = strings.NewReader(words.EncodeJSON(c.Body))
	}
	response, err := v.API().Send(v.Context(), c.Method, c.Path, http.Header{platform.PreviewHeader: {"true"}}, body)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	plan := new(platform.Plan)
	return plan, json.NewDecoder(response.Body).Decode(plan)
}

// WantsCommand reports whether the user pressed the button that shows the form as a curl command.
func WantsCommand(v *Visit) bool { return v.PostForm.Has("as-command") }

// Curl returns the request as a curl command. The command holds no secret: curl asks for the user's
// password.
func (c *APIChange) Curl(v *Visit) string {
	line := fmt.Sprintf("curl -u %s -X %s %s",
		SingleQuoted(v.Login()), c.Method, SingleQuoted(v.Origin()+c.Path))
	if c.Body == nil {
		return line
	}
	var body map[string]json.RawMessage
	_ = json.Unmarshal([]byte(words.EncodeJSON(c.Body)), &body) // every request is a JSON object
	for name := range body {
		if slices.Contains(c.Secrets, name) {
			body[name] = blankSecret(body[name])
		}
	}
	return line + " \\\n  -H 'Content-Type: application/json' -d " + SingleQuoted(words.EncodeJSON(body))
}

// blankSecret replaces a password, or each value in an object of secrets, by a text that is too short. The API therefore
// rejects the command until it is edited.
func blankSecret(value json.RawMessage) json.RawMessage {
	var byName map[string]string
	if json.Unmarshal(value, &byName) != nil || byName == nil {
		return json.RawMessage(`"..."`)
	}
	for name := range byName {
		byName[name] = ""
	}
	return json.RawMessage(words.EncodeJSON(byName))
}

// ParseWhole parses a whole number that is not negative. It accepts spaces between digits, because pages write large
// numbers that way.
func ParseWhole[T int | int64](text string) (T, error) {
	n, err := strconv.ParseUint(strings.Join(strings.Fields(text), ""), 10, 63)
	if err != nil {
		return 0, fmt.Errorf("“%s” is not a whole number. Use digits only", words.ClipForSentence(text))
	}
	return T(n), nil
}

// ParseNumber is ParseWhole for a field of the posted form.
func ParseNumber(v *Visit, name string) (int64, error) {
	n, err := ParseWhole[int64](v.FormText(name))
	if err != nil {
		return 0, InvalidField(name, "%v.", err)
	}
	return n, nil
}

// OptionLabel returns the label of the option with that value, or the value itself if there is
// none.
func OptionLabel(options []InputOption, value string) string {
	if i := slices.IndexFunc(options, func(o InputOption) bool { return o.Value == value }); i >= 0 {
		return options[i].Label
	}
	return value
}

// HiddenFields returns hidden fields that carry the named query parameters into a form, so that submitting the form
// preserves them. It leaves out empty parameters.
func HiddenFields(q url.Values, names ...string) (fields []Choice) {
	for _, name := range names {
		if q.Get(name) != "" {
			fields = append(fields, Choice{Name: name, Value: q.Get(name)})
		}
	}
	return fields
}
