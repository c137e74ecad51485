package web

import (
	"context"
	"fmt"
	"html"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"testing/synctest"
	"time"

	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/login"
)

// thingSite serves one page that edits a thing with two fields, and that can create a secret.
type thingSite struct {
	api.Access
	t       *testing.T
	handler http.Handler

	name, colour string
	secrets      int
	hasEnded     bool   // the session is no longer valid
	duringAction func() // runs before the action calls the API
}

const thingTemplate = `{{define "thing"}}{{template "top" .}}<p>{{.Page.Secret}}</p>
<form method="post" data-edit="thing">{{template "xsrf-field" .}}<input type="hidden" name="do" value="save">
<label for="n">Title</label><input id="n" name="name" data-field="displayName" value="{{.Page.Name}}">
<label>Colour <textarea name="colour">{{.Page.Colour}}</textarea></label></form>
<form method="post">{{template "xsrf-field" .}}<input type="hidden" name="do" value="secret"><input name="purpose"></form>
{{template "bottom" .}}{{end}}`

func newThingSite(t *testing.T) *thingSite {
	s := &thingSite{t: t, name: "meter", colour: "red", duringAction: func() {}}
	page := Page{
		Show: func(v *Visit) (View, error) {
			err := v.Get("/thing", nil, nil)
			return View{Template: "thing", Data: map[string]string{"Name": s.name, "Colour": s.colour, "Secret": v.Secret}}, err
		},
		Actions: map[string]FormAction{
			"save": func(v *Visit) (string, error) {
				s.duringAction()
				if v.FormText("name") == "" {
					return "", InvalidField("displayName", "must not be empty")
				}
				return "", v.Do(http.MethodPut, "/thing?"+v.PostForm.Encode(), nil, nil)
			},
			"secret": func(v *Visit) (string, error) {
				s.duringAction()
				s.secrets++
				v.Secret = fmt.Sprint("secret number ", s.secrets)
				return "", ErrShowFormAgain
			},
		},
	}
	area := Area{Templates: fstest.MapFS{"thing.html": {Data: []byte(thingTemplate)}}, Pages: map[string]Page{"thing": page}}
	s.handler = NewHandler(t.Context(), Options{
		API: http.HandlerFunc(s.serveAPI), Access: s, Source: func(*http.Request) netip.Addr { return netip.Addr{} },
	}, NewCatalog([]Area{area}, nil, nil))
	return s
}

func (s *thingSite) Login(context.Context, access.Request) (access.Principal, error) {
	if s.hasEnded {
		return access.Principal{}, access.ErrUnauthorized
	}
	return access.Principal{Tenant: "acme", Home: "acme", User: "ann"}, nil
}

func (s *thingSite) Admit(*access.Principal) error { return nil }

func (s *thingSite) serveAPI(w http.ResponseWriter, r *http.Request) {
	tag := fmt.Sprintf("%q", s.name+s.colour)
	switch {
	case r.Method == http.MethodGet:
		w.Header().Set("ETag", tag)
	case r.Header.Get("If-Match") != "" && r.Header.Get("If-Match") != tag:
		w.WriteHeader(http.StatusPreconditionFailed)
	default:
		s.name, s.colour = r.FormValue("name"), r.FormValue("colour")
	}
}

