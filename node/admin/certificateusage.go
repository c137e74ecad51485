package admin

import (
	"net/http"
	"strconv"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/pki"
)

type certificateUsageHandlers struct {
	*site
	service *pki.Watch
}

// CertificateUsageRoutes returns the API routes that report which certificates the devices use in their
// DTLS sessions.
func CertificateUsageRoutes(service *pki.Watch) RouteSet {
	return RouteSet{func(s *site) []route {
		h := certificateUsageHandlers{s, service}
		return inArea("certificates", []route{
			{id: "getCertificateUsage", method: "GET", path: platform.TenantsPath + "/{owner}/certificate-usage",
				serve: need(access.TenantRead|access.InventoryRead, trustHandlers{site: s}.inTenant(h.usage)), scope: denied,
				summary: "Count the devices that use each trusted certificate, and list the devices whose certificates expire soon", answer: certificateUsageSchema},
			{id: "getSessionCertificate", method: "GET", path: pki.SessionPath("{id}"), serve: need(access.InventoryRead, onObject(h.session)), scope: denied,
				summary: "Show the CA and the expiry time of the certificate in a device's current DTLS session", answer: sessionCertificateSchema},
		})
	}}
}

var (
	certificateUsageSchema = schemaOf[pki.Usage]("CertificateUsage", notes{
		"certificates":  "The devices, counted by the nearest trusted certificate in the chain of their last handshake with the LwM2M server.",
		"endingCount":   "The number of devices whose certificate, or an intermediate CA certificate that they send, expires soon or has expired.",
		"endingDevices": "The first " + strconv.Itoa(pki.MaxListed) + " devices counted in endingCount, sorted by expiry time.",
		"missingShards": "The number of shards that did not respond. If it is not 0, some devices are missing from the counts.",
	})
	sessionCertificateSchema = schemaOf[api.SessionCertificate]("SessionCertificate", notes{
		"kind": "How the device authenticated. The value none means that the device has no session, or a session with a pre-shared key.",
		"notAfter": "The earliest expiry time among the device's certificate, the intermediate " +
			"CAs that the device sent, and the trusted CAs above them.",
		"caFingerprint": "The fingerprint of the trusted CA. Omitted if the certificate is revoked or its CA is no " +
			"longer trusted; the session then ends at the device's next message.",
	}).enum("kind", "none rawPublicKey certificate")
)

func (h certificateUsageHandlers) usage(_ http.ResponseWriter, r *http.Request, by *access.Principal) (answer, error) {
	usage, err := h.service.Usage(r.Context(), by.Tenant)
	return jsonAnswer("", usage, err)
}

func (h certificateUsageHandlers) session(_ http.ResponseWriter, r *http.Request, id ids.Object) (answer, error) {
	if _, err := h.in(r).Object(r.Context(), id); err != nil {
		return answer{}, err
	}
	session, err := h.service.Session(callerOf(r).Tenant, id)
	return jsonAnswer("", session, err)
}
