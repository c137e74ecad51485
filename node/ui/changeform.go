package ui

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
)

// A changeForm sends one request to the API. Its second button shows that same request as a
// command line, and changes nothing. The template "change-form" writes it.
type changeForm struct {
	Do     string // its act
	Button string
	Style  string // of the button: main, danger, mini
	Inputs []input
}

// input is a field of a changeForm.
type input struct {
	Name, Label, Value, Hint string
	Type                     string // of HTML, or textarea, select, radio; "" is text
	Required                 bool
	Options                  []inputOption
}

type inputOption struct{ Value, Label, Hint string }

func hiddenInput(name, value string) input { return input{Name: name, Type: "hidden", Value: value} }

// onceInput makes a form that is sent twice one change.
func onceInput() input { return hiddenInput("once", rand.Text()) }

// form is a changeForm that keeps what was typed into it, but for passwords.
func (v *visit) form(do, button, style string, inputs ...input) *changeForm {
	for i, in := range inputs {
		if v.PostForm.Get("do") == do && in.Type != "password" && (in.Type != "hidden" || in.Name == "once") {
			inputs[i].Value = v.PostForm.Get(in.Name)
		}
	}
	return &changeForm{do, button, style, inputs}
}

// apiChange is the request of a changeForm.
type apiChange struct {
	method, path string
	body         map[string]any
	// next is the page to go on at; the default is the same one, with a note.
	next string
	// then, where it is set, reads the answer and decides in place of next.
	then func(answer []byte) (string, error)
}

// password is a member of a body that a command line does not show.
type password string

// changing is the act of a changeForm.
func changing(build func(*visit) (apiChange, error)) act {
	return func(v *visit) (string, error) {
		c, err := build(v)
		if err != nil {
			return "", err
		}
		if v.wantsCommand() {
			v.command = c.curl(v)
			return "", errStay
		}
		switch answer, err := c.send(v, v.PostFormValue("once")); {
		case err != nil:
			return "", err
		case c.then != nil:
			return c.then(answer)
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

// saved reports that the page is shown after one of its forms has worked.
func (v *visit) saved() bool { return v.Method != http.MethodPost && v.URL.Query().Has("saved") }

// curl is the request as a line for a shell. curl asks for the password of the visitor.
func (c *apiChange) curl(v *visit) string {
	site := url.URL{Scheme: "http", Host: v.Host}
	if encrypted(v.Request) {
		site.Scheme = "https"
	}
	line := fmt.Sprintf("curl -u %s -X %s %s", singleQuoted(v.by.Actor()), c.method, singleQuoted(site.String()+c.path))
	if c.body == nil {
		return line
	}
	body := maps.Clone(c.body)
	for name, value := range body {
		if _, secret := value.(password); secret {
			body[name] = "..." // too short to be accepted as it stands
		}
	}
	return line + " \\\n  -H 'Content-Type: application/json' -d " + singleQuoted(readableJSON(body))
}

func singleQuoted(text string) string { return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'" }

func readableJSON(body map[string]any) string {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	if err := e.Encode(body); err != nil {
		panic("ui: " + err.Error()) // bodies are texts, finite numbers and lists of them
	}
	return strings.TrimSpace(b.String())
}

// typed is a field of the posted form without the blanks around it.
func (v *visit) typed(name string) string { return strings.TrimSpace(v.PostFormValue(name)) }

// typedNumber reads a whole number. It may have blanks between its digits, as pages write it.
func (v *visit) typedNumber(name, label string) (int64, error) {
	n, err := strconv.ParseUint(strings.Join(strings.Fields(v.typed(name)), ""), 10, 63)
	if err != nil {
		return 0, unfit("%s: “%s” is no whole number. Use digits only.", label, v.typed(name))
	}
	return int64(n), nil
}

// optionLabel is that of the option with a value, else the value.
func optionLabel(options []inputOption, value string) string {
	if i := slices.IndexFunc(options, func(o inputOption) bool { return o.Value == value }); i >= 0 {
		return options[i].Label
	}
	return value
}
