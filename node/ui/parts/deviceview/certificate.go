package deviceview

import (
	"time"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

const (
	// CertificatesAddress is the URL of the list of trusted CAs.
	CertificatesAddress = web.Root + "certificates"
	// CertificatePermissions are the permissions that the pages of certificates need.
	CertificatePermissions = access.TenantRead | access.InventoryRead
)

// CertificateEnd is the expiry time of a certificate. State is nil unless the certificate has expired or is
// about to expire.
type CertificateEnd struct {
	At    words.Moment
	State *web.Look
}

// NewCertificateEnd describes the end of a certificate's validity. The argument soon is true if the page
// should warn that the certificate is about to expire.
func NewCertificateEnd(clock words.Clock, end time.Time, soon bool) CertificateEnd {
	e := CertificateEnd{At: clock.Moment(end)}
	if clock.Now.After(end) {
		e.State = &web.Look{Icon: "s-failed", Kind: "bad", Word: "Expired"}
	} else if soon {
		e.State = &web.Look{Icon: "s-late", Kind: "late", Word: "Expires soon"}
	}
	return e
}

// sessionCertificate describes the certificate of a device's DTLS session, for one line of the device's page.
type sessionCertificate struct {
	api.SessionCertificate
	End     CertificateEnd
	Address string // URL of the page of the certificate's CA, or "" if the user may not open that page
}

// loadSessionCertificate reads the certificate of a device's session. It returns nil if the device has no
// session that was authenticated by a certificate, or if the session cannot be read at the moment.
func loadSessionCertificate(v *web.Visit, d *Device) *sessionCertificate {
	var s sessionCertificate
	if mode := d.Registration.SecurityMode; mode != "X509" && mode != "EST" || v.IsLimited() {
		return nil
	}
	if err := v.Get(platform.ObjectsPath+"/"+d.ID+"/sessionCertificate", nil, &s.SessionCertificate); err != nil || s.Kind != "certificate" {
		return nil
	}
	s.End = NewCertificateEnd(v.Clock, s.NotAfter, s.EndsSoon)
	if v.Can(CertificatePermissions) {
		s.Address = CertificatesAddress + "/trusted/" + s.Fingerprint
	}
	return &s
}
