package admin

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/core/claims"
)

// The entity tag of an editable resource is a hash of those fields of its GET response that users edit. Every request
// that changes the resource holds the resource's lock in the cluster, so the comparison with If-Match and the write are
// one step. Requests without If-Match share the lock. The table editableResources lists the resources, and
// definitionRoutes adds its own; their handlers know nothing of this.

// editable describes a resource with an entity tag.
type editable struct {
	read   string // the ID of the route that shows the resource
	writes string // the IDs of the routes that change it, with blanks between them

	// The tag covers the fields in only, or else all fields that are not in except. Both have blanks between the names.
	only, except string
	// unedited, if set, returns further fields that the tag of a particular resource does not cover.
	unedited func(platform.Fragments) []string

	// merged, if set, names a field whose handler merges the request into the value that it has read. A request with
	// that field has the lock for itself.
	merged string

	// locate, if set, gives a request the path values of the reading route, if its own path lacks them.
	locate func(r *http.Request, body []byte)
	// lockKey, if set, names the lock of a resource that has several paths. The default is the path in the caller's tenant.
	lockKey func(s *site, r *http.Request) string
}

// versioning connects a route to the editable resource that it shows or changes.
type versioning struct {
	*editable
	reader *route
}

// markEditable connects the routes in the table to their editable resources.
func (s *site) markEditable() {
	byID := map[string]*route{}
	for _, res := range s.table {
		for _, r := range res.methods {
			byID[r.id] = r
		}
	}
	for i := range s.editables {
		e := &s.editables[i]
		for id := range strings.FieldsSeq(e.read + " " + e.writes) {
			if byID[id] != nil && byID[e.read] != nil { // a node may lack a feature
				byID[id].version = &versioning{e, byID[e.read]}
			}
		}
	}
}

// entityTag returns the tag of a resource, given its GET response.
func (e *editable) entityTag(r *http.Request, a *answer) string {
	// Links name the node through which they were requested.
	body := bytes.ReplaceAll(a.body, []byte(`"self":"`+baseOf(r)), []byte(`"self":"`))
	fields, err := platform.ParseFragments(body)
	if err == nil {
		fields = fields.Without(strings.Fields(e.except)...)
		if e.only != "" {
			covered := strings.Fields(e.only)
			fields = slices.DeleteFunc(fields, func(f platform.Fragment) bool { return !slices.Contains(covered, f.Name) })
		}
		if e.unedited != nil {
			fields = fields.Without(e.unedited(fields)...)
		}
		slices.SortStableFunc(fields, func(a, b platform.Fragment) int { return strings.Compare(a.Name, b.Name) })
		body = fields.Append(nil)
	}
	sum := sha256.Sum256(append(body, a.secretsVersion...))
	return `"` + base64.RawURLEncoding.EncodeToString(sum[:15]) + `"`
}

// currentTag returns the tag of the resource that a request is about to change.
func (v *versioning) currentTag(w http.ResponseWriter, r *http.Request) (string, error) {
	get := r.Clone(r.Context())
	get.Method, get.Body = http.MethodGet, http.NoBody
	query := url.Values{}
	for name, values := range r.URL.Query() {
		if slices.Contains(v.reader.parameterNames(), name) {
			query[name] = values
		}
	}
	get.URL.RawQuery = query.Encode()
	a, err := v.reader.serve.do(w, get)
	if err != nil {
		return "", err
	}
	return v.entityTag(r, &a), nil
}

// doConditionally runs the handler of a route. For an editable resource, it adds ETag to the response and obeys If-Match.
func (s *site) doConditionally(res resource, m *route, w http.ResponseWriter, r *http.Request) (answer, error) {
	v := m.version
	if v == nil {
		return s.doWithinQuota(res, m, w, r)
	}
	if m == v.reader {
		a, err := s.doWithinQuota(res, m, w, r)
		if err == nil {
			w.Header().Set("ETag", v.entityTag(r, &a))
		}
		if err == nil && a.secretsVersion != "" {
			w.Header().Set(api.SecretsVersionHeader, a.secretsVersion)
		}
		return a, err
	}
	condition := strings.Join(r.Header.Values("If-Match"), ",")
	unlock, err := s.lockEditable(v, w, r, condition != "")
	if err != nil {
		return answer{}, err
	}
	defer unlock()
	if condition == "" {
		return s.doWithinQuota(res, m, w, r)
	}
	err = v.check(w, r, condition)
	if err != nil {
		return answer{}, err
	}
	a, err := s.doWithinQuota(res, m, w, r)
	if err == nil {
		tag, _ := v.currentTag(w, r) // a deleted resource has none
		if tag != "" {
			w.Header().Set("ETag", tag)
		}
	}
	return a, err
}

func (s *site) lockEditable(v *versioning, w http.ResponseWriter, r *http.Request, isRequired bool) (unlock func(), err error) {
	if r.Method != http.MethodDelete {
		body, err := bufferBody(w, r) // a slow client must not hold the lock
		if err != nil {
			return nil, err
		}
		if v.locate != nil {
			v.locate(r, body)
		}
		if v.merged != "" {
			fields, _ := platform.ParseFragments(body) // the handler rejects a malformed body
			isRequired = isRequired || fields.Get(v.merged) != nil
		}
	}
	lock := claims.Lock{Key: callerOf(r).Tenant + strings.ToLower(r.URL.Path), Tenant: tenantConcerned(r)}
	if v.lockKey != nil {
		lock.Key = v.lockKey(s, r)
	}
	return s.Claims.Lock(r.Context(), lock, isRequired)
}

// check returns an error unless the resource has one of the tags in the value of an If-Match header.
func (v *versioning) check(w http.ResponseWriter, r *http.Request, condition string) error {
	current, err := v.currentTag(w, r)
	if errors.Is(err, api.ErrNotFound) && r.Method != http.MethodDelete {
		return api.Refuse(api.ErrPrecondition, "Nothing was changed, because the request has an If-Match header and the resource does not exist.")
	}
	if err != nil {
		return err
	}
	for tag := range strings.SplitSeq(condition, ",") {
		// A proxy that compresses a response either weakens its tag, or appends the encoding, as in "abc-gzip".
		tag = strings.TrimPrefix(strings.TrimSpace(tag), "W/")
		hasSuffix := strings.HasPrefix(tag, strings.TrimSuffix(current, `"`)+"-")
		if tag == current || hasSuffix || tag == "*" {
			return nil
		}
	}
	return api.ErrPrecondition
}

// describeVersioning adds ETag and If-Match to the OpenAPI description of a route.
func (r *route) describeVersioning(operation tree) {
	if r.version == nil {
		return
	}
	responses := operation["responses"].(tree)
	if r.method != http.MethodDelete {
		responses[fmt.Sprint(r.successStatus())].(tree)["headers"] = tree{"ETag": tree{
			"description": "The version of the fields that users edit. A change returns it only if the request has If-Match.",
			"schema":      tree{"type": "string"},
		}}
	}
	if r == r.version.reader {
		return
	}
	responses["412"] = refer("responses", "Refused")
	parameters, _ := operation["parameters"].([]tree)
	operation["parameters"] = append(parameters, tree{
		"name": "If-Match", "in": "header", "required": false, "schema": tree{"type": "string"},
		"description": "The ETag that " + r.version.read + " has returned. If the resource has been edited since, " +
			"nothing is changed and the status is 412.",
	})
}
