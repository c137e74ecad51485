package admin

import (
	"net/http"
	"net/url"
	"slices"
	"strings"

	"dormouse/codec/platform"
	"dormouse/internal/util/jsonobject"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

const (
	mediaDecoder  = "lwm2mdecoder"
	mediaDecoders = "lwm2mdecodercollection"
)

// decoderRoutes returns the API routes that manage the scripts and services that decode device payloads. The
// routes write no audit entries, because the decoder store does. A decoder's recent calls and failed payloads
// (dead letters) contain device data, so reading them also requires the DataRead permission.
func (s *site) decoderRoutes() []route {
	if s.Decoders == nil {
		return nil
	}
	return inArea("lwm2m", []route{
		{id: "listDecoders", method: "GET", path: api.DecodersPath, serve: need(access.ProtocolRead, withInput(pagingOf, s.listDecoders)), scope: denied,
			summary: "List the tenant's own and inherited decoders, without their scripts", query: pagingParams, answer: pageSchema("decoders", decoderSchema)},
		{id: "createDecoder", method: "POST", path: api.DecodersPath, serve: need(access.ProtocolWrite, s.createDecoder), scope: denied, plans: true,
			summary: "Add a decoder: a script, an HTTP service or a built-in decoder", body: shared("DecoderChange"),
			example: `{"name":"valve","url":"https://decoder.example.com","secret":"whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw","timeout":10}`,
			status:  http.StatusCreated, answer: decoderSchema},
		{id: "getDecoder", method: "GET", path: api.DecodersPath + "/{decoder}", serve: need(access.ProtocolRead, s.getDecoder), scope: denied,
			summary: "Show a decoder, with the number of payloads waiting to be decoded", answer: decoderSchema},
		{id: "updateDecoder", method: "PUT", path: api.DecodersPath + "/{decoder}", serve: need(access.ProtocolWrite, s.updateDecoder), scope: denied, plans: true,
			summary: "Change a decoder; omitted fields keep their values", body: shared("DecoderChange"), example: `{"timeout":"500ms"}`, answer: decoderSchema},
		{id: "deleteDecoder", method: "DELETE", path: api.DecodersPath + "/{decoder}", serve: need(access.ProtocolWrite, s.deleteDecoder), scope: denied, plans: true,
			summary: "Delete a decoder that no mapping uses, and the payloads still waiting for that decoder"},
		{id: "listDecoderCalls", method: "GET", path: api.DecodersPath + "/{decoder}/calls", serve: need(access.DataRead|access.ProtocolRead, s.listDecoderCalls), scope: denied,
			summary: "List the last 20 calls of a decoder, newest first", answer: listSchema("DecoderCalls", "calls", decoderCallSchema)},
		{id: "listDeadValues", method: "GET", path: api.DecodersPath + "/{decoder}/dead", serve: need(access.DataRead|access.ProtocolRead, withInput(pagingOf, s.listDeadValues)), scope: denied,
			summary: "List the payloads that a decoder could not decode (dead letters)", query: pagingParams, answer: pageSchema("dead", deadValueSchema)},
		{id: "retryDeadValues", method: "POST", path: api.DecodersPath + "/{decoder}/dead", serve: need(access.ProtocolWrite, withJSON(s.retryDeadValues)), scope: denied,
			summary: "Retry one or all of the payloads that a decoder could not decode", body: shared("Retry"), example: `{}`,
			answer: schemaOf[api.Retried]("Retried", nil), audit: "decoder.retried", quotaFree: true},
		{id: "tryDecoder", method: "POST", path: api.DecodersPath + "/{decoder}/try", serve: need(access.ProtocolWrite, s.tryDecoder), scope: denied,
			summary: "Test a decoder on a payload without storing the result", body: tryValueSchema, example: `{"value":"0a0b","resourcePath":"/33456/0/123"}`,
			answer: decoderTriedSchema, quotaFree: true, limit: noTimeout},
		{id: "tryDecoderScript", method: "POST", path: api.DecodersPath + "/try", serve: need(access.ProtocolWrite, s.tryDecoder), scope: denied,
			summary: "Test an unsaved decoder script on a payload without storing the result", body: tryValueSchema,
			example: `{"script":"function decodeUplink(input) { return {data: {level: input.bytes[1]}} }","value":"0064"}`,
			answer:  decoderTriedSchema, quotaFree: true, onlyItsMethod: true},
		{id: "redecodePayloads", method: "POST", path: api.DecodersPath + "/{decoder}/redecode", serve: need(access.ProtocolWrite|access.DataWrite, s.redecode), scope: denied,
			optionalBody: true,
			summary:      "Decode the stored payloads again, and replace the measurements and events created from them", body: redecodeSchema, example: `{"dateFrom":"2026-01-01T00:00:00Z"}`,
			status: http.StatusAccepted, answer: redecodeSchema, audit: "decoder.redecoded"},
	})
}

var (
	decoderSchema = schemaOf[api.MappedDecoder]("Decoder", notes{
		"mappings":         "The resources whose values are sent to this decoder. Included only when you get a single decoder.",
		"timeout":          "The timeout of a decoder call, in seconds.",
		"signed":           "True if requests to the decoder service are signed with a secret. The secret is not shown.",
		"hasAuthorization": "True if requests to the decoder service have an Authorization header. The header is not shown.",
		"inherited":        "True if the decoder is inherited from the management tenant.",
		"kind":             "The kind of decoder, named after the field that defines the decoder.",
		"script":           "The decoder's JavaScript source. Omitted in lists and for inherited decoders.",
		"output":           "Specifies how the decoded fields are stored.",
		"keepDays":         "The number of days for which payloads are kept so that they can be decoded again.",
		"redecoding":       "True while stored payloads are being decoded again. Omitted in lists.",
		"lastRedecode":     "The progress of the latest run that decodes stored payloads again. A payload that fails keeps its old results.",
	}).enum("kind", "url script builtin")
	deadValueSchema   = schemaOf[api.DeadValue]("DeadValue", notes{"value": "The payload in hexadecimal, up to 1024 bytes."})
	decoderCallSchema = schemaOf[api.DecoderCall]("DecoderCall", notes{
		"status":   "The HTTP status of the decoder's response. Omitted if there was no response.",
		"duration": "The duration of the call, in milliseconds.",
		"answer":   "The beginning of the decoder's response.",
		"warnings": "Warnings from the decoder. They do not prevent the data from being stored.",
	})
)

// listDecoders responds with one page of the tenant's decoders, sorted by name.
func (s *site) listDecoders(_ http.ResponseWriter, r *http.Request, g paging) (answer, error) {
	all, err := s.Decoders.Decoders(callerOf(r).Tenant)
	return sortedPageOf(r, "decoders", mediaDecoders, g, all, func(d *api.Decoder) string { return d.Name }, err)
}

// runsInNode reports whether the caller's tenant has a script or a built-in decoder with the given
// name, as opposed to an HTTP service.
func (s *site) runsInNode(r *http.Request, name string) bool {
	all, _ := s.Decoders.Decoders(callerOf(r).Tenant) // the handler will encounter and report the same error
	return slices.ContainsFunc(all, func(d api.Decoder) bool { return d.Name == name && d.URL == "" })
}

// readDecoderChange parses the body of a request that creates or updates a decoder.
func (s *site) readDecoderChange(w http.ResponseWriter, r *http.Request) (c api.DecoderChange, err error) {
	members, err := readJSON(w, r, &c)
	if err == nil {
		err = refuseUnknownMembers(members, "name script builtin fPort output keepDays url secret authorization timeout",
			"kind signed hasAuthorization inherited waiting dead redecoding lastRedecode mappings") // a client may send back what it has read
	}
	return c, err
}

// refuseUnknownMembers returns an error if a JSON object has an unexpected field. The arguments known and
// ignored are space-separated lists of the field names that are allowed. Like encoding/json, it compares
// names case-insensitively.
func refuseUnknownMembers(members platform.Fragments, known, ignored string) error {
	for _, m := range members {
		if !slices.ContainsFunc(strings.Fields(known+" "+ignored), func(name string) bool { return strings.EqualFold(name, m.Name) }) {
			return refuseJSON(jsonobject.Unknown("", m.Name, strings.Fields(known)))
		}
	}
	return nil
}

func (s *site) createDecoder(w http.ResponseWriter, r *http.Request) (answer, error) {
	c, err := s.readDecoderChange(w, r)
	if err != nil {
		return answer{}, err
	}
	plan, put, err := s.Decoders.PlanDecoder(r.Context(), callerOf(r), c.Name, c, true)
	if err != nil {
		return answer{}, err
	}
	return planned(plan, func(api.Consent) (answer, error) {
		d, err := put()
		a, err := jsonAnswer(mediaDecoder, d, err)
		return a.createdAt(r, api.DecodersPath+"/"+url.PathEscape(d.Name)), err
	})
}

func (s *site) getDecoder(_ http.ResponseWriter, r *http.Request) (answer, error) {
	d, err := s.Decoders.Decoder(r.Context(), callerOf(r).Tenant, r.PathValue("decoder"))
	if err != nil {
		return answer{}, err
	}
	mappings, err := s.findDecoderMappings(r, d.Name)
	a, err := jsonAnswer(mediaDecoder, api.MappedDecoder{Decoder: d, Mappings: mappings}, err)
	a.secretsVersion = d.SecretsVersion
	return a, err
}

// findDecoderMappings returns the resources whose mappings in the caller's tenant send their values to
// the named decoder.
func (s *site) findDecoderMappings(r *http.Request, name string) (list []api.MappedResource, err error) {
	if s.Protocols == nil || name == "" {
		return nil, nil
	}
	all, err := s.Protocols.InForce(callerOf(r).Tenant)
	for _, p := range all {
		for i := range p.Object.Resources {
			resource := p.Resource(p.Object.Resources[i].ID)
			if resource.Mapping != nil && resource.Mapping.Decoder(name) != nil {
				list = append(list, api.MappedResource{Object: p.Object.ID, Version: p.Object.Version.String(), Resource: resource.ID})
			}
		}
	}
	return list, err
}

func (s *site) updateDecoder(w http.ResponseWriter, r *http.Request) (answer, error) {
	c, err := s.readDecoderChange(w, r)
	if err != nil {
		return answer{}, err
	}
	name := r.PathValue("decoder")
	if c.Name != "" && c.Name != name {
		return answer{}, api.RefuseField(api.ErrUnprocessable, "name", "the decoder %s cannot be renamed. Add a new decoder instead.", name)
	}
	plan, put, err := s.Decoders.PlanDecoder(r.Context(), callerOf(r), name, c, false)
	if err != nil {
		return answer{}, err
	}
	return planned(plan, func(api.Consent) (answer, error) {
		d, err := put()
		return jsonAnswer(mediaDecoder, d, err)
	})
}

func (s *site) deleteDecoder(_ http.ResponseWriter, r *http.Request) (answer, error) {
	plan, remove, err := s.Decoders.PlanRemoval(r.Context(), callerOf(r), r.PathValue("decoder"))
	if err != nil {
		return answer{}, err
	}
	return planned(plan, func(api.Consent) (answer, error) { return answer{}, remove() })
}

func (s *site) listDecoderCalls(_ http.ResponseWriter, r *http.Request) (answer, error) {
	list, err := s.Decoders.DecoderCalls(r.Context(), callerOf(r).Tenant, r.PathValue("decoder"))
	if list == nil {
		list = []api.DecoderCall{}
	}
	return jsonAnswer("", map[string]any{"calls": list}, err)
}

// listDeadValues responds with one page of the payloads that a decoder failed to decode.
func (s *site) listDeadValues(_ http.ResponseWriter, r *http.Request, g paging) (answer, error) {
	list, err := cut(g.page(), func(after string, most int) ([]api.DeadValue, error) {
		return s.Decoders.DeadValues(r.Context(), callerOf(r).Tenant, r.PathValue("decoder"), after, most)
	}, func(v *api.DeadValue) string { return v.Cursor })
	return pageOf(r, "dead", mediaDecoders, g, list, appendJSON[api.DeadValue], err)
}

// retryDeadValues sends a payload that failed to decode to the decoder again. The request body gives
// the payload's ID; without an ID, all failed payloads are retried.
func (s *site) retryDeadValues(_ http.ResponseWriter, r *http.Request, which api.Retry) (answer, error) {
	n, err := s.Decoders.RetryDecoder(r.Context(), callerOf(r).Tenant, r.PathValue("decoder"), which.ID)
	return jsonAnswer("", api.Retried{Count: n}, err)
}
