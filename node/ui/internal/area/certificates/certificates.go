package ui

import (
	"cmp"
	"crypto/x509"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"dormouse/actors/access"
	"dormouse/codec/format"
	"dormouse/internal/pemfile"
	"dormouse/internal/util/errortext"
	"dormouse/node/internal/pki/certwatch"
	"dormouse/node/internal/pki/trust"
	"dormouse/node/ui/words"
)

const (
	certificatesAddress = Root + "certificates"
	certificatesNeed    = access.TenantRead | access.InventoryRead
	// maxCertificateForm has room for two files and the other fields.
	maxCertificateForm = 2*pemfile.MaxSize + maxFormBytes
)

var certificateTabs = menuItems{
	{name: "Trusted CAs", address: "certificates"}, {name: "Revocations", address: "certificates/revocations"}, {name: "Servers", address: "certificates/servers"},
}

func init() {
	pages["certificates"] = page{show: showCertificates, maxUpload: maxCertificateForm, actions: map[string]formAction{
		"add": addTrustedCAs, "create": changeOwnCA(trust.OwnCAPath), "renew": changeOwnCA(trust.OwnCAPath + "/renew"),
	}}
	mainMenu.add(menuItem{order: 75, name: "Certificates", address: "certificates", needs: certificatesNeed, icon: "lock", section: "certificates", keywords: "trusted CA X.509 EST expiry"})
}

// certificatesHeader is what the pages of certificates begin with.
type certificatesHeader struct {
	Sentence    string
	Tabs        []tab
	Unavailable string // why the format level has no certificates
	Saved       bool
	Typed       url.Values
}

func (v *visit) certificatesHeader(sentence string) certificatesHeader {
	return certificatesHeader{
		Sentence: sentence, Tabs: v.sectionTabs(certificateTabs), Saved: v.justSaved(), Typed: v.PostForm,
		Unavailable: v.formatObstacle(format.Third, "have certificates for devices"),
	}
}

// certificateEnd is the end of a certificate, marked if it is near.
type certificateEnd struct {
	At    words.Moment
	State *state
}

func newCertificateEnd(clock words.Clock, end time.Time, soon bool) certificateEnd {
	e := certificateEnd{At: clock.Moment(end)}
	if clock.Now.After(end) {
		e.State = &state{Icon: "s-failed", Kind: "bad", Word: "Expired"}
	} else if soon {
		e.State = &state{Icon: "s-late", Kind: "late", Word: "Expires soon"}
	}
	return e
}

// trustedCA is a trusted certificate as pages show it.
type trustedCA struct {
	trust.Certificate
	Address, Download string
	State             state
	End               certificateEnd
	ValidFrom         *words.Moment // nil once it has begun
	Devices           string
}

// trustTenant returns the tenant whose CAs a page shows. A platform-admin may name another one.
func (v *visit) trustTenant() string {
	return cmp.Or(strings.TrimSpace(v.URL.Query().Get("tenant")), v.user.Tenant)
}

// inTrustTenant returns an address below certificatesAddress that stays in the page's tenant.
func (v *visit) inTrustTenant(path string, flags ...string) string {
	if tenant := v.trustTenant(); tenant != v.user.Tenant {
		flags = append(flags, "tenant="+url.QueryEscape(tenant))
	}
	return strings.TrimSuffix(certificatesAddress+path+"?"+strings.Join(flags, "&"), "?")
}