// send requests the page from a browser, and posts the fields unless they are nil.
func (s *thingSite) send(browser string, fields url.Values) *httptest.ResponseRecorder {
	r := httptest.NewRequest(http.MethodGet, Root+"thing", nil)
	if fields != nil {
		r = httptest.NewRequest(http.MethodPost, Root+"thing", strings.NewReader(fields.Encode()))
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	r = login.WithSession(r, "session")
	r.AddCookie(&http.Cookie{Name: browserCookie, Value: browser})
	w := httptest.NewRecorder()
	s.handler.ServeHTTP(w, r)
	return w
}

// fill returns what the form with an action submits, after the user has entered the pairs of names and values.
func fill(page *httptest.ResponseRecorder, do string, pairs ...string) url.Values {
	fields := url.Values{}
	for _, c := range postedForm(readForms(page.Body.Bytes()), url.Values{"do": {do}}).controls {
		fields[c.name], _ = c.submitted()
	}
	for i := 0; i < len(pairs); i += 2 {
		fields.Set(pairs[i], pairs[i+1])
	}
	return fields
}

func (s *thingSite) open(do string, pairs ...string) url.Values {
	return fill(s.send("own", nil), do, pairs...)
}

func (s *thingSite) expect(page *httptest.ResponseRecorder, status int, texts ...string) {
	s.t.Helper()
	if page.Code != status {
		s.t.Errorf("the status is %d, want %d", page.Code, status)
	}
	for _, text := range texts {
		if !strings.Contains(html.UnescapeString(page.Body.String()), text) {
			s.t.Errorf("the page lacks %q:\n%s", text, page.Body)
		}
	}
}

func (s *thingSite) expectStored(name, colour string) {
	s.t.Helper()
	if s.name != name || s.colour != colour {
		s.t.Errorf("stored are %q and %q, want %q and %q", s.name, s.colour, name, colour)
	}
}

func TestARepetitionGetsTheFirstResponse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newThingSite(t)
		form := s.open("secret")
		release := make(chan struct{})
		s.duringAction = func() { <-release }
		for range 2 {
			go func() { s.expect(s.send("own", form), http.StatusOK, "secret number 1") }()
			synctest.Wait()
		}
		close(release)
		<-time.After(time.Second)

		s.expect(s.send("other", form), http.StatusConflict, "already been submitted")
		s.hasEnded = true
		s.expect(s.send("own", form), http.StatusOK, "secret number 1")
		s.hasEnded = false
		<-time.After(time.Minute)
		s.expect(s.send("own", form), http.StatusConflict, "already been submitted")

		form.Set("purpose", "another")
		s.expect(s.send("own", form), http.StatusOK, "secret number 2")
		s.expect(s.send("own", s.open("secret")), http.StatusOK, "secret number 3")
		form.Del(submissionField)
		s.expect(s.send("own", form), http.StatusOK, "secret number 4")
		s.expect(s.send("own", form), http.StatusOK, "secret number 5")
	})
}

func TestAnEditKeepsAnotherUsersChange(t *testing.T) {
	s := newThingSite(t)
	form := s.open("save", "name", "valve")
	s.colour = "blue"
	s.expect(s.send("own", form), http.StatusSeeOther)
	s.expectStored("valve", "blue")

	s.duringAction = func() { s.colour = "green" } // between the merge and the write
	s.expect(s.send("own", s.open("save", "name", "pump")), http.StatusSeeOther)
	s.expectStored("pump", "green")
}

func TestAConflictShowsTheOtherChangeAndKeepsTheInput(t *testing.T) {
	s := newThingSite(t)
	form := s.open("save", "name", "valve")
	s.name, s.colour = "pump", "blue"
	page := s.send("own", form)
	s.expect(page, http.StatusConflict, "changed “Title” to “pump”", `value="valve"`, "Someone else has changed this to “pump”.")
	s.expectStored("pump", "blue")

	s.expect(s.send("own", fill(page, "save")), http.StatusSeeOther)
	s.expectStored("valve", "blue")
}

func TestAnErrorStandsBesideItsField(t *testing.T) {
	s := newThingSite(t)
	page := s.send("own", s.open("save", "name", "", "colour", "<grey>"))
	s.expect(page, http.StatusUnprocessableEntity, "“Title”: must not be empty", `aria-invalid="true"`, "Must not be empty.")

	s.expect(s.send("own", fill(page, "save", "name", "valve")), http.StatusSeeOther)
	s.expectStored("valve", "<grey>")
}

func TestAnErrorAboutANestedFieldFindsItsControl(t *testing.T) {
	const page = `<form><details><label>Waves<textarea name="waves"></textarea></label></details>` +
		`<label>Output<textarea name="output">fields: 1</textarea></label>` +
		`<fieldset class="field"><input name="window.from"><input name="window.to"></fieldset></form>`
	for field, wanted := range map[string][]string{
		"waves[1].percent": {`<details open="">`, `id="wrong-waves"`, "Entry 2: is wrong."},
		"output.fields.a":  {`<details>`, `id="wrong-output"`, "“fields.a”: is wrong."},
		"window":           {`name="window.from" autofocus=""`, `id="wrong-window.from"`, "Is wrong.</span></span></fieldset>"},
	} {
		patches := rejectionPatches(readForms([]byte(page))[0], nil, InvalidField(field, "is wrong"))
		got := string(applyPatches([]byte(page), patches))
		for _, want := range wanted {
			if !strings.Contains(got, want) {
				t.Errorf("after an error about %s, the page lacks %s:\n%s", field, want, got)
			}
		}
	}
}

