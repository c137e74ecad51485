package admin

import (
	"cmp"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// handler answers one method of a resource. w serves only to bound the body.
type handler func(w http.ResponseWriter, r *http.Request) (answer, error)

// withInput gives a handler what read takes from the request, such as the ID in its path. If read
// fails, that is the refusal.
func withInput[T any](read func(*http.Request) (T, error), h func(http.ResponseWriter, *http.Request, T) (answer, error)) handler {
	return func(w http.ResponseWriter, r *http.Request) (answer, error) {
		input, err := read(r)
		if err != nil {
			return answer{}, err
		}
		return h(w, r, input)
	}
}

// guarded is a handler with who may call it. Only need, needRaw, authenticated and public make
// one, so no route is served without a decision about that.
type guarded struct {
	do    handler
	raw   http.Handler // in place of do: it answers by itself, in formats of its own
	needs access.Permissions
	open  bool // without a login
}

// need is for who has all the permissions.
func need(p access.Permissions, h handler) guarded { return guarded{do: h, needs: p} }

// authenticated is for whoever is logged in.
func authenticated(h handler) guarded { return guarded{do: h} }

// public needs no login, so its answer must hold no secret.
func public(h handler) guarded { return guarded{do: h, open: true} }

// needRaw is need for what does not answer in JSON.
func needRaw(p access.Permissions, h http.Handler) guarded { return guarded{raw: h, needs: p} }

// resource is the routes of one path.
type resource struct {
	area    string
	limit   limit
	methods map[string]*route // GET stands for HEAD too
}

// allow is the Allow header.
func (r resource) allow() string {
	names := []string{http.MethodOptions}
	for name := range r.methods {
		names = append(names, name)
		if name == http.MethodGet {
			names = append(names, http.MethodHead)
		}
	}
	slices.Sort(names)
	return strings.Join(names, ", ")
}

// limit is how the requests of a route are bounded.
type limit uint8

const (
	standard     limit = iota // by Options.InFlight and Options.Timeout
	noTimeout                 // by Options.InFlight, for as long as bytes come or go
	fileTransfer              // by maxFiles, at the pace of the client
	unlimited                 // not at all: a busy node must still answer
)

// limited serves a resource within its time limit.
func (s *site) limited(res resource) http.Handler {
	serve := func(w http.ResponseWriter, r *http.Request) { s.serve(res, w, r) }
	switch res.limit {
	case unlimited, noTimeout:
		return http.HandlerFunc(serve)
	case fileTransfer:
		return s.transfer(res)
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		ctx, cancel := s.withTimeout(res, w, r)
		defer cancel()
		serve(w, r.WithContext(ctx))
	})
}

// serve lets in who may ask, checks what the client accepts, and answers. Which methods
// there are a stranger is told only where one of them is open.
func (s *site) serve(res resource, w http.ResponseWriter, r *http.Request) {
	name := r.Method
	if name == http.MethodHead {
		name = http.MethodGet
	}
	m := res.methods[name]
	if m == nil && res.open() {
		m = &route{serve: public(nil), scope: neutral}
	}
	caller, err := s.loginWithinLimit(res, r, m)
	if errors.Is(err, access.ErrUnauthorized) && followsReportLink(r) {
		http.Redirect(w, r, reportDownloadPage+url.QueryEscape(r.URL.RequestURI()), http.StatusSeeOther)
		return
	}
	if err != nil {
		challenge(w, r, err)
		s.refuse(w, r, res.area, err)
		return
	}
	r, slot, err := s.takeSlot(res, w, caller)
	defer slot.free()
	if err != nil {
		s.refuse(w, r, res.area, err)
		return
	}
	if err := s.checkRequest(res, m, w, r, name); err != nil {
		s.refuse(w, r, res.area, err)
		return
	}
	switch {
	case r.Method == http.MethodOptions:
		w.Header().Set("Allow", res.allow())
		answer{}.write(w, r)
		return
	case m == nil || m.serve.do == nil && m.serve.raw == nil:
		w.Header().Set("Allow", res.allow())
		s.refuse(w, r, res.area, api.Refuse(api.ErrMethod, "The method %s is not allowed for this URL. The allowed methods are %s.", r.Method, res.allow()))
		return
	case isPreview(r) && !strings.EqualFold(r.Header.Get(platform.PreviewHeader), "true"):
		s.refuse(w, r, res.area, errPreviewValue)
		return
	case isPreview(r) && !m.plans:
		s.refuse(w, r, res.area, errNoPreview)
		return
	case m.serve.raw != nil:
		m.serve.raw.ServeHTTP(w, r)
		return
	}
	if ok, _ := acceptable(r.Header.Values("Accept")); !ok && !m.anyAccept && !isPreview(r) && !(m.tables && acceptedForm(r) != "") {
		s.refuse(w, r, res.area, api.ErrNotAcceptable)
		return
	}
	a, err := s.doConditionally(res, m, w, r)
	if err = cmp.Or(err, a.refusal); err != nil {
		s.refuse(w, r, res.area, err)
		return
	}
	if m.serve.needs != 0 { // other routes show users their own secrets, such as a new second factor
		a = withoutURLCredentials(a, callerOf(r))
	}
	a.write(w, r)
}

// checkRequest checks the parameters and the processing mode of a request that a handler is
// about to get. The routes of operators, such as profiles and health, read their own.
func (s *site) checkRequest(res resource, m *route, w http.ResponseWriter, r *http.Request, name string) error {
	if m == nil || m.serve.open || res.area == "general" {
		return nil
	}
	if err := s.filters.check(m, w, r); err != nil || name == http.MethodGet {
		return err
	}
	return checkMode(m, r)
}

// maxSaid bounds what an entry of the audit has of a query, in bytes.
const maxSaid = 500

// created ends the names of deeds that make something.
const created = ".created"

// do carries a method out, and has the audit know of it.
func (s *site) do(m *route, w http.ResponseWriter, r *http.Request) (a answer, err error) {
	if m.audit == "" || isPreview(r) {
		return m.run(w, r)
	}
	record := access.Record{Activity: m.audit, What: r.URL.Path}
	if m.before == nil && r.Method == http.MethodDelete && r.URL.RawQuery != "" { // it says what was deleted
		record.What += "?" + r.URL.RawQuery[:min(len(r.URL.RawQuery), maxSaid)]
	}
	if m.before != nil {
		if before, err := m.before(w, r); err == nil && before.body != nil {
			record.Before = json.RawMessage(before.body)
		}
	}
	if a, err = m.run(w, r); err != nil {
		return a, err
	}
	if strings.HasSuffix(m.audit, created) && a.status != http.StatusCreated {
		return a, nil // it was there already
	}
	if a.signed {
		return a, nil
	}
	if a.body != nil {
		record.After = json.RawMessage(a.body)
	}
	if before, is := record.Before.(json.RawMessage); is && a.body != nil {
		record.Before, record.After = changedMembers(before, a.auditedBody())
	} else if is {
		record.Before = identifyingMembers(before)
	}
	if a.location != "" {
		record.What = strings.TrimPrefix(a.location, baseOf(r))
	}
	s.audit(r, record)
	return a, nil
}

// open says that a stranger may ask for something of the resource.
func (r resource) open() bool {
	for _, m := range r.methods {
		if m.serve.open {
			return true
		}
	}
	return false
}
