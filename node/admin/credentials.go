package admin

import (
	"net/http"
	"unicode/utf8"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// credentialsRoutes keep the pre-shared keys of endpoints.
func (s *site) credentialsRoutes() []route {
	return inArea("lwm2m", []route{
		{id: "listCredentials", method: "GET", path: platform.CredentialsPath, serve: need(access.CredentialsRead, s.listCredentials), scope: denied,
			summary: "List the pre-shared key credentials, without the secret keys", query: pagingParams, answer: pageSchema("credentials", shared("Credentials"))},
		{id: "createCredentials", method: "POST", path: platform.CredentialsPath, serve: need(access.CredentialsWrite, s.createCredentials), scope: denied,
			summary: "Assign a pre-shared key to an endpoint", body: shared("NewCredentials"),
			example: `{"endpointId":"urn:imei:1","lwm2mPskId":"one","lwm2mPskKey":"000102030405060708090a0b0c0d0e0f"}`, status: http.StatusCreated,
			answer: shared("Credentials"), otherAnswers: answers{http.StatusOK: shared("Credentials")}, audit: "credentials.created"},
		{id: "rotateCredentials", method: "POST", path: platform.CredentialsPath + "/rotate", serve: need(access.CredentialsWrite, s.rotateCredentials), scope: denied, plans: true,
			optionalBody: true,
			summary: "Rotate the key of the endpoint in the request body, or of each device that the query " +
				"parameters select; the old key stays valid until the device uses the new key",
			query: pagingParams + selectionParams, body: shared("NewCredentials"),
			example: `{"endpointId":"urn:imei:1","lwm2mPskKey":"0f0102030405060708090a0b0c0d0e0f"}`, answer: shared("Rotation"),
			audit: "credentials.rotated", quotaFree: true},
		{id: "getCredentials", method: "GET", path: platform.CredentialsPath + "/{endpointId...}", serve: need(access.CredentialsRead, withInput(credentialsEndpoint, s.getCredentials)), scope: denied,
			summary: "Show the PSK identity of an endpoint", answer: shared("Credentials")},
		{id: "replaceCredentials", method: "PUT", path: platform.CredentialsPath + "/{endpointId...}", serve: need(access.CredentialsWrite, withInput(credentialsEndpoint, s.replaceCredentials)), scope: denied,
			summary: "Replace the key of an endpoint", body: shared("NewCredentials"),
			example: `{"lwm2mPskId":"one","lwm2mPskKey":"ff0102030405060708090a0b0c0d0e0f"}`, answer: shared("Credentials"),
			otherAnswers: answers{http.StatusCreated: shared("Credentials")}, audit: "credentials.changed", before: withInput(credentialsEndpoint, s.getCredentials)},
		{id: "deleteCredentials", method: "DELETE", path: platform.CredentialsPath + "/{endpointId...}", serve: need(access.CredentialsWrite, withInput(credentialsEndpoint, s.removeCredentials)), scope: denied,
			summary: "Delete the key of an endpoint, and end its session", audit: "credentials.removed", before: withInput(credentialsEndpoint, s.getCredentials)},
	})
}

// credentialsEndpoint is the endpoint of the address. A name that no device can
// have names nothing. The pattern takes the rest of the address rather than a
// segment: a segment that is %2F alone would be taken for a slash at the end.
func credentialsEndpoint(r *http.Request) (string, error) {
	name := r.PathValue("endpointId")
	if name == "" || !utf8.ValidString(name) {
		return "", api.Refuse(api.ErrNotFound, "%s %q is not a valid endpoint name.", platform.Field("endpointId"), name)
	}
	return name, nil
}

func (s *site) listCredentials(_ http.ResponseWriter, r *http.Request) (answer, error) {
	q := parseQuery(r.URL.RawQuery)
	g := q.paging(platform.DefaultPageSize)
	q.refuse("endpointId", "lwm2mPskId")
	if q.err != nil {
		return answer{}, q.err
	}
	list, err := s.in(r).Credentials().List(r.Context(), g.page())
	return pageOf(r, platform.CredentialsList, mediaCredentialsList, g, list, appendDescribed, err)
}

// createCredentials needs no Idempotency-Key: the same body again changes
// nothing, and is answered with 200.
func (s *site) createCredentials(w http.ResponseWriter, r *http.Request) (answer, error) {
	return s.setCredentials(w, r, "", false)
}

func (s *site) replaceCredentials(w http.ResponseWriter, r *http.Request, name string) (answer, error) {
	return s.setCredentials(w, r, name, true)
}

func (s *site) setCredentials(w http.ResponseWriter, r *http.Request, name string, replace bool) (answer, error) {
	wanted, err := parseBody(w, r, func(body []byte) (platform.NewCredentials, error) { return platform.ParseNewCredentials(body, name) })
	if err != nil {
		return answer{}, err
	}
	c, created, err := s.in(r).Credentials().Add(r.Context(), wanted, replace, consentOf(r)...)
	if err != nil {
		return answer{}, err
	}
	if !created {
		return s.credentialsAnswer(r, c.Endpoint)
	}
	a := answer{status: http.StatusCreated, media: mediaCredentials, body: platform.Encode(c.JSON())}
	a.location = baseOf(r) + platform.CredentialsAddress(c.Endpoint)
	return a, nil
}

func (s *site) getCredentials(_ http.ResponseWriter, r *http.Request, name string) (answer, error) {
	c, err := s.in(r).Credentials().Get(r.Context(), name)
	if err != nil {
		return answer{}, err
	}
	return s.credentialsAnswer(r, c.Endpoint)
}

func (s *site) removeCredentials(_ http.ResponseWriter, r *http.Request, name string) (answer, error) {
	return answer{}, s.in(r).Credentials().Remove(r.Context(), name)
}
