package admin

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"reflect"
	"slices"
	"strings"

	"dormouse/actors/access"
	"dormouse/codec/platform"
	"dormouse/node/backend"
)

const (
	// recordOverhead is added to the length of a body, for the keys and indexes that are stored with it.
	recordOverhead = 128
	// maxExemptBytes limits what a tenant may store beyond its quota: a retention rule, or a member that
	// the route lists in freeMembers.
	maxExemptBytes = 1024
	// maxDrained limits how much of a refused file is read, in bytes.
	maxDrained = 16 << 20
)

// storageRoutes show what tenants store.
func (s *site) storageRoutes() []route {
	if s.storage == nil {
		return nil
	}
	return inArea("tenant", []route{
		{id: "getTenantStorage", method: "GET", path: platform.TenantsPath + "/{id}/storage", serve: need(access.TenantRead, s.getStorage),
			summary: "Count the bytes that a tenant stores", answer: storageUseSchema},
	})
}

var storageUseSchema = schemaOf[backend.StorageUse]("StorageUse", notes{
	"quota":    "0 means no quota.",
	"complete": "false while a shard is being counted for the first time, or cannot be asked",
})

func (s *site) getStorage(_ http.ResponseWriter, r *http.Request) (answer, error) {
	t, err := s.access.Tenant(callerOf(r), r.PathValue("id"))
	if err != nil {
		return answer{}, err
	}
	use, err := s.storage.Use(r.Context(), t.ID)
	return jsonAnswer("tenantstorage", use, err)
}

// needsRoom reports whether a request can store more for a tenant that has a quota. Every POST
// and PUT can, except those of the cluster and those that their route declares quotaFree.
func (s *site) needsRoom(m *route, r *http.Request) bool {
	writes := r.Method == http.MethodPost || r.Method == http.MethodPut
	if !writes || s.storage == nil || m.area == "cluster" {
		return false
	}
	if m.quotaFree || isTransient(r) || callerOf(r) == nil || !s.storage.Limited(callerOf(r).Tenant) {
		return false
	}
	dryRun := slices.Contains(m.parameterNames(), "dryRun") && parseQuery(r.URL.RawQuery).bool("dryRun")
	return !dryRun
}

// doWithinQuota calls do, unless the request would store more than the tenant's quota allows. It
// reserves room for the body while the handler runs.
func (s *site) doWithinQuota(res resource, m *route, w http.ResponseWriter, r *http.Request) (a answer, err error) {
	switch {
	case !s.needsRoom(m, r):
		return s.do(m, w, r)
	case m.form != nil:
		return s.uploadWithinQuota(m, w, r)
	}
	body, err := readBody(w, r)
	if err == nil { // the handler reads the body again, already decompressed
		r.Body = io.NopCloser(bytes.NewReader(body))
		r.Header.Del("Content-Encoding")
	} else if !errors.Is(err, backend.ErrMediaType) { // then nothing was read, and the handler may need no body
		return answer{}, err
	}
	room, err := s.storage.Reserve(r.Context(), callerOf(r).Tenant, int64(len(body))+recordOverhead)
	switch {
	case err == nil:
		defer func() { room.End(err) }()
	case !errors.Is(err, backend.ErrLimit) || !allowedWhenFull(res, body, w, r):
		return answer{}, err
	}
	return s.do(m, w, r)
}

// allowedWhenFull reports whether a tenant may make a request although its quota is used up. It may set
// a retention rule, replace existing keys, or send a PUT that makes nothing longer.
func allowedWhenFull(res resource, body []byte, w http.ResponseWriter, r *http.Request) bool {
	switch r.Pattern {
	case platform.RetentionPath, platform.RetentionPath + "/{id}":
		if len(body) <= maxExemptBytes {
			return true
		}
	case platform.CredentialsPath + "/{endpointId...}": // it may replace keys, but not add any
		_, err := res.methods[http.MethodGet].serve.do(w, r)
		return err == nil
	}
	return r.Method == http.MethodPut && !lengthensMember(res, body, w, r)
}

// lengthensMember reports whether the body of a PUT has a member that is longer than the resource
// shows it now. A null deletes a member, so it is never longer.
func lengthensMember(res resource, body []byte, w http.ResponseWriter, r *http.Request) bool {
	get := res.methods[http.MethodGet]
	var compact bytes.Buffer
	if get == nil || get.serve.do == nil || json.Compact(&compact, body) != nil {
		return true
	}
	members, err := platform.ParseFragments(compact.Bytes())
	if err != nil {
		return true
	}
	var shown map[string]json.RawMessage
	if now, err := get.serve.do(w, r); err == nil {
		_ = json.Unmarshal(now.body, &shown) // an answer that is no object leaves shown empty
	}
	return slices.ContainsFunc(members, func(m platform.Fragment) bool {
		if string(m.Raw) == "null" {
			return false
		}
		exempt := len(m.Raw) <= maxExemptBytes && slices.Contains(strings.Fields(res.methods[http.MethodPut].freeMembers), m.Name)
		return !exempt && len(m.Raw) > len(shown[m.Name]) && !sameJSON(m.Raw, shown[m.Name])
	})
}

// sameJSON reports whether two values differ only in how they are written. Many clients escape
// more characters than the server does.
func sameJSON(a, b json.RawMessage) bool {
	const longestEscape = len(`\u0000`)
	if len(a) > longestEscape*len(b) {
		return false
	}
	var x, y any
	return json.Unmarshal(a, &x) == nil && json.Unmarshal(b, &y) == nil && reflect.DeepEqual(x, y)
}

// uploadWithinQuota calls do for a file, which must fit into the quota as a whole.
func (s *site) uploadWithinQuota(m *route, w http.ResponseWriter, r *http.Request) (a answer, err error) {
	body := &meteredBody{ReadCloser: r.Body, ctx: r.Context(), reserved: max(0, r.ContentLength)}
	if body.room, err = s.storage.Reserve(r.Context(), callerOf(r).Tenant, 0); err == nil {
		defer func() { body.room.End(err) }()
		err = body.room.Grow(r.Context(), body.reserved)
	}
	if err == nil {
		r.Body = body
		if a, err = s.do(m, w, r); err == nil || body.refusal == nil {
			return a, err
		}
		err = body.refusal
	} else if r.Header.Get("Expect") != "" {
		return answer{}, err // the client has not sent the file
	}
	// Many clients read the answer only after they have sent everything.
	_, _ = io.CopyN(io.Discard, body.ReadCloser, maxDrained)
	return answer{}, err
}

// meteredBody reserves room for what is read beyond the announced length.
type meteredBody struct {
	io.ReadCloser
	ctx      context.Context
	room     backend.Reservation
	reserved int64 // bytes that are reserved, but not read yet
	refusal  error
}

func (b *meteredBody) Read(p []byte) (int, error) {
	if b.refusal != nil {
		return 0, b.refusal
	}
	n, err := b.ReadCloser.Read(p)
	b.reserved -= int64(n)
	if excess := -b.reserved; excess > 0 {
		if b.refusal = b.room.Grow(b.ctx, excess); b.refusal != nil {
			return 0, b.refusal
		}
		b.reserved = 0
	}
	return n, err
}
