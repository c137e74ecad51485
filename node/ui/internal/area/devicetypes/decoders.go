package ui

import (
	"cmp"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"dormouse/actors/access"
	"dormouse/node/backend"
	"dormouse/node/ui/words"
)

func init() {
	pages["types/decoders"] = page{show: showDecoders, actions: map[string]formAction{"add": addDecoder}}
	pages["types/decoders/{name}"] = page{show: showDecoder, maxUpload: maxScriptForm, actions: map[string]formAction{
		"change": changeDecoder, "remove": removeDecoder, "again": retryDeadValues, "try": tryDecoder,
		"save": saveScript, "decode": showFormAgain, "decode-last": showFormAgain, "decode-proposed": useProposedOutput, "redecode": redecode,
	}}
	searchItems.add(menuItem{order: 80, name: "Decoders", address: "types/decoders", needs: access.ProtocolRead, keywords: "scripts payload"})
}

// decodersPage lists the scripts and services that decode values.
type decodersPage struct {
	Sentence string
	Obstacle string // why no script can be added
	CanAdd   bool
	Rows     []backend.Decoder
	Typed    url.Values
}

// decoders reads all decoders of the tenant. They fit in one page of the API.
func (v *visit) decoders() ([]backend.Decoder, error) {
	var list struct{ Decoders []backend.Decoder }
	err := v.get(backend.DecodersPath, url.Values{"pageSize": {"2000"}}, &list)
	if isNotFound(err) {
		return nil, nil // this node does not run decoders
	}
	return list.Decoders, err
}

func showDecoders(v *visit) (view, error) {
	list, err := v.decoders()
	if err != nil {
		return view{}, err
	}
	p := decodersPage{Sentence: "No decoders yet", Obstacle: v.scriptObstacle(), CanAdd: v.can(access.ProtocolWrite), Rows: list, Typed: v.PostForm}
	if len(list) > 0 {
		p.Sentence = words.Count(int64(len(list)), "decoder")
	}
	return view{template: "decoders", title: "Decoders", section: "types", data: p}, nil
}

func decoderAddress(name string) string { return Root + "types/decoders/" + url.PathEscape(name) }

func decoderPath(name string) string { return backend.DecodersPath + "/" + url.PathEscape(name) }

// decoderChange builds the body that creates or changes a decoder from a form. An empty secret
// keeps the stored one, unless the user ticked to remove it.
func decoderChange(f url.Values) map[string]any {
	body := map[string]any{"url": strings.TrimSpace(f.Get("url"))}
	if name := strings.TrimSpace(f.Get("name")); name != "" {
		body["name"] = name
	}
	if secret := f.Get("secret"); secret != "" {
		body["secret"] = secret
	} else if f.Has("unsigned") {
		body["secret"] = ""
	}
	if header := f.Get("authorization"); header != "" || f.Has("anonymous") {
		body["authorization"] = header
	}
	if timeout := strings.TrimSpace(f.Get("timeout")); timeout != "" {
		if seconds, err := strconv.ParseFloat(timeout, 64); err == nil {
			body["timeout"] = seconds
		} else {
			body["timeout"] = timeout // not a number: the API judges it
		}
	}
	return body
}

func addDecoder(v *visit) (string, error) {
	var made backend.Decoder
	if err := v.do(http.MethodPost, backend.DecodersPath, decoderChange(v.PostForm), &made); err != nil {
		return "", err
	}
	return decoderAddress(made.Name), nil
}

func changeDecoder(v *visit) (string, error) {
	return "", v.do(http.MethodPut, decoderPath(v.PathValue("name")), decoderChange(v.PostForm), nil)
}

func removeDecoder(v *visit) (string, error) {
	return Root + "types/decoders", v.do(http.MethodDelete, decoderPath(v.PathValue("name")), nil, nil)
}

// retryDeadValues sends values that could not be decoded to the decoder again: the one that the
// form names, or else all.
func retryDeadValues(v *visit) (string, error) {
	if err := v.requireSavedScript(); err != nil {
		return "", err
	}
	name := v.PathValue("name")
	return decoderAddress(name), v.do(http.MethodPost, decoderPath(name)+"/dead", map[string]string{"id": v.FormValue("id")}, nil)
}

// tryDecoder sends a test value to the decoder, and puts the answer into the form for the page to
// show.
func tryDecoder(v *visit) (string, error) {
	body := backend.TryValue{Value: strings.Join(strings.Fields(v.PostFormValue("value")), ""), Path: strings.TrimSpace(v.PostFormValue("path"))}
	var tried backend.Tried
	if err := v.do(http.MethodPost, decoderPath(v.PathValue("name"))+"/try", body, &tried); err != nil {
		return "", err
	}
	answer := formatMessage(tried.Answer)
	v.PostForm.Set("answered", describeDecoderCall(tried.Status, time.Duration(tried.Duration)*time.Millisecond, tried.Failure))
	v.PostForm.Set("answer", answer)
	if tried.Failure != "" {
		v.PostForm.Set("failed", "yes")
	}
	return "", errShowFormAgain
}