func (v *visit) newTrustedCA(c *trust.Certificate, usage *certwatch.Usage) trustedCA {
	path := "/trusted/" + c.Fingerprint
	row := trustedCA{
		Certificate: *c, Address: v.inTrustTenant(path), Download: v.inTrustTenant(path + "/certificate.pem"), State: state{Icon: "s-done", Kind: "ok", Word: "Enabled"},
		End: newCertificateEnd(v.clock, c.NotAfter.Time, c.NotAfter.Sub(v.clock.Now) < certwatch.CANotice), Devices: words.Number(usage.Devices(c.Fingerprint)),
	}
	if usage.MissingShards > 0 {
		row.Devices = "at least " + row.Devices
	}
	if c.Revoked {
		row.State = state{Icon: "s-failed", Kind: "bad", Word: "Revoked"}
	} else if c.EnabledBeside != "" {
		row.State = state{Icon: "s-late", Kind: "late", Word: "Disabled, but its key is trusted in another certificate"}
	} else if c.Status == trust.Disabled {
		row.State = state{Icon: "s-held", Kind: "idle", Word: "Disabled"}
	} else if c.DisabledAbove != "" {
		row.State = state{Icon: "s-held", Kind: "idle", Word: "Parent CA is disabled"}
	} else if c.HasEndedAbove(v.clock.Now) {
		row.State = state{Icon: "s-failed", Kind: "bad", Word: "Parent CA has expired"}
	} else if v.clock.Now.After(c.NotAfter.Time) {
		row.State.Icon, row.State.Kind = "s-held", "idle"
	}
	if v.clock.Now.Before(c.NotBefore.Time) {
		if row.ValidFrom = new(v.clock.Moment(c.NotBefore.Time)); row.State.Kind == "ok" {
			row.State.Icon, row.State.Kind = "s-late", "late"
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
	Missing   string // shards that did not answer
	Tenant    string
	IsOther   bool // the tenant is not the user's
	CanChange bool
	CanChoose bool // another tenant
}

type endingDeviceRow struct {
	Device pageLink
	CA     string
	End    certificateEnd
}

func (v *visit) listTrustedCAs(tenant string) ([]trust.Certificate, error) {
	var list struct{ Certificates []trust.Certificate }
	err := v.get(trust.Path(tenant), url.Values{"pageSize": {"2000"}}, &list)
	return list.Certificates, err
}

func showCertificates(v *visit) (view, error) {
	var usage certwatch.Usage
	tenant := v.trustTenant()
	list, err := v.listTrustedCAs(tenant)
	if err != nil {
		return view{}, err
	}
	if err := v.get(certwatch.UsagePath(tenant), nil, &usage); err != nil {
		return view{}, err
	}
	p := certificatesPage{
		certificatesHeader: v.certificatesHeader("No CA is trusted yet"), Tenant: tenant, IsOther: tenant != v.user.Tenant,
		CanChange: v.can(access.TenantAdmin), CanChoose: v.can(access.PlatformAdmin), EndingOf: words.Count(usage.Ending, "device"),
	}
	slices.SortStableFunc(list, func(a, b trust.Certificate) int { return a.NotAfter.Compare(b.NotAfter.Time) })
	names := map[string]string{}
	for i, c := range list {
		row := v.newTrustedCA(&list[i], &usage)
		if p.Rows, names[c.Fingerprint] = append(p.Rows, row), c.Name; c.Own {
			p.Own = &row
		}
	}
	if len(p.Rows) > 0 {
		p.Sentence = words.Count(int64(len(p.Rows)), "trusted CA")
	}
	for _, d := range usage.EndingDevices {
		p.Ending = append(p.Ending, endingDeviceRow{pageLink{d.Endpoint, deviceAddress(d.ID, "")}, names[d.Fingerprint], newCertificateEnd(v.clock, d.NotAfter, true)})
	}
	if listed := int64(len(p.Ending)); listed < usage.Ending {
		p.EndingOf = "the first " + words.Number(listed) + " of " + p.EndingOf
	}
	if usage.MissingShards > 0 {
		p.Missing = words.Count(int64(usage.MissingShards), "shard")
	}
	return view{template: "certificates", title: "Certificates", section: "certificates", data: p}, nil
}

// formFileBytes returns the content of a posted file, or nil if none was chosen.
func (v *visit) formFileBytes(name string) ([]byte, error) {
	if v.MultipartForm == nil || len(v.MultipartForm.File[name]) == 0 {
		return nil, nil
	}
	file, header, err := v.FormFile(name)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	if header.Size == 0 {
		return nil, invalidInput("The file “%s” is empty.", header.Filename)
	}
	return io.ReadAll(file)
}

// formFileOrText returns the field "file" or the field "text" of a form, of which one must be filled.
func (v *visit) formFileOrText() ([]byte, error) {
	file, err := v.formFileBytes("file")
	switch text := v.formText("text"); {
	case err != nil:
		return nil, err
	case file != nil && text != "":
		return nil, invalidInput("You provided both a file and text. Provide only one of them.")
	case file != nil:
		return file, nil
	case text == "":
		return nil, invalidInput("Choose a file, or fill in the text field.")
	default:
		return []byte(text), nil
	}
}

// addTrustedCAs adds those certificates of a file or text that the tenant does not have: all of them, or none.
func addTrustedCAs(v *visit) (string, error) {
	if strings.Contains(v.PostFormValue("text"), "PRIVATE KEY") {
		v.PostForm.Del("text")
		return "", invalidInput("The text contains a private key. Paste only the certificate, because the server does not need the CA's key.")
	}
	data, err := v.formFileOrText()
	if err != nil {
		return "", err
	}
	all, err := pemfile.Certificates(data)
	if err != nil {
		return "", invalidInput("The certificate cannot be used: %s.", errortext.Plain(err.Error()))
	}
	known, err := v.listTrustedCAs(v.trustTenant())
	if err != nil {
		return "", err
	}
	all = slices.DeleteFunc(all, func(c *x509.Certificate) bool {
		fingerprint := trust.Fingerprint(c)
		return slices.ContainsFunc(known, func(k trust.Certificate) bool { return k.Fingerprint == fingerprint })
	})
	if len(all) == 0 {
		return "", invalidInput("Nothing was added, because all of these certificates have already been added.")
	}
	var wanted struct {
		Certificates []map[string]any `json:"certificates"`
	}
	for _, c := range all {
		wanted.Certificates = append(wanted.Certificates, map[string]any{"certInPemFormat": pemfile.Encode(c), "status": trust.Enabled})
	}
	if err := v.do(http.MethodPost, trust.Path(v.trustTenant())+"/bulk", wanted, nil); err != nil {
		return "", err
	}
	return v.inTrustTenant("", "saved"), nil
}

func changeOwnCA(path string) formAction {
	return func(v *visit) (string, error) {
		return certificatesAddress + "?saved", v.do(http.MethodPost, path, nil, nil)
	}
}

// sessionCertificate is the line of a device's page about the certificate of its session.
type sessionCertificate struct {
	certwatch.Session
	End     certificateEnd
	Address string // of its CA's page, if the user may open it
}

// loadSessionCertificate returns nil if the device has no session with a certificate, or that cannot be read now.
func (v *visit) loadSessionCertificate(d *device) *sessionCertificate {
	var s sessionCertificate
	if mode := d.Registration.SecurityMode; mode != "X509" && mode != "EST" {
		return nil
	}
	if err := v.get(certwatch.SessionPath(d.ID), nil, &s.Session); err != nil || s.Kind != certwatch.Certificate {
		return nil
	}
	if s.End = newCertificateEnd(v.clock, s.NotAfter, s.EndsSoon); v.can(certificatesNeed) {
		s.Address = certificatesAddress + "/trusted/" + s.Fingerprint
	}
	return &s
}
