package api

import (
	"cmp"
	"context"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"dormouse/bench/device/secure"
	"dormouse/codec/platform"
	"dormouse/internal/util/pemfile"
)

const serverCertificatesPath = "/service/lwm2m-agent/serverCertificates"

// CompleteCertificates fills in what c lacks, with the API at base ("" for none). Devices without anchors get
// the servers' certificates. Devices without a certificate or a CA get a new CA, which the
// caller's tenant trusts until undo is called.
func CompleteCertificates(ctx context.Context, base string, c *secure.Certificates) (undo func() error, err error) {
	base = strings.TrimSuffix(base, "/")
	needsCA := c.Given == nil && c.Authority == nil
	switch {
	case base == "" && (needsCA || len(c.Trust.Anchors) == 0):
		return nil, errors.New("provision: without access to the server's API, you must specify --server-ca, " +
			"and either --ca or a device certificate")
	case len(c.Trust.Anchors) == 0:
		if c.Trust.Anchors, err = serverCertificates(ctx, base); err != nil {
			return nil, fmt.Errorf("provision: cannot read the servers' certificates: %w", err)
		}
	}
	if !needsCA {
		return func() error { return nil }, nil
	}
	if c.Authority, err = secure.NewAuthority(); err != nil {
		return nil, err
	}
	address, err := trust(ctx, base, c.Authority.Certificate)
	if err != nil {
		return nil, fmt.Errorf("provision: cannot add a trusted CA to the server: %w", err)
	}
	return func() error {
		if _, err := Call(context.WithoutCancel(ctx), http.MethodDelete, address, nil); err != nil {
			return fmt.Errorf("provision: cannot remove the CA %q: %w", c.Authority.Certificate.Subject.CommonName, err)
		}
		return nil
	}, nil
}

// serverCertificates returns the CA of each certificate of the servers, or else the certificate itself.
func serverCertificates(ctx context.Context, base string) (anchors []*x509.Certificate, err error) {
	var list struct {
		Certificates []struct{ Certificate, CA string }
	}
	if err := callJSON(ctx, http.MethodGet, base+serverCertificatesPath, nil, &list); err != nil {
		return nil, err
	}
	for _, c := range list.Certificates {
		read, err := pemfile.Certificates([]byte(cmp.Or(c.CA, c.Certificate)))
		if err != nil {
			return nil, err
		}
		anchors = append(anchors, read...)
	}
	return anchors, nil
}

// trust adds a CA to the trusted certificates of the caller's tenant, and returns its URL.
func trust(ctx context.Context, base string, ca *x509.Certificate) (string, error) {
	var tenant, added struct{ Name, Fingerprint string }
	if err := callJSON(ctx, http.MethodGet, base+platform.CurrentTenantPath, nil, &tenant); err != nil {
		return "", err
	}
	all := base + platform.TenantsPath + "/" + url.PathEscape(tenant.Name) + "/trusted-certificates"
	body, _ := json.Marshal(map[string]string{"certInPemFormat": pemfile.Encode(ca), "status": "ENABLED"}) // strings never fail
	err := callJSON(ctx, http.MethodPost, all, body, &added)
	return all + "/" + added.Fingerprint, err
}

func callJSON(ctx context.Context, method, address string, body []byte, answer any) error {
	b, err := Call(ctx, method, address, body)
	if err != nil {
		return err
	}
	return json.Unmarshal(b, answer)
}