func TestFieldsThatBelongTogetherAreMergedAsOne(t *testing.T) {
	form := func(latitude, longitude string) *htmlForm {
		return readForms([]byte(`<form data-together="all"><input name="lat" value="` + latitude + `"><input name="lng" value="` + longitude + `">`))[0]
	}
	m := mergeFields(versionOf(Root, form("1", "2")), storedFields(form("1", "3")), url.Values{"lat": {"5"}, "lng": {"2"}})
	if len(m.conflicts) != 1 || m.conflicts[0] != "lng" {
		t.Errorf("the conflicts are %q, want only lng", m.conflicts)
	}
	if got := m.values.Encode(); got != "lat=5&lng=3" {
		t.Errorf("the form shows %s, want the user's latitude and the current longitude", got)
	}
}

func TestFieldsUnderACheckBoxConflictOnlyWithThatBox(t *testing.T) {
	form := func(checked, unit string) *htmlForm {
		return readForms([]byte(`<form><label><input type="checkbox" name="m" ` + checked + `>Measurement</label>` +
			`<input name="series" data-under="m" value="T"><input name="unit" data-under="m" value="` + unit + `">`))[0]
	}
	shown := versionOf(Root, form("checked", "C"))
	posted := url.Values{"m": {"on"}, "series": {"X"}, "unit": {"C"}}
	m := mergeFields(shown, storedFields(form("checked", "K")), posted)
	if len(m.conflicts) > 0 || m.values.Encode() != "m=on&series=X&unit=K" {
		t.Errorf("the merge gives %q and the conflicts %q, want both changes", m.values, m.conflicts)
	}
	m = mergeFields(shown, storedFields(form("", "C")), posted)
	if !slices.Equal(m.conflicts, []string{"m"}) || m.values.Has("m") {
		t.Errorf("the merge gives %q and the conflicts %q, want the other user's check box", m.values, m.conflicts)
	}
	for checked, want := range map[string]string{"": "turned off “Measurement” since", "checked": "turned on “Measurement” since"} {
		if got := conflictError(&m, storedFields(form(checked, "C")), nil).Message; !strings.Contains(got, want) {
			t.Errorf("the conflict is %q, want %q", got, want)
		}
	}
}

func TestAnEditKeepsAnAddedRowWithAnEmptyField(t *testing.T) {
	form := func(rows int) *htmlForm {
		row := `<input name="rule" value="any" data-together="rules"><input name="value" data-together="rules">`
		return readForms([]byte(`<form><input name="note" value="fixed" data-together="rules" disabled>` + strings.Repeat(row, rows)))[0]
	}
	m := mergeFields(versionOf(Root, form(1)), storedFields(form(2)), url.Values{"rule": {"any"}, "value": {""}})
	if len(m.conflicts) > 0 || len(m.values["rule"]) != 2 || len(m.values["value"]) != 2 {
		t.Errorf("the merge gives %q and the conflicts %q, want two complete rows", m.values, m.conflicts)
	}
}

func TestSigningOutOfAnEndedSessionGivesUpTheKeptResponses(t *testing.T) {
	s := newThingSite(t)
	s.hasEnded = true
	r := login.WithSession(httptest.NewRequest(http.MethodPost, signOutPath, nil), "session")
	r.AddCookie(&http.Cookie{Name: browserCookie, Value: "own"})
	w := httptest.NewRecorder()
	s.handler.ServeHTTP(w, r)
	if !slices.ContainsFunc(w.Result().Cookies(), func(c *http.Cookie) bool { return c.Name == browserCookie && c.Value != "own" }) {
		t.Errorf("the browser keeps its identity: %v", w.Header())
	}
}

func TestAnErrorWithoutAFieldFindsItsControl(t *testing.T) {
	const page = `<form><input name="note"><input name="name"><input type="file" name="file"></form>`
	for want, err := range map[string]error{
		"name": &Error{Status: http.StatusConflict, Message: `The user "ann" already exists.`},
		"note": InvalidInput(`"1,5" is not a valid reading: write only digits.`),
		"file": AtField("file", InvalidInput("The certificate cannot be used.")),
	} {
		patches := rejectionPatches(readForms([]byte(page))[0], url.Values{"note": {"1,5"}, "name": {"Ann "}}, AsError(err))
		got := string(applyPatches([]byte(page), patches))
		if !strings.Contains(got, `id="wrong-`+want+`"`) || strings.Count(got, "aria-invalid") != 1 {
			t.Errorf("the error %q does not stand beside %s alone:\n%s", err, want, got)
		}
	}
}
