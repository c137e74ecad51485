package admin

import (
	"bytes"
	"context"
	"errors"
	"io"
	"mime"
	"mime/multipart"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/listing"
	"dormouse/node/service/pki"
)

const (
	mediaTrustedCertificate  = "trustedcertificate"
	mediaTrustedCertificates = "trustedcertificatecollection"
	mediaRevocationList      = "application/pkix-crl"

	defaultRevocationPageSize = 1000
)

// exampleCA is the CA certificate shown in the examples of the OpenAPI document. Its private key has
// been discarded.
const exampleCA = "MIIBJzCBzqADAgECAgEBMAoGCCqGSM49BAMCMBIxEDAOBgNVBAMMB0V4YW1wbGUwIBcNMjYxMjI2MDUxNjUwWhgPMjEyNjEyMDIwNTE2NTBaMBIxEDAOBgNVBAMMB0V4YW1wbGUwWTAT" +
	"BgcqhkjOPQIBBggqhkjOPQMBBwNCAAT2o2tg4xUjL1Judt48euKH2qmK/Bmovhmasu8YcHW6guEq5Wdf0V9MUtSZINnYRKRwe5sr64NP1sZoNSyhFXA8oxMwETAPBgNVHRMBAf8EBTAD" +
	"AQH/MAoGCCqGSM49BAMCA0gAMEUCIQDF0LKEDYVYPdpAOFf1ozEpPW+RdIC6QbygGdALt8CmngIgcs3Vc4J0Llutx8prVZJSAyJhVLL+LokP/ipfQPN9GjE="

type trustHandlers struct {
	*site
	service *pki.Service
}

// TrustRoutes returns the API routes for trusted certificates, their proofs of possession, and
// revocations.
func TrustRoutes(service *pki.Service) RouteSet {
	return RouteSet{func(s *site) []route { return trustHandlers{s, service}.routes() }}
}

func (h trustHandlers) routes() []route {
	const (
		all   = platform.TenantsPath + "/{owner}/trusted-certificates"
		one   = all + "/{fingerprint}"
		proof = all + "-pop/{fingerprint}"
		added = `{"status":"ENABLED","certInPemFormat":"` + exampleCA + `"}`
	)
	read := func(do trustHandler) guarded { return need(access.TenantRead, h.inTenant(do)) }
	write := func(do trustHandler) guarded { return need(access.TenantAdmin, h.inTenant(do)) }
	file := tree{"type": "string", "contentMediaType": "application/octet-stream"}
	return inArea("tenant", []route{
		{id: "listTrustedCertificates", method: "GET", path: all, serve: read(h.list), scope: denied, summary: "List the CA certificates that a tenant trusts for authenticating devices",
			query: pagingParams, answer: pageSchema("certificates", trustedCertificateSchema), parameters: []parameter{
				{name: "certificateAuthority", schema: tree{"type": "boolean"}, description: "If true, list only the tenant's own CA."}}},
		{id: "addTrustedCertificate", method: "POST", path: all, serve: write(h.add), scope: denied, summary: "Add a trusted CA certificate",
			body: trustedChangeSchema, example: added, status: http.StatusCreated, answer: trustedCertificateSchema, quotaFree: true},
		{id: "addTrustedCertificates", method: "POST", path: all + "/bulk", serve: write(h.addSeveral), scope: denied, summary: "Add several trusted CA certificates; either all are added or none",
			body: listSchema("NewTrustedCertificates", "certificates", trustedChangeSchema), example: `{"certificates":[` + added + `]}`, status: http.StatusCreated,
			answer: listSchema("TrustedCertificates", "certificates", trustedCertificateSchema), quotaFree: true},
		{id: "getTrustedCertificate", method: "GET", path: one, serve: read(h.get), scope: denied, summary: "Show a trusted certificate", answer: trustedCertificateSchema},
		{id: "updateTrustedCertificate", method: "PUT", path: one, serve: write(h.update), scope: denied, summary: "Change the name, status or autoRegistrationEnabled of a trusted certificate",
			body: trustedChangeSchema, example: `{"status":"DISABLED"}`, answer: trustedCertificateSchema, quotaFree: true},
		{id: "removeTrustedCertificate", method: "DELETE", path: one, serve: write(h.remove), scope: denied, summary: "Remove a trusted certificate, and end the device sessions that rely on it"},
		{id: "renewVerificationCode", method: "POST", path: proof + "/verification-code", serve: write(certificateStep(h.service.RenewCode)), scope: denied,
			summary: "Generate a new verification code for the proof of possession", answer: trustedCertificateSchema, quotaFree: true},
		{id: "proveCertificatePossession", method: "POST", path: proof + "/pop", serve: write(h.prove), scope: denied, summary: "Prove possession of a CA's private key by submitting the signed verification code",
			body: schemaOf[pki.SignedCode]("SignedVerificationCode", nil), example: `{"proofOfPossessionSignedVerificationCode":"MEUCIQ=="}`,
			answer: trustedCertificateSchema, quotaFree: true},
		{id: "approveTrustedCertificate", method: "POST", path: proof + "/confirmed", serve: need(access.PlatformAdmin, h.inTenant(certificateStep(h.service.Approve))), scope: denied,
			summary: "Approve a tenant's CA in place of a proof of possession", answer: trustedCertificateSchema, quotaFree: true},
		{id: "createCertificateAuthority", method: "POST", path: pki.OwnCAPath, serve: need(access.TenantAdmin, createdCertificate(h.service.CreateOwnCA)), scope: denied,
			summary: "Create the tenant's own CA, which issues device certificates through EST", status: http.StatusCreated, answer: trustedCertificateSchema, quotaFree: true},
		{id: "renewCertificateAuthority", method: "POST", path: pki.OwnCAPath + "/renew", serve: need(access.TenantAdmin, createdCertificate(h.service.RenewOwnCA)), scope: denied,
			summary: "Extend the validity of the tenant's own CA, keeping its key", status: http.StatusCreated, answer: trustedCertificateSchema, quotaFree: true},
		{id: "listRevocations", method: "GET", path: pki.RevocationsPath, serve: need(access.TenantRead, h.listRevocations), scope: denied,
			summary: "List the revoked certificates of the caller's tenant", query: pagingParams, answer: pageSchema("crls", revocationSchema), text: mediaRevocationList, anyAccept: true},
		{id: "revokeCertificates", method: "PUT", path: pki.RevocationsPath, serve: need(access.TenantAdmin, h.revoke), scope: denied,
			summary: "Permanently revoke certificates, specified by serial number or in a file (an X.509 revocation list, a certificate or CSV)",
			body:    listSchema("Revocations", "crls", revocationSchema), example: `{"crls":[{"serialNumberInHex":"1000"}]}`, quotaFree: true,
			form: tree{mediaRevocationList: file, "multipart/form-data": tree{"type": "object", "required": []string{"file"}, "properties": tree{"file": file}}}},
	})
}

