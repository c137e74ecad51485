package pki

import (
	"strings"
	"testing"
)

// deviceOfVersion1 is the certificate that OpenSSL 3.0 issues without an extension file. Go cannot create that version.
const deviceOfVersion1 = `-----BEGIN CERTIFICATE-----
MIIBHzCBxgIUbuKAc62VYLw+YTWq/CHFjzVw0jgwCgYIKoZIzj0EAwIwETEPMA0G
A1UEAwwGTWV0ZXJzMCAXDTI3MDEwOTAyMjEwNFoYDzIxMjUwODAzMDIyMTA0WjAS
MRAwDgYDVQQDDAdtZXRlci0xMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAED/jq
d1SQPIwV8PVVPqEw8kxt4lRndfKS9XKoCC9h8L+7NimpH117lxdLFZdh6tl8VLKE
NVAYXqxyKNX0ys+UTDAKBggqhkjOPQQDAgNIADBFAiAxN+Sp1/2cw4QvWPgAKXvI
McL+tc4B9QnTrLYk1V7xnwIhAJ5UVEaFnKp8dz/bFnWhCB8rY2pxlpJtUDkaPuU1
op11
-----END CERTIFICATE-----
`

func TestDeviceCertificateOfVersion1IsNoCA(t *testing.T) {
	_, err := parseCA(deviceOfVersion1)
	if err == nil || !strings.Contains(err.Error(), "Upload the certificate of its issuer") {
		t.Errorf("got %v, want the advice to upload the issuer", err)
	}
}
