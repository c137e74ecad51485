package est

import (
	"crypto/elliptic"
	"crypto/x509"
	"testing"
	"time"

	"dormouse/node/service/pki"
	"dormouse/node/service/pki/catest"
)

func TestARepeatedRequestGetsTheSameCertificate(t *testing.T) {
	const year = 365 * 24 * time.Hour
	morning := time.Date(2030, 1, 1, 6, 0, 0, 0, time.UTC)
	authority := must(catest.NewStore(t, nil).New(pki.DeviceCA, "acme", morning, morning.Add(2*year)))
	request := must(x509.ParseCertificateRequest(newRequest(elliptic.P256(), x509.CertificateRequest{})))
	otherKey := must(x509.ParseCertificateRequest(newRequest(elliptic.P256(), x509.CertificateRequest{})))
	first := must(issue(authority, "meter", request, morning, year))
	if !first.Equal(must(issue(authority, "meter", request, morning.Add(time.Hour), year))) {
		t.Error("an hour later it gets another one")
	}
	for what, other := range map[string]*x509.Certificate{
		"name":     must(issue(authority, "lamp", request, morning, year)),
		"key":      must(issue(authority, "meter", otherKey, morning, year)),
		"day":      must(issue(authority, "meter", request, morning.Add(24*time.Hour), year)),
		"validity": must(issue(authority, "meter", request, morning, year/2)),
	} {
		if other.SerialNumber.Cmp(first.SerialNumber) == 0 {
			t.Errorf("another %s has the same serial number", what)
		}
	}
	if late := must(issue(authority, "meter", request, morning, 3*year)); !late.NotAfter.Equal(authority.Certificate.NotAfter) {
		t.Errorf("it ends at %s, after its CA", late.NotAfter)
	}
	if _, err := issue(authority, "meter", request, morning.Add(3*year), year); err == nil {
		t.Error("an expired CA issues")
	}
}
