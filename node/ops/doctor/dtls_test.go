package doctor

import (
	"slices"
	"testing"
)

func TestCertificatesOfDTLS(t *testing.T) {
	for code, spoil := range map[string]func(*Facts){
		"trusted_ca_expiring":          func(f *Facts) { f.DTLS.Endings = []Ending{{Tenant: "acme", End: now.Add(-day)}} },
		"device_certificates_expiring": func(f *Facts) { f.DTLS.Endings = []Ending{{Tenant: "acme", OfDevices: true, End: now.Add(day)}} },
		"server_certificate_expiring":  func(f *Facts) { f.DTLS.Endings = []Ending{{End: now.Add(day)}} },
		"server_certificate_expired":   func(f *Facts) { f.DTLS.Endings = []Ending{{End: now.Add(-day)}} },
		"certificates_not_read":        func(f *Facts) { f.DTLS.Unread = true },
		"server_key_locked":            func(f *Facts) { f.Nodes[1].Report.LockedKeys = []string{"lwm2m"} },
		"device_keys_weak":             func(f *Facts) { f.Nodes[1].Report.WeakKeys = []string{"meter"} },
		"ca_key_locked":                func(f *Facts) { f.Nodes[1].Report.LockedCAs = []string{"acme"} },
		"public_host_not_named": func(f *Facts) {
			for _, n := range f.Nodes {
				n.Report.UnnamedHosts = []UnnamedHost{{"lwm2m", "plant.example.com"}}
			}
		},
	} {
		f := healthy("a", "b", "c")
		spoil(&f)
		var codes []string
		for _, finding := range Diagnose(f).Findings {
			codes = append(codes, finding.Code)
		}
		if !slices.Equal(codes, []string{code}) {
			t.Errorf("got %v, want only %s", codes, code)
		}
	}
}
