package devicetypes

import (
	"cmp"
	"math"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
	"dormouse/node/view"
)

// decodersPage lists the scripts and services that decode values.
type decodersPage struct {
	Sentence string
	CanAdd   bool
	Rows     []api.Decoder
	Typed    url.Values
}

// decoderList reads all decoders of the tenant. They fit in one page of the API.
func decoderList(v *web.Visit) ([]api.Decoder, error) {
	list, err := web.GetShortList[api.Decoder](v, api.DecodersPath)
	if web.IsNotFound(err) {
		return nil, nil // this node does not run decoders
	}
	return list, err
}

func showDecoders(v *web.Visit) (web.View, error) {
	list, err := decoderList(v)
	if err != nil {
		return web.View{}, err
	}
	p := decodersPage{
		Sentence: "No decoders yet",
		CanAdd:   v.Can(access.ProtocolWrite),
		Rows:     list,
		Typed:    v.PostForm,
	}
	if len(list) > 0 {
		p.Sentence = words.Count(int64(len(list)), "decoder")
	}
	return web.View{Template: "decoders", Title: "Decoders", Section: "types", Data: p}, nil
}

func decoderAddress(name string) string { return web.Root + "types/decoders/" + url.PathEscape(name) }

func decoderPath(name string) string { return api.DecodersPath + "/" + url.PathEscape(name) }

// decoderChange builds the request body that creates or changes a decoder from a form. An empty secret keeps
// the stored secret, unless the user selected the checkbox that removes it.
func decoderChange(f url.Values) api.DecoderChange {
	body := api.DecoderChange{Name: strings.TrimSpace(f.Get("name")), URL: new(strings.TrimSpace(f.Get("url")))}
	if secret := f.Get("secret"); secret != "" || f.Has("unsigned") {
		body.Secret = &secret
	}
	if header := f.Get("authorization"); header != "" || f.Has("anonymous") {
		body.Authorization = &header
	}
	timeout := strings.TrimSpace(f.Get("timeout"))
	seconds, err := strconv.ParseFloat(timeout, 64)
	if err == nil && !math.IsNaN(seconds) && !math.IsInf(seconds, 0) {
		body.Timeout = platform.Encode(seconds)
	} else if timeout != "" {
		body.Timeout = platform.Encode(timeout) // the API accepts a duration, and rejects any other text
	}
	return body
}

func addDecoder(v *web.Visit) (string, error) {
	var made api.Decoder
	if err := v.Do(http.MethodPost, api.DecodersPath, decoderChange(v.PostForm), &made); err != nil {
		return "", err
	}
	return decoderAddress(made.Name), nil
}

func changeDecoder(v *web.Visit) (string, error) {
	return "", v.Do(http.MethodPut, decoderPath(v.PathValue("name")), decoderChange(v.PostForm), nil)
}

// retryDeadValues sends values that could not be decoded to the decoder again. If the form names a value,
// only that value is sent. Otherwise all of them are.
func retryDeadValues(v *web.Visit) (string, error) {
	if err := requireSavedScript(v); err != nil {
		return "", err
	}
	name := v.PathValue("name")
	return decoderAddress(name),
		v.Do(http.MethodPost, decoderPath(name)+"/dead", api.Retry{ID: v.FormValue("id")}, nil)
}

// tryDecoder sends a test value to the decoder, and puts the response into the form so that the page can show
// it.
func tryDecoder(v *web.Visit) (string, error) {
	body := api.TryValue{
		Value: strings.Join(strings.Fields(v.PostFormValue("value")), ""),
		Path:  strings.TrimSpace(v.PostFormValue("path")),
	}
	var tried api.Tried
	if err := v.Do(http.MethodPost, decoderPath(v.PathValue("name"))+"/try", body, &tried); err != nil {
		return "", err
	}
	answer := words.IndentJSON(tried.Answer)
	v.PostForm.Set("answered",
		describeDecoderCall(tried.Status, time.Duration(tried.Duration)*time.Millisecond, tried.Failure))
	v.PostForm.Set("answer", answer)
	if tried.Failure != "" {
		v.PostForm.Set("failed", "yes")
	}
	return "", web.ErrShowFormAgain
}

// describeDecoderCall returns the outcome of a call, such as "200 after 12 ms", with the reason if
// it failed.
func describeDecoderCall(status int, took time.Duration, failure string) string {
	after := " after " + human.Duration(took)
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
	api.MappedDecoder
	Unused     bool // no mapping uses the decoder
	Sentence   string
	Seconds    string
	CanSeeData bool // the user may see calls and values
	CanChange  bool
	Calls      []callRow
	Dead       []deadRow
	More       bool // there are more undecoded values than Dead holds
	Typed      url.Values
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

func showDecoder(v *web.Visit) (web.View, error) {
	p, err := loadDecoder(v)
	switch {
	case err != nil && v.PostForm.Has("output"): // preserve the input, even if the decoder was deleted
		p.Name, v.FormError = v.PathValue("name"), cmp.Or(v.FormError, web.AsError(err))
		if v.PostForm.Has("script") {
			p.Kind = api.DecoderScript
		}
	case err != nil:
		return web.View{}, err
	case p.URL != "":
		return web.View{Template: "decoder", Title: p.Name, Section: "types", Data: p}, nil
	}
	return scriptView(v, p), nil
}

// loadDecoder reads a decoder's settings. It adds calls and failed values if the user may read
// device data.
func loadDecoder(v *web.Visit) (decoderPage, error) {
	name := v.PathValue("name")
	p := decoderPage{
		CanChange:  v.Can(access.ProtocolWrite),
		CanSeeData: v.Can(access.ProtocolRead | access.DataRead),
		Typed:      v.PostForm,
	}
	if err := v.Get(decoderPath(name), nil, &p.MappedDecoder); err != nil {
		return p, err
	}
	p.Unused = len(p.Mappings) == 0
	p.Seconds = strconv.FormatFloat(p.Timeout, 'f', -1, 64)
	p.Sentence = view.DescribeDecoderQueue(p.Waiting, p.Decoder.Dead)
	if !p.CanSeeData {
		return p, nil
	}
	var calls platform.Page[api.DecoderCall]
	if err := v.Get(decoderPath(name)+"/calls", nil, &calls); err != nil {
		return p, err
	}
	for i := range calls.Items {
		p.Calls = append(p.Calls, newCallRow(&calls.Items[i], v.Clock))
	}
	dead, cursor, err := web.GetListPage[api.DeadValue](v, decoderPath(name)+"/dead", "dead",
		url.Values{"pageSize": {"50"}})
	if err != nil {
		return p, err
	}
	for _, d := range dead {
		p.Dead = append(p.Dead, deadRow{
			d.ID, v.Clock.Moment(d.Time), d.Device, d.Path, d.Value, human.Bytes(int64(d.Bytes)), d.Failure,
		})
	}
	p.More = len(dead) == 50 && cursor != ""
	return p, nil
}

func newCallRow(c *api.DecoderCall, clock words.Clock) callRow {
	row := callRow{
		At:     clock.Moment(c.Time),
		Device: c.Device,
		Path:   c.Path,
		Bytes:  human.Bytes(int64(c.Bytes)),
		Took:   human.Duration(time.Duration(c.Duration) * time.Millisecond),
		Says:   cmp.Or(c.Failure, c.Answer),
		Again:  c.Attempt > 1,
		Failed: c.Failure != "",
	}
	if c.Warnings != nil {
		row.Warnings = *c.Warnings
	}
	if c.Status != 0 {
		row.Status = strconv.Itoa(c.Status)
	}
	return row
}
