package admin

import (
	"net/http"
	"net/url"
	"strings"
	"time"

	"dormouse/node/api/access"
	"dormouse/node/service/pki"
)

// serverCertificateHandlers holds the HTTP handlers that manage the certificates of the LwM2M and
// bootstrap servers.
type serverCertificateHandlers struct{ service *pki.ServerCertificates }

const (
	serverCertificateExample = `{"name":"plant","server":"lwm2m","hosts":["lwm2m.example.com"]}`

	mediaPEM         = "application/x-pem-file"
	mediaOctetStream = "application/octet-stream"
)

// ServerCertificateRoutes returns the API routes for the certificates that the servers present to
// devices. Any device can see these certificates, so any user may read them. The underlying definition
// store writes the audit entries.
func ServerCertificateRoutes(service *pki.ServerCertificates) RouteSet {
	const one = pki.ServerCertificatesPath + "/{serverCertificate}"
	h := serverCertificateHandlers{service}
	return RouteSet{func(*site) []route {
		return inArea("certificates", []route{
			{id: "listServerCertificates", method: "GET", path: pki.ServerCertificatesPath, serve: need(access.InventoryRead, h.list), scope: denied,
				summary: "List the server certificates; the cluster generates the first two automatically when they are needed",
				answer:  listSchema("ServerCertificates", "certificates", serverCertificateSchema)},
			{id: "createServerCertificate", method: "POST", path: pki.ServerCertificatesPath, serve: need(access.PlatformAdmin, withJSON(h.create)), scope: denied, quotaFree: true,
				summary: "Add a server certificate with its key, or let the cluster generate a certificate", body: newServerCertificateSchema, example: serverCertificateExample,
				status: http.StatusCreated, answer: serverCertificateSchema},
			{id: "getServerCertificate", method: "GET", path: one, serve: need(access.InventoryRead, h.get), scope: denied,
				summary: "Show a server certificate, with the values for a device's Security object", answer: serverCertificateSchema},
			{id: "deleteServerCertificate", method: "DELETE", path: one, serve: need(access.PlatformAdmin, h.remove), scope: denied,
				summary: "Remove a server certificate that is not a default"},
			{id: "makeServerCertificateDefault", method: "POST", path: one + "/default", serve: need(access.PlatformAdmin, h.makeDefault), scope: denied, quotaFree: true,
				summary: "Make this the default certificate, which is presented to devices whose SNI does not select another certificate", answer: serverCertificateSchema},
			{id: "downloadServerCertificate", method: "GET", path: one + "/files/{certificateFile}", serve: need(access.InventoryRead, h.download), scope: denied,
				summary: "Download one of the certificate's files: " + strings.Join(pki.ServerFiles, ", "), text: mediaPEM + " " + mediaOctetStream, anyAccept: true},
		})
	}}
}

var (
	newServerCertificateSchema = schemaOf[pki.NewServerCertificate]("NewServerCertificate", notes{
		"":            "Specify either hosts to generate a certificate, or certificate and privateKey to import a certificate.",
		"hosts":       "The host names and IP addresses for which the cluster's CA issues the certificate.",
		"certificate": "The certificate as PEM or base64-encoded DER. The certificates of its issuers may be included, in any order.",
		"privateKey":  "The unencrypted P-256 private key, in SEC1 or PKCS#8 format. The API never returns the key.",
		"default":     "Make this the default certificate of its server. Devices that have pinned the previous default can then no longer connect.",
	}).enum("server", "lwm2m bootstrap")
	serverCertificateSchema = schemaOf[pki.ServerView]("ServerCertificate", notes{
		"notAfter":             "The earliest expiry time in the certificate chain.",
		"certificate":          "The certificate in PEM format.",
		"ca":                   "The last issuer in the certificate chain, in PEM format.",
		"object0.certificate":  "The value for resource /0/x/4 in hexadecimal, for the certificate usages 1 and 3.",
		"object0.ca":           "The value for resource /0/x/4 in hexadecimal, for the certificate usages 0 and 2.",
		"object0.rawPublicKey": "The value for resource /0/x/4 in hexadecimal, for a device that uses a raw public key.",
		"object0.sni":          "The value for resource /0/x/14: a server name (SNI) that selects this certificate.",
	}).enum("server", "lwm2m bootstrap")
)

func (h serverCertificateHandlers) list(_ http.ResponseWriter, r *http.Request) (answer, error) {
	set, err := h.service.All(r.Context())
	views := make([]pki.ServerView, len(set))
	for i, c := range set {
		views[i] = set.View(c, time.Now())
	}
	return jsonAnswer("", map[string]any{"certificates": views}, err)
}

func (h serverCertificateHandlers) find(r *http.Request, name string) (pki.ServerSet, *pki.ServerCertificate, error) {
	set, err := h.service.All(r.Context())
	if err != nil {
		return nil, nil, err
	}
	c, err := set.Get(name)
	return set, c, err
}

func (h serverCertificateHandlers) show(r *http.Request, name string) (answer, error) {
	set, c, err := h.find(r, name)
	if err != nil {
		return answer{}, err
	}
	return jsonAnswer("", set.View(c, time.Now()), nil)
}

func (h serverCertificateHandlers) get(_ http.ResponseWriter, r *http.Request) (answer, error) {
	return h.show(r, r.PathValue("serverCertificate"))
}

func (h serverCertificateHandlers) create(_ http.ResponseWriter, r *http.Request, n pki.NewServerCertificate) (answer, error) {
	if err := h.service.Add(r.Context(), callerOf(r), n); err != nil {
		return answer{}, err
	}
	a, err := h.show(r, n.Name)
	return a.createdAt(r, pki.ServerCertificatesPath+"/"+url.PathEscape(n.Name)), err
}

func (h serverCertificateHandlers) makeDefault(w http.ResponseWriter, r *http.Request) (answer, error) {
	if err := h.service.MakeDefault(r.Context(), callerOf(r), r.PathValue("serverCertificate")); err != nil {
		return answer{}, err
	}
	return h.get(w, r)
}

func (h serverCertificateHandlers) remove(_ http.ResponseWriter, r *http.Request) (answer, error) {
	return answer{}, h.service.Remove(r.Context(), callerOf(r), r.PathValue("serverCertificate"))
}

func (h serverCertificateHandlers) download(w http.ResponseWriter, r *http.Request) (answer, error) {
	_, c, err := h.find(r, r.PathValue("serverCertificate"))
	if err != nil {
		return answer{}, err
	}
	file := r.PathValue("certificateFile")
	a := answer{status: http.StatusOK, form: mediaOctetStream}
	if a.body, err = c.File(file); err != nil {
		return answer{}, err
	}
	if strings.HasSuffix(file, ".pem") {
		a.form = mediaPEM
	}
	w.Header().Set("Content-Disposition", `attachment; filename="`+c.Name+"-"+file+`"`) // both names contain only characters that need no quoting
	return a, nil
}
