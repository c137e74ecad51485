package est

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/lwm2m"
	"dormouse/internal/util/pemfile"
)

// These are the CoAP content formats that EST uses (RFC 9148 section 8.1, RFC 6690).
const (
	formatLinks       lwm2m.Format = 40
	formatPKCS7       lwm2m.Format = 281
	formatRequest     lwm2m.Format = 286
	formatCertificate lwm2m.Format = 287
)

const (
	root          = ".well-known/est/"
	discoveryPath = ".well-known/core"
	// maxRequest is the maximum size of a certificate request, in bytes.
	maxRequest = 4096
	// maxBlock is the largest block size, chosen so that a response fits the 576 bytes that every IPv4
	// path supports. maxHeader is the maximum number of bytes before a response's payload.
	maxBlock, maxHeader = 512, 32
	// retryAfter is the Max-Age option of a 5.03 response, which tells the device how many seconds to
	// wait.
	retryAfter = 30
)

// Issuer provides the certificates that EST returns to a device. If a method returns a *Refusal, its
// text is sent to the device. After any other error, the device is told to try again later.
type Issuer interface {
	// Authority returns the certificate of the CA that issues the device's certificates.
	Authority(ctx context.Context, r *endpoint.ESTRequest) (*x509.Certificate, error)
	// ServerCAs returns the CAs of the server certificates, which a device needs to authenticate the
	// servers.
	ServerCAs() ([]*x509.Certificate, error)
	// Enroll issues a certificate for the public key in a certificate request. The request's signature
	// has already been verified.
	Enroll(ctx context.Context, r *endpoint.ESTRequest, request *x509.CertificateRequest) (*x509.Certificate, error)
}

// Refusal is an error that rejects an EST request. The device receives its text in a 4.03 Forbidden
// response.
type Refusal struct{ Why string }

func (r *Refusal) Error() string { return r.Why }

// transfer holds the EST state of one DTLS session: recent responses for deduplication, and the
// block-wise upload and download in progress.
type transfer struct {
	proof string
	used  time.Time // guarded by Server.mu

	busy    sync.Mutex // guards the fields below
	mids    exchange.MIDs
	answers exchange.Answers
	upload  exchange.Upload
	issued  exchange.Answer // the last issued certificate, kept for requests of further blocks
}

func refusal(code coap.Code, format string, args ...any) exchange.Answer {
	return exchange.Answer{Code: code, Payload: fmt.Appendf(nil, format, args...)}
}

func tryLater() exchange.Answer {
	var m coap.Message
	m.AddUint(coap.OptMaxAge, retryAfter)
	return exchange.Answer{Code: coap.ServiceUnavailable, Options: m.Options}
}

// blockSize returns the maximum payload size in bytes for the response to a request.
func blockSize(r *endpoint.ESTRequest) int {
	size := maxBlock
	if r.MaxMessage > 0 {
		size = min(size, r.MaxMessage-maxHeader)
	}
	if sent, has, _ := r.Message.Block(coap.OptBlock1); has {
		size = min(size, sent.Size()) // a device can receive blocks as large as those it sends
	}
	return size
}

// answer handles an EST request that is not a duplicate, and returns the block of the response that the
// request asks for.
func (t *transfer) answer(ctx context.Context, now time.Time, issuer Issuer, r *endpoint.ESTRequest) (a exchange.Answer, err error) {
	m := r.Message
	size := blockSize(r)
	switch path := m.Path(); {
	case path == discoveryPath && m.Code == coap.GET:
		a = discover(m.Queries())
	case path == root+"crts" && m.Code == coap.GET:
		var servers []*x509.Certificate
		servers, err = issuer.ServerCAs()
		if err == nil {
			a, err = encode(coap.Content, m.Accept(), func() (*x509.Certificate, error) { return issuer.Authority(ctx, r) }, servers...)
		}
	case (path == root+"sen" || path == root+"sren") && m.Code == coap.POST:
		a, err = t.enroll(ctx, now, issuer, r)
	case path == discoveryPath || path == root+"crts" || path == root+"sen" || path == root+"sren":
		a = exchange.Answer{Code: coap.MethodNotAllowed}
	default:
		a = refusal(coap.NotFound, "unknown EST resource: use crts, sen or sren")
	}
	if refused, is := errors.AsType[*Refusal](err); is {
		a = refusal(coap.Forbidden, "%s", refused.Why)
		err = nil
	}
	if !a.Code.IsSuccess() {
		a.Payload = []byte(strings.ToValidUTF8(string(a.Payload[:min(len(a.Payload), size)]), ""))
	} else if a.Code != coap.Continue {
		a = exchange.Slice(m, a, size)
	}
	return a, err
}