// describeDecoderCall returns the outcome of a call, such as "200 after 12 ms", with the reason if
// it failed.
func describeDecoderCall(status int, took time.Duration, failure string) string {
	after := " after " + words.Duration(took)
	switch {
	case failure != "" && status != 0:
		return strconv.Itoa(status) + after + ": " + failure
	case failure != "":
		return failure + after
	}
	return strconv.Itoa(status) + after
}

// decoderPage shows one decoder with its recent calls and the values that it could not decode.
type decoderPage struct {
	mappedDecoder
	Unused     bool // no mapping names it
	Sentence   string
	Seconds    string
	CanSeeData bool // the user may see calls and values
	CanChange  bool
	Calls      []callRow
	Dead       []deadRow
	More       bool // there are more undecoded values than Dead holds
	Typed      url.Values
}

// mappedDecoder is a decoder with the resources whose values go to it.
type mappedDecoder struct {
	backend.Decoder
	Mappings []struct {
		ObjectID, ResourceID int
		Version              string
	}
}

type callRow struct {
	At            words.Moment
	Device, Path  string
	Bytes, Took   string
	Status, Says  string
	Warnings      []string
	Again, Failed bool
}

type deadRow struct {
	ID                         string
	At                         words.Moment
	Device, Path, Value, Bytes string
	Why                        string
}

func showDecoder(v *visit) (view, error) {
	p, err := v.loadDecoder()
	switch {
	case err != nil && v.PostForm.Has("output"): // the input stays, even if the decoder is gone
		p.Name, v.formError = v.PathValue("name"), cmp.Or(v.formError, asPageError(err))
		if v.PostForm.Has("script") {
			p.Kind = backend.DecoderScript
		}
	case err != nil:
		return view{}, err
	case p.URL != "":
		return view{template: "decoder", title: p.Name, section: "types", data: p}, nil
	}
	return v.scriptView(p), nil
}

// loadDecoder reads a decoder's settings. It adds calls and failed values if the user may read
// device data.
func (v *visit) loadDecoder() (decoderPage, error) {
	name := v.PathValue("name")
	p := decoderPage{CanChange: v.can(access.ProtocolWrite), CanSeeData: v.can(access.ProtocolRead | access.DataRead), Typed: v.PostForm}
	if err := v.get(decoderPath(name), nil, &p.mappedDecoder); err != nil {
		return p, err
	}
	p.Unused, p.Seconds = len(p.Mappings) == 0, strconv.FormatFloat(p.Timeout, 'f', -1, 64)
	p.Sentence = describeDecoderQueue(p.Waiting, p.Decoder.Dead)
	if !p.CanSeeData {
		return p, nil
	}
	var calls struct{ Calls []backend.DecoderCall }
	if err := v.get(decoderPath(name)+"/calls", nil, &calls); err != nil {
		return p, err
	}
	for i := range calls.Calls {
		p.Calls = append(p.Calls, newCallRow(&calls.Calls[i], v.clock))
	}
	dead, cursor, err := getListPage[backend.DeadValue](v, decoderPath(name)+"/dead", "dead", url.Values{"pageSize": {"50"}})
	if err != nil {
		return p, err
	}
	for _, d := range dead {
		p.Dead = append(p.Dead, deadRow{d.ID, v.clock.Moment(d.Time), d.Device, d.Path, d.Value, words.Bytes(int64(d.Bytes)), d.Failure})
	}
	p.More = len(dead) == 50 && cursor != ""
	return p, nil
}

func newCallRow(c *backend.DecoderCall, clock words.Clock) callRow {
	row := callRow{
		At: clock.Moment(c.Time), Device: c.Device, Path: c.Path, Bytes: words.Bytes(int64(c.Bytes)), Took: words.Duration(time.Duration(c.Duration) * time.Millisecond),
		Says: cmp.Or(c.Failure, c.Answer), Again: c.Attempt > 1, Failed: c.Failure != "",
	}
	if c.Warnings != nil {
		row.Warnings = *c.Warnings
	}
	if c.Status != 0 {
		row.Status = strconv.Itoa(c.Status)
	}
	return row
}

// describeDecoderQueue says how many values wait for a decoder, and how many it could not decode.
func describeDecoderQueue(waiting, dead *int) string {
	count := func(n *int) int64 {
		if n == nil {
			return 0
		}
		return int64(*n)
	}
	s := "No values are waiting to be decoded"
	if n := count(waiting); n > 0 {
		s = words.Count(n, "value") + " " + oneOrMany(n, "is", "are") + " waiting to be decoded"
	}
	if n := count(dead); n > 0 {
		return s + ", " + words.Count(n, "value") + " could not be decoded"
	}
	return s
}