var (
	trustedCertificateSchema = schemaOf[pki.Certificate]("TrustedCertificate", notes{
		"fingerprint":     "The SHA-1 fingerprint of the certificate, in hexadecimal.",
		"certInPemFormat": "The certificate as base64-encoded DER.",
		"registersDevices": "True if this CA registers devices automatically: it is in effect, has " +
			"autoRegistrationEnabled set, and has a proof of possession or an approval.",
		"enabledBeside": "For a disabled certificate: the fingerprint of an enabled certificate with the " +
			"same subject and key, through which its devices can still connect.",
		"disabledAbove": "The name of a disabled CA higher in the chain, which also disables this certificate.",
		"endAbove": "The expiry time of a trusted CA higher in the chain, if it is earlier than " +
			"notAfter. This certificate also becomes invalid at that time.",
	}).enum("status", "ENABLED DISABLED")
	trustedChangeSchema = schemaOf[pki.Change]("TrustedCertificateChange", notes{
		"": "A new certificate requires the fields certInPemFormat and status.", "certInPemFormat": "The certificate as PEM or base64-encoded DER.",
	}).enum("status", "ENABLED DISABLED")
	revocationSchema = schemaOf[pki.Revocation]("Revocation", notes{"issuer": "The issuer of the revoked certificate, included only in responses. If omitted, the serial number is revoked for every CA."})
)

// trustHandler is an HTTP handler for the trusted certificates of the tenant named in the request path. The
// argument by is the calling user, with its Tenant field set to that tenant.
type trustHandler func(w http.ResponseWriter, r *http.Request, by *access.Principal) (answer, error)

// inTenant adapts a trustHandler to an ordinary handler that acts in the tenant named in the request path. A
// platform administrator may name any existing tenant, while other users may name only their own.
func (h trustHandlers) inTenant(do trustHandler) handler {
	return func(w http.ResponseWriter, r *http.Request) (answer, error) {
		by := *callerOf(r)
		if owner := r.PathValue("owner"); owner != by.Tenant {
			t, err := h.Access.Tenant(&by, owner)
			if err != nil {
				return answer{}, err
			}
			by.Tenant = t.ID
		}
		return do(w, r, &by)
	}
}