// enroll handles the EST resources sen (enrol) and sren (re-enrol). They behave identically, because in
// both cases the session's certificate identifies the device.
func (t *transfer) enroll(ctx context.Context, now time.Time, issuer Issuer, r *endpoint.ESTRequest) (exchange.Answer, error) {
	m := r.Message
	if wanted, _, _ := m.Block(coap.OptBlock2); wanted.Num > 0 {
		if t.issued.Payload == nil {
			return refusal(coap.RequestEntityIncomplete, "send the request again"), nil
		}
		return t.issued, nil
	}
	t.issued = exchange.Answer{}
	body, done, interim := t.upload.Handle(now, m, maxRequest)
	if !done {
		return *interim, nil
	}
	if format := m.ContentFormat(); format != formatRequest && format != lwm2m.FormatNone {
		return refusal(coap.UnsupportedContentFormat, "the request must be PKCS#10 (content format 286)"), nil
	}
	request, err := readRequest(body)
	if err != nil {
		return refusal(coap.BadRequest, "%v", err), nil
	}
	a, err := encode(coap.Changed, m.Accept(), func() (*x509.Certificate, error) { return issuer.Enroll(ctx, r, request) })
	if a.Code.IsSuccess() {
		t.issued = a
	}
	return a, err
}

// readRequest parses a PKCS#10 certificate request. It checks that the key is on P-256, and verifies
// the signature, which proves that the device has the private key.
func readRequest(body []byte) (*x509.CertificateRequest, error) {
	request, err := pemfile.Request(body)
	if err != nil {
		return nil, err
	}
	if err := pemfile.RequireP256(request.PublicKey); err != nil {
		return nil, err
	}
	if request.CheckSignature() != nil {
		return nil, errors.New("the request's signature does not match its public key")
	}
	return request, nil
}

// encode builds an EST response in the content format that the device accepts. It calls the function get to
// obtain the certificate. A PKCS#7 response also includes the certificates in the argument further. If the
// format is not supported, encode returns 4.06 Not Acceptable without calling get.
func encode(code coap.Code, accept lwm2m.Format, get func() (*x509.Certificate, error), further ...*x509.Certificate) (exchange.Answer, error) {
	if accept != formatPKCS7 && accept != formatCertificate && accept != lwm2m.FormatNone {
		return refusal(coap.NotAcceptable, "Accept must be content format 281 or 287"), nil
	}
	c, err := get()
	switch {
	case err != nil:
		return exchange.Answer{}, err
	case accept == formatCertificate:
		return exchange.Answer{Code: code, Format: formatCertificate, Payload: c.Raw}, nil
	}
	return exchange.Answer{Code: code, Format: formatPKCS7, Payload: certsOnly(append([]*x509.Certificate{c}, further...))}, nil
}

// discover returns the link-format list of the EST resources whose resource type matches every rt=
// filter in the query (RFC 6690 section 4.1).
func discover(queries []string) exchange.Answer {
	var links []string
	for _, name := range []string{"crts", "sen", "sren"} {
		resourceType := "ace.est." + name
		matches := true
		for _, query := range queries {
			if wanted, filters := strings.CutPrefix(query, "rt="); filters {
				prefix, isPrefix := strings.CutSuffix(wanted, "*")
				matches = matches && (wanted == resourceType || isPrefix && strings.HasPrefix(resourceType, prefix))
			}
		}
		if matches {
			links = append(links, fmt.Sprintf(`</%s%s>;rt=%q;ct="281 287"`, root, name, resourceType))
		}
	}
	return exchange.Answer{Code: coap.Content, Format: formatLinks, Payload: []byte(strings.Join(links, ","))}
}
