package ui

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
)

// changeForm is a form that sends one request to the API. Its second button only shows that request
// as a curl command. The template "change-form" renders it.
type changeForm struct {
	Do     string // name of the form's action
	Button string
	Style  string // style of the button: main, danger, mini
	Inputs []input
}

// input is a field of a changeForm.
type input struct {
	Name, Label, Value, Hint string
	Type                     string // an HTML input type, or textarea, select or radio; "" means text
	Required                 bool
	Options                  []inputOption
}

type inputOption struct{ Value, Label, Hint string }

func hiddenInput(name, value string) input { return input{Name: name, Type: "hidden", Value: value} }

// idempotencyInput returns a hidden field with a random key, so that a form that is sent twice
// takes effect once.
func idempotencyInput() input { return hiddenInput("once", rand.Text()) }

// newChangeForm builds a form. If this form was just posted, its fields keep the user's input,
// except passwords. Of the hidden fields, only the idempotency key keeps its posted value.
func (v *visit) newChangeForm(do, button, style string, inputs ...input) *changeForm {
	for i, in := range inputs {
		restorable := in.Type != "password" && (in.Type != "hidden" || in.Name == "once")
		if v.PostForm.Get("do") == do && restorable {
			inputs[i].Value = v.PostForm.Get(in.Name)
		}
	}
	return &changeForm{do, button, style, inputs}
}

// apiChange is the API request that a changeForm sends.
type apiChange struct {
	method, path string
	body         map[string]any
	// next is the URL to redirect to. The default is the same page, with a note that it was saved.
	next string
	// onAnswer, if set, gets the API's answer and returns the URL in place of next.
	onAnswer func(answer []byte) (string, error)
}

// password marks a member of a request body as secret, so that the curl command hides it.
type password string

// changeAction returns the action of a changeForm. The action builds the API request, and either
// sends it or shows it as a curl command.
func changeAction(build func(*visit) (apiChange, error)) formAction {
	return func(v *visit) (string, error) {
		c, err := build(v)
		if err != nil {
			return "", err
		}
		if v.wantsCommand() {
			v.command = c.curl(v)
			return "", errShowFormAgain
		}
		switch answer, err := c.send(v, v.PostFormValue("once")); {
		case err != nil:
			return "", err
		case c.onAnswer != nil:
			return c.onAnswer(answer)
		case c.next != "":
			return c.next, nil
		}
		return v.URL.EscapedPath() + "?saved", nil
	}
}

// send makes the request and returns the body of the answer. If once is not empty, the API
// carries out a repetition of the request only once.
func (c *apiChange) send(v *visit, once string) ([]byte, error) {
	var body io.Reader
	if c.body != nil {
		body = strings.NewReader(readableJSON(c.body))
	}
	header := http.Header{}
	if once != "" {
		header.Set("Idempotency-Key", "ui-"+once)
	}
	response, err := v.api().Send(v.Context(), c.method, c.path, header, body)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	return io.ReadAll(response.Body)
}

func (v *visit) wantsCommand() bool { return v.PostForm.Has("as-command") }

// justSaved reports whether the browser was redirected here after a form succeeded.
func (v *visit) justSaved() bool { return v.Method != http.MethodPost && v.URL.Query().Has("saved") }

// curl returns the request as a curl command. The command holds no secret: curl asks for the user's
// password.
func (c *apiChange) curl(v *visit) string {
	line := fmt.Sprintf("curl -u %s -X %s %s", singleQuoted(v.login()), c.method, singleQuoted(v.origin()+c.path))
	if c.body == nil {
		return line
	}
	body := maps.Clone(c.body)
	for name, value := range body {
		if _, secret := value.(password); secret {
			body[name] = "..." // too short for a password, so the API refuses the unedited command
		}
	}
	return line + " \\\n  -H 'Content-Type: application/json' -d " + singleQuoted(readableJSON(body))
}

func singleQuoted(text string) string { return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'" }

func readableJSON(body any) string {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	if err := e.Encode(body); err != nil {
		panic("ui: " + err.Error()) // bodies hold only values that JSON can encode
	}
	return strings.TrimSpace(b.String())
}

// formText returns a field of the posted form without surrounding white space.
func (v *visit) formText(name string) string { return strings.TrimSpace(v.PostFormValue(name)) }

// formNumber parses a field of the posted form as a whole number. It accepts spaces between digits,
// because pages write large numbers that way.
func (v *visit) formNumber(name, label string) (int64, error) {
	n, err := strconv.ParseUint(strings.Join(strings.Fields(v.formText(name)), ""), 10, 63)
	if err != nil {
		return 0, invalidInput("%s: “%s” is not a whole number. Use digits only.", label, v.formText(name))
	}
	return int64(n), nil
}

// optionLabel returns the label of the option with that value, or the value itself if there is
// none.
func optionLabel(options []inputOption, value string) string {
	if i := slices.IndexFunc(options, func(o inputOption) bool { return o.Value == value }); i >= 0 {
		return options[i].Label
	}
	return value
}
