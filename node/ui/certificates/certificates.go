package certificates

import (
	"cmp"
	"crypto/x509"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"dormouse/internal/util/pemfile"
	"dormouse/node/api/access"
	"dormouse/node/service/pki"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// maxCertificateForm limits the size of a posted form. It allows for two files and the other fields.
const maxCertificateForm = 2*pemfile.MaxSize + web.MaxFormBytes

var certificateTabs = web.Menu{
	{Name: "Trusted CAs", Address: "certificates"},
	{Name: "Revocations", Address: "certificates/revocations"}, {Name: "Servers", Address: "certificates/servers"},
}

// certificatesHeader is the header that the certificate pages share.
type certificatesHeader struct {
	Sentence string
	Tabs     []web.Tab
}

func newCertificatesHeader(v *web.Visit, sentence string) certificatesHeader {
	return certificatesHeader{
		Sentence: sentence, Tabs: v.SectionTabs(certificateTabs),
	}
}

// trustedCA is a trusted certificate as pages show it.
type trustedCA struct {
	pki.Certificate
	Address, Download string
	State             web.Look
	End               deviceview.CertificateEnd
	ValidFrom         *words.Moment // nil once the validity period has begun
	Devices           string
}

// trustTenant returns the tenant whose CAs a page shows. A platform-admin may name another one.
func trustTenant(v *web.Visit) string {
	return cmp.Or(strings.TrimSpace(v.URL.Query().Get("tenant")), v.User.Tenant)
}

// inTrustTenant returns a URL below deviceview.CertificatesAddress that preserves the page's choice of tenant.
func inTrustTenant(v *web.Visit, path string) string {
	query := url.Values{}
	if tenant := trustTenant(v); tenant != v.User.Tenant {
		query.Set("tenant", tenant)
	}
	return web.WithQuery(deviceview.CertificatesAddress+path, query)
}

func newTrustedCA(v *web.Visit, c *pki.Certificate, usage *pki.Usage) trustedCA {
	path := "/trusted/" + c.Fingerprint
	row := trustedCA{
		Certificate: *c, Address: inTrustTenant(v, path), Download: inTrustTenant(v, path+"/certificate.pem"),
		State: web.Look{Icon: "s-done", Kind: "ok", Word: "Enabled"},
		End: deviceview.NewCertificateEnd(v.Clock, c.NotAfter.Time,
			c.NotAfter.Sub(v.Clock.Now) < pki.CANotice),
		Devices: words.Number(usage.Devices(c.Fingerprint)),
	}
	if usage.MissingShards > 0 {
		row.Devices = "at least " + row.Devices
	}
	if c.Revoked {
		row.State = web.Look{Icon: "s-failed", Kind: "bad", Word: "Revoked"}
	} else if c.EnabledBeside != "" {
		row.State = web.Look{
			Icon: "s-late", Kind: "late", Word: "Disabled, but its key is trusted in another certificate",
		}
	} else if c.Status == pki.Disabled {
		row.State = web.Look{Icon: "s-held", Kind: "idle", Word: "Disabled"}
	} else if c.DisabledAbove != "" {
		row.State = web.Look{Icon: "s-held", Kind: "idle", Word: "Parent CA is disabled"}
	} else if c.HasEndedAbove(v.Clock.Now) {
		row.State = web.Look{Icon: "s-failed", Kind: "bad", Word: "Parent CA has expired"}
	} else if v.Clock.Now.After(c.NotAfter.Time) {
		row.State.Icon = "s-held"
		row.State.Kind = "idle"
	}
	if v.Clock.Now.Before(c.NotBefore.Time) {
		row.ValidFrom = new(v.Clock.Moment(c.NotBefore.Time))
		if row.State.Kind == "ok" {
			row.State.Icon = "s-late"
			row.State.Kind = "late"
		}
	}
	return row
}

type certificatesPage struct {
	certificatesHeader
	Rows      []trustedCA
	Own       *trustedCA
	Ending    []endingDeviceRow
	EndingOf  string // how many devices there are, and how many of them are listed
	Missing   string // number of shards that did not respond
	Tenant    string
	IsOther   bool // the tenant is not the user's
	CanChange bool
	CanChoose bool // the user may select another tenant
}

type endingDeviceRow struct {
	Device web.Link
	CA     string
	End    deviceview.CertificateEnd
}

func listTrustedCAs(v *web.Visit, tenant string) ([]pki.Certificate, error) {
	return web.GetShortList[pki.Certificate](v, pki.Path(tenant))
}

func showCertificates(v *web.Visit) (web.View, error) {
	var usage pki.Usage
	tenant := trustTenant(v)
	list, err := listTrustedCAs(v, tenant)
	if err != nil {
		return web.View{}, err
	}
	if err := v.Get(pki.UsagePath(tenant), nil, &usage); err != nil {
		return web.View{}, err
	}
	p := certificatesPage{
		certificatesHeader: newCertificatesHeader(v, "No CA is trusted yet"), Tenant: tenant,
		IsOther:   tenant != v.User.Tenant,
		CanChange: v.Can(access.TenantAdmin), CanChoose: v.Can(access.PlatformAdmin),
		EndingOf: words.Count(usage.Ending, "device"),
	}
	slices.SortStableFunc(list, func(a, b pki.Certificate) int { return a.NotAfter.Compare(b.NotAfter.Time) })
	names := map[string]string{}
	for i, c := range list {
		row := newTrustedCA(v, &list[i], &usage)
		p.Rows = append(p.Rows, row)
		names[c.Fingerprint] = c.Name
		if c.Own {
			p.Own = &row
		}
	}
	if len(p.Rows) > 0 {
		p.Sentence = words.Count(int64(len(p.Rows)), "trusted CA")
	}
	for _, d := range usage.EndingDevices {
		p.Ending = append(p.Ending, endingDeviceRow{
			web.Link{Name: d.Endpoint, Address: web.DeviceURL(d.ID, "")},
			names[d.Fingerprint], deviceview.NewCertificateEnd(v.Clock, d.NotAfter, true),
		})
	}
	if listed := int64(len(p.Ending)); listed < usage.Ending {
		p.EndingOf = "the first " + words.Number(listed) + " of " + p.EndingOf
	}
	if usage.MissingShards > 0 {
		p.Missing = words.Count(int64(usage.MissingShards), "shard")
	}
	return web.View{Template: "certificates", Title: "Certificates", Section: "certificates", Data: p}, nil
}

// formFileBytes returns the content of a posted file, or nil if none was chosen.
func formFileBytes(v *web.Visit, name string) ([]byte, error) {
	if v.MultipartForm == nil || len(v.MultipartForm.File[name]) == 0 {
		return nil, nil
	}
	file, header, err := v.FormFile(name)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	if header.Size == 0 {
		return nil, web.AtField(name, web.InvalidInput("The file “%s” is empty.", header.Filename))
	}
	return io.ReadAll(file)
}

// formFileOrText returns the content of the form field "file" or "text". Exactly one of them must be filled in.
func formFileOrText(v *web.Visit) ([]byte, error) {
	file, err := formFileBytes(v, "file")
	switch text := v.FormText("text"); {
	case err != nil:
		return nil, err
	case file != nil && text != "":
		return nil, web.InvalidInput("You provided both a file and text. Provide only one of them.")
	case file != nil:
		return file, nil
	case text == "":
		return nil, web.InvalidInput("Choose a file, or fill in the text field.")
	default:
		return []byte(text), nil
	}
}

// aboutFileOrText wraps an action that uses formFileOrText, so that its errors appear beside the field that was used.
func aboutFileOrText(do web.FormAction) web.FormAction {
	return func(v *web.Visit) (string, error) {
		field := "file"
		if v.FormText("text") != "" {
			field = "text"
		}
		next, err := do(v)
		return next, web.AtField(field, err)
	}
}

// addTrustedCAs adds the certificates in the posted file or text that the tenant does not have yet. Either all of
// them are added, or none.
func addTrustedCAs(v *web.Visit) (string, error) {
	if strings.Contains(v.PostFormValue("text"), "PRIVATE KEY") {
		v.PostForm.Del("text")
		return "", web.InvalidInput("The text contains a private key. " +
			"Paste only the certificate, because the server does not need the CA's key.")
	}
	data, err := formFileOrText(v)
	if err != nil {
		return "", err
	}
	all, err := pemfile.Certificates(data)
	if err != nil {
		return "", web.InvalidInput("The certificate cannot be used: %v.", err)
	}
	known, err := listTrustedCAs(v, trustTenant(v))
	if err != nil {
		return "", err
	}
	all = slices.DeleteFunc(all, func(c *x509.Certificate) bool {
		fingerprint := pki.Fingerprint(c)
		return slices.ContainsFunc(known, func(k pki.Certificate) bool { return k.Fingerprint == fingerprint })
	})
	if len(all) == 0 {
		return "", web.InvalidInput("Nothing was added, because all of these certificates have already been added.")
	}
	var wanted pki.NewCertificates
	for _, c := range all {
		wanted.Certificates = append(wanted.Certificates, pki.Change{PEM: new(pemfile.Encode(c)), Status: new(pki.Enabled)})
	}
	if err := v.Do(http.MethodPost, pki.Path(trustTenant(v))+"/bulk", wanted, nil); err != nil {
		return "", err
	}
	return inTrustTenant(v, ""), nil
}

func changeOwnCA(path string) web.FormAction {
	return func(v *web.Visit) (string, error) {
		return deviceview.CertificatesAddress, v.Do(http.MethodPost, path, nil, nil)
	}
}
