package firmware

import "testing"

func TestDeliveryStaysEncrypted(t *testing.T) {
	all := byCoAP.bit() | byCoAPS.bit() | byHTTP.bit() | byHTTPS.bit()
	for name, c := range map[string]struct {
		device Device
		r      reading
		want   string // the methods in the order in which they are tried
	}{
		"DTLS":                 {Device{IsEncrypted: true}, reading{pushes: true, pulls: true, protocols: all}, "coaps push https "},
		"supplied certificate": {Device{IsEncrypted: true, HasDownloadCertificate: true}, reading{pushes: true, pulls: true, protocols: all}, "coaps https push "},
		"DTLS without a list":  {Device{IsEncrypted: true}, reading{pushes: true, pulls: true}, "push coaps "},
		"DTLS with only http":  {Device{IsEncrypted: true}, reading{pulls: true, protocols: byHTTP.bit()}, ""},
		"http is allowed":      {Device{IsEncrypted: true, Settings: Settings{protocol: "HTTP"}}, reading{pulls: true, protocols: all}, "http "},
		"no DTLS":              {Device{}, reading{pushes: true, pulls: true, protocols: all}, "http coap coaps https push "},
		"https is required":    {Device{Settings: Settings{protocol: "HTTPS"}}, reading{pushes: true, pulls: true, protocols: all}, "https "},
	} {
		c.device.URL = func(scheme string, _ Token) string { return scheme + "://node/f" }
		m := machine{Job: new(Job), device: &c.device}
		got := ""
		for d, _ := m.chooseDelivery(c.r); d != noDelivery; d, _ = m.chooseDelivery(c.r) {
			got += deliveryNames[d] + " "
			m.excluded |= d.bit()
		}
		if got != c.want || got == "" && m.plainRemark(c.r) == "" {
			t.Errorf("%s: the methods are %q, want %q", name, got, c.want)
		}
	}
}
