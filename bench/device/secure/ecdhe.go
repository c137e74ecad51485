package secure

import (
	"crypto"
	"crypto/ecdh"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"errors"
	"fmt"
	"net/netip"
	"slices"

	"dormouse/codec/dtlsrec"

	"github.com/pion/dtls/v2/pkg/crypto/elliptic"
	"github.com/pion/dtls/v2/pkg/crypto/hash"
	"github.com/pion/dtls/v2/pkg/crypto/signature"
	"github.com/pion/dtls/v2/pkg/crypto/signaturehash"
	"github.com/pion/dtls/v2/pkg/protocol/extension"
	"github.com/pion/dtls/v2/pkg/protocol/handshake"
)

// This file has the steps of an Initiator with a certificate: ECDHE_ECDSA on P-256 with SHA-256 (RFC 8422).

func (t Trust) helloExtensions() []extension.Extension {
	list := []extension.Extension{
		&extension.SupportedEllipticCurves{EllipticCurves: []elliptic.Curve{elliptic.P256}},
		&extension.SupportedPointFormats{PointFormats: []elliptic.CurvePointFormat{elliptic.CurvePointFormatUncompressed}},
		&extension.SupportedSignatureAlgorithms{SignatureHashAlgorithms: []signaturehash.Algorithm{{Hash: hash.SHA256, Signature: signature.ECDSA}}},
	}
	if _, notAddress := netip.ParseAddr(t.ServerName); t.ServerName != "" && notAddress != nil {
		list = append(list, &extension.ServerName{ServerName: t.ServerName})
	}
	return list
}

// takeECDHEMessage handles what the server sends after its hello.
func (i *Initiator) takeECDHEMessage(t dtlsrec.HandshakeType, body []byte) (err error) {
	switch handshake.Type(t) {
	case handshake.TypeCertificate:
		var m handshake.MessageCertificate
		err = m.Unmarshal(body)
		if err == nil {
			i.server, err = i.options.Trust.check(m.Certificate)
		}
	case handshake.TypeServerKeyExchange:
		err = i.takeServerKey(body)
	case handshake.TypeCertificateRequest:
		i.asked = true
	case handshake.TypeServerHelloDone:
		err = i.sendProof()
	default:
		err = fmt.Errorf("unexpected message type %d in a certificate handshake", t)
	}
	if err != nil {
		return fmt.Errorf("secure: %w", err)
	}
	return nil
}

// takeServerKey checks that the key of the server's certificate has signed its ephemeral key.
func (i *Initiator) takeServerKey(body []byte) (err error) {
	const head = 4 // curve type, curve, and the length of the point
	if i.server == nil || len(body) < head || len(body) < head+int(body[3])+4 {
		return errors.New("the server's key exchange message is too short, or was not preceded by a certificate")
	}
	params := body[:head+int(body[3])]
	signed := slices.Concat(i.state.LocalRandom[:], i.state.RemoteRandom[:], params)
	if err := i.server.CheckSignature(x509.ECDSAWithSHA256, signed, body[len(params)+4:]); err != nil { // behind algorithm and length
		return fmt.Errorf("cannot verify the server's key exchange: %w", err)
	}
	i.serverKey, err = ecdh.P256().NewPublicKey(params[head:])
	return err
}

// sendProof makes the last flight: Certificate, ClientKeyExchange, CertificateVerify and Finished.
func (i *Initiator) sendProof() error {
	if i.serverKey == nil || !i.asked {
		return errors.New("the server did not send a key exchange message, or did not request a client certificate")
	}
	own, err := ecdh.P256().GenerateKey(rand.Reader)
	if err != nil {
		return err
	}
	premaster, err := own.ECDH(i.serverKey)
	if err != nil {
		return err
	}
	chain, err := (&handshake.MessageCertificate{Certificate: i.options.KeyPair.Chain}).Marshal()
	if err != nil {
		return err
	}
	start, point := len(i.transcript), own.PublicKey().Bytes()
	i.write(dtlsrec.HandshakeType(handshake.TypeCertificate), chain)
	i.write(dtlsrec.ClientKeyExchange, append([]byte{byte(len(point))}, point...))
	if i.state.MasterSecret, err = i.masterSecret(premaster); err != nil {
		return err
	}
	sum := sha256.Sum256(i.transcript)
	verify := handshake.MessageCertificateVerify{HashAlgorithm: hash.SHA256, SignatureAlgorithm: signature.ECDSA}
	if verify.Signature, err = i.options.KeyPair.Key.Sign(rand.Reader, sum[:], crypto.SHA256); err != nil {
		return err
	}
	body, err := verify.Marshal()
	if err != nil {
		return err
	}
	i.write(dtlsrec.HandshakeType(handshake.TypeCertificateVerify), body)
	i.clear = i.transcript[start:]
	return i.sendFinished()
}
