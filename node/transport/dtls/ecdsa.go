package dtls

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"

	"dormouse/codec/dtlsrec"
	"dormouse/internal/util/pemfile"

	"github.com/pion/dtls/v2/pkg/crypto/clientcertificate"
	curves "github.com/pion/dtls/v2/pkg/crypto/elliptic"
	"github.com/pion/dtls/v2/pkg/crypto/hash"
	"github.com/pion/dtls/v2/pkg/crypto/prf"
	"github.com/pion/dtls/v2/pkg/crypto/signature"
	"github.com/pion/dtls/v2/pkg/crypto/signaturehash"
	"github.com/pion/dtls/v2/pkg/protocol/handshake"
)

// This file implements the ECDHE_ECDSA key exchange on P-256 (RFC 8422), with certificates or raw
// public keys (RFC 7250).

const (
	maxChain   = 8   // the maximum number of certificates in a client's chain
	maxSubject = 256 // the maximum length of a subject reported in Failed, in bytes
)

var errBadPoint = errors.New("the ClientKeyExchange does not contain a valid P-256 point")

// certificateRequest is the CertificateRequest message that the server sends to clients. It names no
// CAs, because CAs belong to tenants and the client's tenant is not known yet. It lists every signature
// algorithm that a chain may use, because a strict client would otherwise withhold its certificate (RFC
// 5246 section 7.4.6). Clients use the first suitable algorithm for their own signature.
var certificateRequest = &handshake.MessageCertificateRequest{
	CertificateTypes: []clientcertificate.Type{clientcertificate.ECDSASign},
	SignatureHashAlgorithms: []signaturehash.Algorithm{
		{Hash: hash.SHA256, Signature: signature.ECDSA}, {Hash: hash.SHA384, Signature: signature.ECDSA}, {Hash: hash.SHA512, Signature: signature.ECDSA},
		{Hash: hash.SHA256, Signature: signature.RSA}, {Hash: hash.SHA384, Signature: signature.RSA}, {Hash: hash.SHA512, Signature: signature.RSA},
		{Hash: 8, Signature: 4}, {Hash: 8, Signature: 5}, {Hash: 8, Signature: 6}, // RSA-PSS (RFC 8446 section 4.2.3)
		{Hash: hash.Ed25519, Signature: signature.Ed25519},
	},
}

// addECDSA appends the Certificate, ServerKeyExchange and CertificateRequest messages to the server's flight.
// The argument own is the server's certificate, and addECDSA fails unless its key is an ECDSA key on P-256.
func (h *hellos) addECDSA(own *tls.Certificate) error {
	signer, ok := own.PrivateKey.(crypto.Signer)
	if !ok || asP256(signer.Public()) == nil {
		return errors.New("the server's key is not an ECDSA P-256 key")
	}
	certificate, err := marshalCertificate(own.Certificate, signer.Public(), h.client.ecdsa.serverCertificateType())
	if err != nil {
		return err
	}
	keyExchange, err := h.serverKeyExchange(signer)
	if err != nil {
		return err
	}
	request, err := certificateRequest.Marshal()
	h.add(dtlsrec.Certificate, certificate)
	h.add(dtlsrec.ServerKeyExchange, keyExchange)
	h.add(dtlsrec.CertificateRequest, request)
	return err
}

// marshalCertificate returns the body of the server's Certificate message. Depending on
// certificateType, the body contains the X.509 chain or only the raw public key.
func marshalCertificate(chain [][]byte, key crypto.PublicKey, certificateType byte) ([]byte, error) {
	if certificateType == typeX509 {
		return (&handshake.MessageCertificate{Certificate: chain}).Marshal()
	}
	raw, err := x509.MarshalPKIXPublicKey(key)
	return appendVector([]byte{0}, raw), err // the length prefix has three bytes
}

// serverKeyExchange generates the server's ephemeral ECDHE key, and returns the body of the
// ServerKeyExchange message. The signature covers the public key and the random values of both hellos.
func (h *hellos) serverKeyExchange(signer crypto.Signer) ([]byte, error) {
	pair, err := curves.GenerateKeypair(curves.P256)
	if err != nil {
		return nil, err
	}
	h.ephemeral = pair.PrivateKey
	m := &handshake.MessageServerKeyExchange{EllipticCurveType: curves.CurveTypeNamedCurve, NamedCurve: curves.P256, PublicKey: pair.PublicKey}
	parameters, err := m.Marshal()
	if err != nil {
		return nil, err
	}
	digest := sha256.Sum256(slices.Concat(h.client.random[:], h.random[:], parameters))
	m.HashAlgorithm = hash.SHA256
	m.SignatureAlgorithm = signature.ECDSA
	if m.Signature, err = signer.Sign(rand.Reader, digest[:], crypto.SHA256); err != nil {
		return nil, err
	}
	return m.Marshal()
}

// ecdsaCandidates performs the key exchange of an ECDSA handshake. It verifies that the client has the
// private key for the certificate or raw public key that it sent, and returns the ECDHE premaster secret as a
// list of one element. The argument digest is the SHA-256 hash of all handshake messages up to and including
// the ClientKeyExchange.
func (f *Front) ecdsaCandidates(r *running, digest []byte) ([]candidate, error) {
	client, key, err := parseCertificate(r.flight.body(dtlsrec.Certificate), r.hellos.client.ecdsa.client.value)
	subject := client.subject()
	f.mu.Lock()
	r.subject = subject
	r.unopened = errWrongFinished
	f.mu.Unlock()
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrBadCertificate, err)
	}
	if !isSigned(r.flight.body(dtlsrec.CertificateVerify), key, digest, r.signedMessages) {
		return nil, errWrongSignature
	}
	premaster, err := sharedSecret(r.flight.body(dtlsrec.ClientKeyExchange), r.hellos.ephemeral)
	return []candidate{{client: &client, premaster: premaster}}, err
}

