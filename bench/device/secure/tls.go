package secure

import (
	"crypto/tls"
	"crypto/x509"
)

// TLSConfig returns the configuration of a device that uses CoAP over TLS. The device verifies its server by the same
// rules as over DTLS, and uses only the curve P-256, as constrained devices do.
func (c *Certificates) TLSConfig(endpoint string) (*tls.Config, error) {
	pair, err := c.Of(endpoint)
	if err != nil {
		return nil, err
	}
	return &tls.Config{
		Certificates:       []tls.Certificate{{Certificate: pair.Chain, PrivateKey: pair.Key}},
		CurvePreferences:   []tls.CurveID{tls.CurveP256},
		NextProtos:         []string{"coap"},
		ServerName:         c.Trust.ServerName,
		InsecureSkipVerify: true, // VerifyPeerCertificate takes the place of the default check
		VerifyPeerCertificate: func(chain [][]byte, _ [][]*x509.Certificate) error {
			_, err := c.Trust.check(chain)
			return err
		},
	}, nil
}