func appendTrustedCertificate(dst []byte, c *pki.Certificate, base string) []byte {
	c.Self = base + c.Self
	return appendJSON(dst, c, base)
}

func trustedCertificateAnswer(r *http.Request, c *pki.Certificate, err error) (answer, error) {
	return itemOf(r, mediaTrustedCertificate, c, appendTrustedCertificate, err)
}

func certificateStep(step func(context.Context, *access.Principal, string, ...string) (pki.Certificate, error)) trustHandler {
	return func(_ http.ResponseWriter, r *http.Request, by *access.Principal) (answer, error) {
		c, err := step(r.Context(), by, r.PathValue("fingerprint"), consentOf(r)...)
		return trustedCertificateAnswer(r, &c, err)
	}
}

func createdCertificate(create func(context.Context, *access.Principal) (pki.Certificate, error)) handler {
	return func(_ http.ResponseWriter, r *http.Request) (answer, error) {
		c, err := create(r.Context(), callerOf(r))
		a, err := trustedCertificateAnswer(r, &c, err)
		a.status = http.StatusCreated
		a.location = c.Self
		return a, err
	}
}

func (h trustHandlers) list(_ http.ResponseWriter, r *http.Request, by *access.Principal) (answer, error) {
	q := parseQuery(r.URL.RawQuery)
	g := q.paging(platform.DefaultPageSize)
	onlyOwn := q.bool("certificateAuthority")
	if q.err != nil {
		return answer{}, q.err
	}
	list, err := cut(g.page(), func(after string, limit int) ([]pki.Certificate, error) {
		all, err := h.service.List(by.Tenant)
		all = slices.DeleteFunc(all, func(c pki.Certificate) bool { return c.Fingerprint <= after || onlyOwn && !c.Own })
		return all[:min(len(all), limit)], err
	}, func(c *pki.Certificate) string { return c.Fingerprint })
	return pageOf(r, "certificates", mediaTrustedCertificates, g, list, appendTrustedCertificate, err)
}

// trustedChange is the body of a request that adds or updates a trusted certificate. It also accepts
// the read-only fields, so that a client can send back everything that it has read.
type trustedChange struct {
	pki.Change
	readOnlyMembers
}

// readOnlyMembers lets the request type trustedChange accept the read-only fields of pki.Certificate. The
// wrapper adds one level of embedding, and encoding/json prefers the less deeply nested field. So a JSON
// field that exists in both pki.Certificate and pki.Change is decoded into pki.Change.
type readOnlyMembers struct{ pki.Certificate }

func (h trustHandlers) add(w http.ResponseWriter, r *http.Request, by *access.Principal) (answer, error) {
	var wanted trustedChange
	if err := readStrictJSON(w, r, &wanted); err != nil {
		return answer{}, err
	}
	added, err := h.service.Add(r.Context(), by, consentOf(r), wanted.Change)
	if err != nil {
		return answer{}, err
	}
	a, _ := trustedCertificateAnswer(r, &added[0], nil)
	a.status = http.StatusCreated
	a.location = added[0].Self
	return a, nil
}

func (h trustHandlers) addSeveral(w http.ResponseWriter, r *http.Request, by *access.Principal) (answer, error) {
	var body struct{ Certificates []trustedChange }
	if err := readStrictJSON(w, r, &body); err != nil {
		return answer{}, err
	}
	wanted := make([]pki.Change, len(body.Certificates))
	for i := range wanted {
		wanted[i] = body.Certificates[i].Change
	}
	added, err := h.service.Add(r.Context(), by, consentOf(r), wanted...)
	for i := range added {
		added[i].Self = baseOf(r) + added[i].Self
	}
	a, err := jsonAnswer(mediaTrustedCertificates, map[string]any{"certificates": added}, err)
	a.status = http.StatusCreated
	return a, err
}

func (h trustHandlers) get(_ http.ResponseWriter, r *http.Request, by *access.Principal) (answer, error) {
	c, err := h.service.Get(by.Tenant, r.PathValue("fingerprint"))
	return trustedCertificateAnswer(r, &c, err)
}