// parseCertificate parses the body of the client's Certificate message, and returns the client's
// identity and its P-256 public key. Even on an error, c contains the certificates that could be
// parsed.
func parseCertificate(body []byte, certificateType byte) (c Client, key *ecdsa.PublicKey, err error) {
	var public crypto.PublicKey
	if certificateType == typeRawKey {
		r := reader{rest: body}
		c.RawKey = pemfile.Uncompressed(r.vector(3))
		if r.bad || len(r.rest) != 0 {
			return c, nil, errors.New("the Certificate message with the raw public key is malformed")
		}
		public, err = x509.ParsePKIXPublicKey(c.RawKey)
	} else {
		c.Chain, err = parseChain(body)
		if err == nil {
			public = c.Chain[0].PublicKey
		}
	}
	if err != nil {
		return c, nil, err // public may hold a nil pointer
	}
	key = asP256(public)
	if key == nil {
		err = errors.New("the client's key is not an ECDSA P-256 key")
	}
	return c, key, err
}

// parseChain parses the X.509 chain in the body of a client's Certificate message. It fails if the
// chain is empty or too long, or if the client's certificate may not be used for signatures.
func parseChain(body []byte) (chain []*x509.Certificate, err error) {
	var m handshake.MessageCertificate
	if err := m.Unmarshal(body); err != nil || len(m.Certificate) == 0 {
		return nil, errors.New("the Certificate message with the chain is malformed")
	}
	if len(m.Certificate) > maxChain {
		return nil, errLongChain
	}
	for _, der := range m.Certificate {
		certificate, err := pemfile.ParsePresented(der)
		if err != nil {
			return chain, err
		}
		chain = append(chain, certificate)
	}
	return chain, checkKeyUsage(chain[0])
}

var errLongChain = fmt.Errorf("the certificate chain has more than %d certificates", maxChain)

func checkKeyUsage(c *x509.Certificate) error {
	if c.KeyUsage != 0 && c.KeyUsage&x509.KeyUsageDigitalSignature == 0 {
		return errors.New("the certificate's key usage does not include digitalSignature")
	}
	return nil
}

// CheckChain applies the rules of a DTLS handshake for the length of a client's chain and for the usage of its key to a
// chain that was received elsewhere. The chain must not be empty. An error wraps ErrBadCertificate.
func CheckChain(chain []*x509.Certificate) error {
	err := checkKeyUsage(chain[0])
	if len(chain) > maxChain {
		err = errLongChain
	}
	if err != nil {
		return fmt.Errorf("%w: %w", ErrBadCertificate, err)
	}
	return nil
}

// asP256 returns public as an ECDSA key if it is on the curve P-256, and nil for any other key.
func asP256(public crypto.PublicKey) *ecdsa.PublicKey {
	if key, ok := public.(*ecdsa.PublicKey); ok && key.Curve == elliptic.P256() {
		return key
	}
	return nil
}

// signedMessages returns the concatenation of all handshake messages before the CertificateVerify,
// which is the data that the client signs.
func (r *running) signedMessages() []byte {
	theirs := r.flight.messages[:len(r.flight.messages)-1]
	return slices.Concat(r.hellos.client.message, slices.Concat(r.hellos.ours...), slices.Concat(theirs...))
}

// isSigned reports whether the body of a CertificateVerify message contains a valid ECDSA signature by key,
// with a hash algorithm that the server offered. The argument digest is the SHA-256 hash of the signed
// handshake messages. If the client used SHA-384 or SHA-512 instead, isSigned calls the function messages to
// get those messages and hashes them itself.
func isSigned(body []byte, key *ecdsa.PublicKey, digest []byte, messages func() []byte) bool {
	var m handshake.MessageCertificateVerify
	if m.Unmarshal(body) != nil || m.SignatureAlgorithm != signature.ECDSA {
		return false
	}
	switch m.HashAlgorithm {
	case hash.SHA256:
	case hash.SHA384, hash.SHA512:
		digest = m.HashAlgorithm.Digest(messages())
	default:
		return false
	}
	return ecdsa.VerifyASN1(key, digest, m.Signature)
}

// sharedSecret computes the ECDHE premaster secret from the body of a ClientKeyExchange and the server's
// ephemeral private key. It parses the body itself, because the parser of the pion DTLS library accepts
// trailing bytes. It relies on pion to check that the client's point is on the curve.
func sharedSecret(body, ephemeral []byte) ([]byte, error) {
	r := reader{rest: body}
	point := r.vector(1)
	if r.bad || len(r.rest) != 0 {
		return nil, errBadPoint
	}
	premaster, err := prf.PreMasterSecret(point, ephemeral, curves.P256)
	if err != nil {
		return nil, errBadPoint
	}
	return premaster, nil
}

// subject returns the subject of the client's own certificate, truncated to maxSubject bytes. It
// returns "" if the client has no certificate.
func (c Client) subject() string {
	if len(c.Chain) == 0 {
		return ""
	}
	subject := c.Chain[0].Subject.String()
	return strings.ToValidUTF8(subject[:min(len(subject), maxSubject)], "")
}
