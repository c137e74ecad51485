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

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

const (
	// recordOverhead is the number of bytes added to the length of a request body when storage quota is
	// reserved. It accounts for the keys and indexes that are stored with the data.
	recordOverhead = 128
	// maxExemptBytes is the maximum size of the few small values that a tenant may still store after using up
	// its storage quota. These values are retention rules, and the JSON fields that a route exempts in
	// route.freeMembers.
	maxExemptBytes = 1024
	// maxDrained is the maximum number of bytes that the server reads and discards from a rejected
	// upload.
	maxDrained = 16 << 20
)

// storageRoutes returns the API route that reports a tenant's storage usage, or nil if storage is not
// tracked.
func (s *site) storageRoutes() []route {
	if s.Storage == nil {
		return nil
	}
	return inArea("tenant", []route{
		{id: "getTenantStorage", method: "GET", path: platform.TenantsPath + "/{id}/storage", serve: need(access.TenantRead, s.getStorage), scope: denied,
			summary: "Show a tenant's storage usage in bytes", answer: storageUseSchema},
	})
}

var storageUseSchema = schemaOf[api.StorageUse]("StorageUse", notes{
	"quota":    "The tenant's storage quota in bytes. 0 means no quota.",
	"complete": "False while a shard is being counted for the first time or is unreachable.",
})

func (s *site) getStorage(_ http.ResponseWriter, r *http.Request) (answer, error) {
	t, err := s.Access.Tenant(callerOf(r), r.PathValue("id"))
	if err != nil {
		return answer{}, err
	}
	use, err := s.Storage.Use(r.Context(), t.ID)
	return jsonAnswer("tenantstorage", use, err)
}

// needsQuotaCheck reports whether a request must be checked against the tenant's storage quota. In general, every
// POST and PUT of a tenant that has a quota is checked. The exceptions are cluster administration routes,
// routes marked quotaFree, and requests that store nothing: dry runs, previews and those in a transient processing
// mode.
func (s *site) needsQuotaCheck(m *route, r *http.Request) bool {
	writes := r.Method == http.MethodPost || r.Method == http.MethodPut
	if !writes || s.Storage == nil || m.area == "cluster" {
		return false
	}
	if m.quotaFree || isTransient(r) || isPreview(r) || callerOf(r) == nil || !s.Storage.Limited(callerOf(r).Tenant) {
		return false
	}
	dryRun := slices.Contains(m.parameterNames(), "dryRun") && parseQuery(r.URL.RawQuery).bool("dryRun")
	return !dryRun
}

// doWithinQuota runs the route's handler, unless the request would store data beyond the tenant's
// storage quota. It reserves quota for the request body while the handler runs.
func (s *site) doWithinQuota(res resource, m *route, w http.ResponseWriter, r *http.Request) (a answer, err error) {
	switch {
	case !s.needsQuotaCheck(m, r):
		return s.do(m, w, r)
	case m.form != nil:
		return s.uploadWithinQuota(m, w, r)
	}
	body, err := bufferBody(w, r)
	if err != nil {
		return answer{}, err
	}
	room, err := s.Storage.Reserve(r.Context(), callerOf(r).Tenant, int64(len(body))+recordOverhead)
	switch {
	case err == nil:
		defer func() { room.End(err) }()
	case !errors.Is(err, api.ErrLimit) || !allowedWhenFull(res, body, w, r):
		return answer{}, err
	}
	return s.do(m, w, r)
}

// bufferBody reads the body of a request, and leaves it in memory for the handler, already decompressed.
func bufferBody(w http.ResponseWriter, r *http.Request) ([]byte, error) {
	body, err := readBody(w, r)
	if errors.Is(err, api.ErrMediaType) { // nothing was read, and the handler may not need a body
		return nil, nil
	}
	if err == nil {
		r.Body = io.NopCloser(bytes.NewReader(body))
		r.Header.Del("Content-Encoding")
	}
	return body, err
}

// allowedWhenFull reports whether a request is allowed even though the tenant's storage quota is used up. The
// tenant may still set a retention rule, replace a device's existing pre-shared key, or send a PUT that makes
// no JSON field longer.
func allowedWhenFull(res resource, body []byte, w http.ResponseWriter, r *http.Request) bool {
	switch r.Pattern {
	case platform.RetentionPath, platform.RetentionPath + "/{id}":
		if len(body) <= maxExemptBytes {
			return true
		}
	case platform.CredentialsPath + "/{endpointId...}": // keys may be replaced, but not added
		_, err := res.methods[http.MethodGet].serve.do(w, r)
		return err == nil
	}
	return r.Method == http.MethodPut && !lengthensMember(res, body, w, r)
}

// lengthensMember reports whether a PUT request would make any JSON field of a stored resource longer. It
// compares the body with the resource's current GET response. A null deletes a field, so it never counts as
// longer. If the two cannot be compared, the result is true.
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
		_ = json.Unmarshal(now.body, &shown) // a response that is not an object leaves shown empty
	}
	return slices.ContainsFunc(members, func(m platform.Fragment) bool {
		if string(m.Raw) == "null" {
			return false
		}
		exempt := len(m.Raw) <= maxExemptBytes && slices.Contains(strings.Fields(res.methods[http.MethodPut].freeMembers), m.Name)
		return !exempt && len(m.Raw) > len(shown[m.Name]) && !sameJSON(m.Raw, shown[m.Name])
	})
}

// sameJSON reports whether a and b encode the same JSON value. Their bytes may differ, because many
// clients escape more characters than the server does.
func sameJSON(a, b json.RawMessage) bool {
	const longestEscape = len(`\u0000`)
	if len(a) > longestEscape*len(b) {
		return false
	}
	var x, y any
	return json.Unmarshal(a, &x) == nil && json.Unmarshal(b, &y) == nil && reflect.DeepEqual(x, y)
}

// uploadWithinQuota runs the handler of a file upload, and rejects the upload unless the whole file
// fits into the tenant's storage quota.
func (s *site) uploadWithinQuota(m *route, w http.ResponseWriter, r *http.Request) (a answer, err error) {
	body := &meteredBody{ReadCloser: r.Body, ctx: r.Context(), reserved: max(0, r.ContentLength)}
	body.room, err = s.Storage.Reserve(r.Context(), callerOf(r).Tenant, 0)
	if err == nil {
		defer func() { body.room.End(err) }()
		err = body.room.Grow(r.Context(), body.reserved)
	}
	if err == nil {
		r.Body = body
		a, err = s.do(m, w, r)
		if err == nil || body.refusal == nil {
			return a, err
		}
		err = body.refusal
	} else if r.Header.Get("Expect") != "" {
		return answer{}, err // the client has not sent the file
	}
	// Discard the rest of the upload, because many clients read the response only after sending
	// everything.
	_, _ = io.CopyN(io.Discard, body.ReadCloser, maxDrained)
	return answer{}, err
}

// meteredBody wraps a request body, and reserves storage quota for any bytes read beyond the announced
// Content-Length.
type meteredBody struct {
	io.ReadCloser
	ctx      context.Context
	room     api.Reservation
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
		b.refusal = b.room.Grow(b.ctx, excess)
		if b.refusal != nil {
			return 0, b.refusal
		}
		b.reserved = 0
	}
	return n, err
}
