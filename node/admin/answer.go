package admin

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"strconv"

	"dormouse/codec/platform"
	"dormouse/internal/util/jsonobject"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// answer is what a handler wants sent. The zero answer is 204.
type answer struct {
	status   int
	media    string // name of the platform's media type
	form     string // the whole Content-Type where the body is no JSON
	body     []byte
	location string      // of what was created
	next     string      // where a table goes on
	file     *api.Binary // instead of a body
	stream   func()      // instead of a body; it writes the whole response
	signed   bool        // what was changed names who did it: no entry in the audit
	refusal  error       // of a page that is too large: it is sent instead

	pending *pendingChange // instead of everything else; see planned

	hasNewKey bool // the request has changed a device's key, which the body does not show

	secretsVersion string // of an editable resource; see api.SecretsVersionHeader
	reusable       []byte // memory that nothing needs after the answer has been sent; see recyclePage
}

// write sends the answer; a HEAD keeps its headers.
func (a answer) write(w http.ResponseWriter, r *http.Request) {
	if a.location != "" {
		w.Header().Set("Location", a.location)
	}
	if a.next != "" {
		w.Header().Set("Link", "<"+a.next+`>; rel="next"`)
	}
	if a.stream != nil {
		a.stream()
		return
	}
	if a.file != nil {
		sendBinary(w, r, a.file)
		return
	}
	if a.body == nil {
		w.WriteHeader(http.StatusNoContent)
		return
	}
	form := a.form
	if form == "" {
		form = contentType(r, a.media)
	}
	w.Header().Set("Content-Type", form)
	body := compressBody(w, r, a.body)
	w.Header().Set("Content-Length", strconv.Itoa(len(body)))
	w.WriteHeader(a.status)
	if r.Method == http.MethodHead {
		return
	}
	_, err := w.Write(body) // a client that went away reads no error
	// After a failure the connection may still read the body, and the audit log reads the response to a change.
	if err == nil && r.Method == http.MethodGet {
		recyclePage(a.reusable)
	}
}

// refuse sends an error; area is the part of the API that it comes from.
func (s *site) refuse(w http.ResponseWriter, r *http.Request, area string, err error) {
	if unknown, ok := errors.AsType[*platform.UnknownField](err); ok {
		err = refuseJSON(jsonobject.Unknown("", unknown.Name, unknown.Known))
	}
	if errors.Is(err, context.Canceled) && errors.Is(context.Cause(r.Context()), context.DeadlineExceeded) { // see site.withTimeout
		err = context.DeadlineExceeded
	}
	v, sentence := api.Judge(err)
	if v.Status == http.StatusServiceUnavailable {
		sentence = s.explainOutage(v, sentence)
	}
	if v.Kind == nil {
		s.Logger.Error("request failed", "method", r.Method, "path", r.URL.Path, "err", err)
	}
	if throttled, ok := errors.AsType[*access.Throttled](err); ok {
		v.Retry = strconv.FormatInt(throttled.Seconds(), 10)
	}
	if page, ok := errors.AsType[pageTooLarge](err); ok {
		w.Header().Set(api.MaxPageSizeHeader, strconv.Itoa(page.fits))
	}
	if v.Retry != "" {
		w.Header().Set("Retry-After", v.Retry)
	}
	fault := api.FaultOf(err)
	if sentence != fault.Message {
		fault = platform.Fault{Message: sentence}
	}
	fault.Error, fault.Info = area+"/"+http.StatusText(v.Status), v.Info()
	fault.Unconfirmed = api.UnconfirmedEffects(err)
	fault.Plan = api.UnconfirmedPlan(err)
	answer{status: v.Status, media: platform.MediaError, body: platform.Encode(fault)}.write(w, r)
}

// baseOf is the scheme and authority that the client used, a proxy with TLS before the
// node included.
func baseOf(r *http.Request) string {
	if Encrypted(r) {
		return "https://" + r.Host
	}
	return "http://" + r.Host
}

// itemOf makes the answer of one item with status 200, unless err is set.
func itemOf[T any](r *http.Request, media string, one *T, item func([]byte, *T, string) []byte, err error) (answer, error) {
	if err != nil {
		return answer{}, err
	}
	return answer{status: http.StatusOK, media: media, body: item(nil, one, baseOf(r))}, nil
}

// pageOf makes the answer of one page, unless err is set. Next carries both the number, which the
// platform's clients read, and the cursor, which is cheap and exact.
func pageOf[T any](r *http.Request, name, media string, g paging, list api.List[T], item func([]byte, *T, string) []byte, err error) (answer, error) {
	if err != nil {
		return answer{}, err
	}
	base := baseOf(r)
	c := platform.Collection{
		Name: name, Self: base + r.URL.RequestURI(), CurrentPage: g.number, PageSize: g.size,
		WithPages: g.withPages, WithElements: g.withElements, TotalElements: list.Total,
	}
	if list.Cursor != "" {
		c.Next = linkTo(r, g.number+1, g.size, list.Cursor)
	}
	if g.number > 1 {
		c.Prev = linkTo(r, g.number-1, g.size, "")
	}
	body, err := appendItems(platform.AppendCollectionStart(emptyPage(), &c), list, func(dst []byte, one *T) []byte { return item(dst, one, base) })
	if err != nil {
		return answer{refusal: err}, nil
	}
	body = append(body, platform.CollectionEnd...)
	return answer{status: http.StatusOK, media: media, body: body, reusable: body}, nil
}

// linkTo is the request's own address with another page.
func linkTo(r *http.Request, number, size int64, cursor string) string {
	q, _ := url.ParseQuery(r.URL.RawQuery) // parsed before
	q.Set("currentPage", strconv.FormatInt(number, 10))
	q.Set("pageSize", strconv.FormatInt(size, 10))
	q.Del("cursor")
	if cursor != "" {
		q.Set("cursor", cursor)
	}
	return baseOf(r) + r.URL.EscapedPath() + "?" + q.Encode()
}

// createdAt turns a into the response to a request that has created the resource with the given path.
func (a answer) createdAt(r *http.Request, path string) answer {
	a.status = http.StatusCreated
	a.location = baseOf(r) + path
	return a
}