func (h trustHandlers) update(w http.ResponseWriter, r *http.Request, by *access.Principal) (answer, error) {
	var wanted trustedChange
	if err := readStrictJSON(w, r, &wanted); err != nil {
		return answer{}, err
	}
	c, err := h.service.Update(r.Context(), by, r.PathValue("fingerprint"), wanted.Change, consentOf(r)...)
	return trustedCertificateAnswer(r, &c, err)
}

func (h trustHandlers) remove(_ http.ResponseWriter, r *http.Request, by *access.Principal) (answer, error) {
	return answer{}, h.service.Remove(r.Context(), by, r.PathValue("fingerprint"), consentOf(r)...)
}

func (h trustHandlers) prove(w http.ResponseWriter, r *http.Request, by *access.Principal) (answer, error) {
	var signed pki.SignedCode
	if err := readStrictJSON(w, r, &signed); err != nil {
		return answer{}, err
	}
	c, err := h.service.Prove(r.Context(), by, r.PathValue("fingerprint"), signed.Signature, consentOf(r)...)
	return trustedCertificateAnswer(r, &c, err)
}

// listRevocations responds with the revoked certificates of the caller's tenant, as a page of JSON or,
// if the client accepts it, as an X.509 revocation list.
func (h trustHandlers) listRevocations(_ http.ResponseWriter, r *http.Request) (answer, error) {
	q := parseQuery(r.URL.RawQuery)
	g := q.paging(defaultRevocationPageSize)
	tenant := callerOf(r).Tenant
	all, err := h.service.Revocations(tenant)
	if err = errors.Join(q.err, err); err != nil {
		return answer{}, err
	}
	if strings.Contains(r.Header.Get("Accept"), mediaRevocationList) {
		der, err := pki.EncodeRevocations(tenant, all)
		return answer{status: http.StatusOK, form: mediaRevocationList, body: der}, err
	}
	if ok, _ := acceptable(r.Header.Values("Accept")); !ok {
		return answer{}, api.ErrNotAcceptable
	}
	var list api.List[pki.Revocation]
	pager := listing.Pager[pki.Revocation]{Page: g.page(), List: &list}
	// Entries are only appended, so paging by number is exact.
	pager.Page.Cursor = ""
	pager.Page.Skip = (g.number - 1) * g.size
	for i := 0; i < len(all) && pager.Add(all[i], func() string { return "more" }); i++ {
	}
	return pageOf(r, "crls", mediaFound, g, list, appendJSON, nil)
}

// revoke revokes the certificates given in the request body, which is either a JSON list of serial
// numbers or a file. For a file, response headers give the numbers of newly and of already revoked
// certificates.
func (h trustHandlers) revoke(w http.ResponseWriter, r *http.Request) (answer, error) {
	kind, _, _ := mime.ParseMediaType(r.Header.Get("Content-Type"))
	if kind == "application/json" || isVendor(kind) {
		var wanted pki.Revocations
		if err := readStrictJSON(w, r, &wanted); err != nil {
			return answer{}, err
		}
		return answer{}, h.service.Revoke(r.Context(), callerOf(r), wanted.List, consentOf(r)...)
	}
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, pki.MaxFile))
	if _, tooLarge := errors.AsType[*http.MaxBytesError](err); tooLarge {
		return answer{}, api.Refuse(api.ErrTooLarge, "A revocation file must not be larger than %d bytes.", pki.MaxFile)
	}
	if err == nil && kind == "multipart/form-data" {
		body, err = onlyFilePart(r, body)
	}
	if err != nil {
		return answer{}, api.Refuse(api.ErrBadRequest, "The request body cannot be read: %v.", err)
	}
	count, err := h.service.RevokeAndCount(r.Context(), callerOf(r), body, consentOf(r)...)
	if err == nil {
		w.Header().Set(pki.NewlyRevokedHeader, strconv.Itoa(count.Newly))
		w.Header().Set(pki.AlreadyRevokedHeader, strconv.Itoa(count.Already))
	}
	return answer{}, err
}

// onlyFilePart returns the content of the part named "file" in a multipart form body. It returns an
// error unless that is the form's only part.
func onlyFilePart(r *http.Request, body []byte) ([]byte, error) {
	_, parameters, _ := mime.ParseMediaType(r.Header.Get("Content-Type"))
	parts := multipart.NewReader(bytes.NewReader(body), parameters["boundary"])
	part, err := parts.NextPart()
	if err == nil && part.FormName() == "file" {
		file, err := io.ReadAll(part)
		if _, end := parts.NextPart(); err == nil && end == io.EOF {
			return file, nil
		}
	}
	return nil, errors.New("the multipart form must have exactly one part, named file")
}
