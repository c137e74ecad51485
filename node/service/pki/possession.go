package pki

import (
	"context"
	"crypto/rand"
	"crypto/x509"
	"encoding/base64"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// codeLifetime is how long the verification code for a proof of possession stays valid.
const codeLifetime = 24 * time.Hour

// proofAlgorithms gives the signature algorithm of a proof of possession for each key type. For ECDSA
// and RSA, it is the algorithm that "openssl dgst -sha256 -sign" uses.
var proofAlgorithms = map[x509.PublicKeyAlgorithm]x509.SignatureAlgorithm{
	x509.ECDSA: x509.ECDSAWithSHA256, x509.RSA: x509.SHA256WithRSA, x509.Ed25519: x509.PureEd25519,
}

func (r *record) renewCode(now time.Time) {
	r.Code = rand.Text()
	r.CodeUntil = now.Add(codeLifetime).Truncate(time.Millisecond)
}

func (r *record) markProven(now time.Time) {
	r.Code = ""
	r.CodeUntil = (time.Time{})
	if !r.proven() {
		r.Proven = now
	}
}

// RenewCode generates a new verification code for the proof of possession of a trusted certificate, and
// returns the updated certificate.
func (s *Service) RenewCode(ctx context.Context, by *access.Principal, fingerprint string, consent ...string) (Certificate, error) {
	return s.change(ctx, by, fingerprint, consent, func(r *record, _ *x509.Certificate) error {
		r.renewCode(time.Now())
		return nil
	})
}

// Prove checks a proof of possession for a trusted certificate, and marks the certificate as proven.
// signedCode is the base64 signature of the current verification code, made with the certificate's
// private key.
func (s *Service) Prove(ctx context.Context, by *access.Principal, fingerprint, signedCode string, consent ...string) (Certificate, error) {
	return s.change(ctx, by, fingerprint, consent, func(r *record, c *x509.Certificate) error {
		signature, err := base64.StdEncoding.DecodeString(strings.Join(strings.Fields(signedCode), ""))
		switch {
		case err != nil || len(signature) == 0:
			return api.Refuse(api.ErrBadRequest, "%s must be a signature in base64.", platform.Field("proofOfPossessionSignedVerificationCode"))
		case time.Now().After(r.CodeUntil):
			return unprocessable("The verification code has already been used or has expired. Request a new code.")
		}
		for _, lineEnd := range []string{"", "\n", "\r\n"} { // an editor may have added a line ending to the signed file
			if c.CheckSignature(proofAlgorithms[c.PublicKeyAlgorithm], []byte(r.Code+lineEnd), signature) == nil {
				r.markProven(time.Now())
				return nil
			}
		}
		return api.Refuse(api.ErrBadRequest, "The signature is not valid. Sign the current verification code with this certificate's private key, using SHA-256.")
	})
}

// Approve marks a trusted certificate as proven without a signature. It allows a platform administrator
// to vouch for a tenant that does not have the CA's private key.
func (s *Service) Approve(ctx context.Context, by *access.Principal, fingerprint string, consent ...string) (Certificate, error) {
	if err := by.Must(access.PlatformAdmin); err != nil {
		return Certificate{}, err
	}
	return s.change(ctx, by, fingerprint, consent, func(r *record, _ *x509.Certificate) error {
		r.markProven(time.Now())
		return nil
	})
}
