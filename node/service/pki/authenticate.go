package pki

import (
	"context"
	"crypto/x509"
	"encoding/hex"
	"errors"
	"slices"
	"time"

	"dormouse/internal/domain/provision"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/transport/dtls"
	"dormouse/node/transport/refusals"
)

const (
	// registerTimeout is the time limit for automatically registering a device during its handshake.
	registerTimeout = 5 * time.Second
	// maxCandidates limits the work of diagnosing why an unknown device is rejected. The device's certificate
	// is checked against the CAs of at most this many tenants.
	maxCandidates = 4
)

// Authenticate decides whether a DTLS client with a certificate or raw public key may connect, and
// returns its credential. It is used for dtls.Options.Authenticate. bootstrap is true if the
// client is connecting to the bootstrap server. The error is a *Refusal if the device is rejected; any
// other error means that a store could not be read.
func (s *Service) Authenticate(bootstrap bool, c dtls.Client) (dtls.Credential, error) {
	if len(c.Chain) == 0 {
		return s.authenticateKey(bootstrap, c.RawKey)
	}
	h := &attempt{Service: s, bootstrap: bootstrap, sent: c.Chain, name: c.Chain[0].Subject.CommonName, now: time.Now()}
	credential, err := h.authenticate()
	if r, isRefusal := errors.AsType[*Refusal](err); isRefusal {
		r.Subject = c.Chain[0].Subject.String()
		r.Endpoint = h.name
		if h.account != nil {
			r.Known = true
			r.Tenant = h.account.tenant
		}
	}
	return credential, err
}

// authenticateKey authenticates a device by its raw public key. It finds the endpoint for which the key is
// reserved, and checks that the endpoint's security mode and stored key match.
func (s *Service) authenticateKey(bootstrap bool, publicKey []byte) (none dtls.Credential, err error) {
	if key, err := x509.ParsePKIXPublicKey(publicKey); err == nil {
		publicKey, _ = x509.MarshalPKIXPublicKey(key) // normalize the key to its stored encoding
	}
	name, err := s.readClaimant(publicKey)
	var a *account
	if name != "" {
		a, err = s.readAccount(name, bootstrap)
	}
	if err != nil {
		return none, err
	}
	r := refuse(refusals.UnknownKey, "The SHA-256 hash of the public key is %s.", hex.EncodeToString(hash(publicKey)))
	if a == nil {
		return none, r
	}
	if a.mode != provision.RPK {
		r = refuse(refusals.WrongMode, "The device connected with a raw public key, but its security mode for this server is %s.", a.mode)
	} else if serial, accepted := a.serialFor(publicKey); accepted {
		return dtls.Credential{Endpoint: name, Serial: serial, Proof: (&Proof{Kind: RawKey}).Append(nil)}, nil
	} else {
		r.Cause = refusals.OtherKey
	}
	r.Endpoint = name
	r.Known = true
	r.Tenant = a.tenant
	return none, r
}

// attempt holds the state of authenticating one device that presented a certificate.
type attempt struct {
	*Service
	bootstrap bool
	sent      []*x509.Certificate
	name      string
	now       time.Time

	trusted *snapshot
	account *account // nil if no tenant has a device with this name
}

// authenticate verifies the device's certificate chain against the CAs of the device's tenant, and
// checks the device's security mode and key. An unknown device is registered first if its CA allows
// auto-registration.
func (h *attempt) authenticate() (none dtls.Credential, err error) {
	if err := h.catchUp(); err != nil {
		return none, err
	}
	if h.trusted, err = h.current(); err != nil {
		return none, err
	}
	if h.account, err = h.readAccount(h.name, h.bootstrap); err != nil {
		return none, err
	}
	if r := checkLeaf(h.sent[0], h.now); r != nil {
		return none, h.showToHolder(r)
	}
	if h.account == nil {
		if err := h.register(); err != nil {
			return none, err
		}
	}
	t := h.trusted.tenant(access.Named(h.account.tenant))
	p, chain, r := t.verify(h.sent, h.now)
	if r != nil {
		return none, r
	}
	if err := h.checkCAPossession(t, chain); err != nil {
		return none, err
	}
	serial, accepted := h.account.serialFor(h.sent[0].RawSubjectPublicKeyInfo)
	switch mode := h.account.mode; {
	case mode != provision.X509 && mode != provision.EST:
		return none, refuse(refusals.WrongMode, "The device connected with a certificate, but its security mode for this server is %s.", mode)
	case mode == provision.EST && p.Kind != ByTenantsOwnCA:
		return none, refuse(refusals.WrongMode, "The device's security mode is EST, but its certificate was not issued by the tenant's own CA.")
	case !accepted:
		return none, refuse(refusals.OtherKey, "The key in the device's certificate does not match the configured x509ClientCertificate.")
	}
	return dtls.Credential{Endpoint: h.name, Serial: serial, Proof: p.Append(nil)}, nil
}

// checkCAPossession stops a tenant from taking over another tenant's devices with only their names and the public
// certificate of their CA. It rejects a device if the device's tenant has not proven possession of the CA's
// private key, but another tenant has. A device that was added before the other tenant's proof is still
// accepted.
func (h *attempt) checkCAPossession(t *tenantTrust, chain []*x509.Certificate) error {
	if t.find(identityOf(chain[len(chain)-1]), (*authority).proven) != nil {
		return nil
	}
	others := h.trusted.holders(slices.Concat(chain, h.sent[1:]), h.now, t)
	if len(others) == 0 {
		return nil
	}
	if own, _ := verifyChain(h.sent, t.proven, h.now, x509.ExtKeyUsageAny); len(own) > 0 {
		return nil
	}
	first := slices.MinFunc(others, func(a, b holder) int { return a.authority.Proven.Compare(b.authority.Proven) })
	if late, err := h.claimedAfter(h.name, first.authority.Proven); err != nil || !late {
		return err
	}
	return refuse(refusals.UnknownCA, "Another tenant has proven possession of this CA, so this tenant also needs a proof of possession or a platform-admin's approval.")
}

// register creates an unknown device in the tenant for which the device's CA has auto-registration
// enabled, and then loads the device's account. It returns a *Refusal if there is no such tenant.
func (h *attempt) register() error {
	holders := h.trusted.holders(h.sent, h.now, nil)
	i := slices.IndexFunc(holders, func(o holder) bool { return o.authority.registers() && h.trusted.registrarOf(o.authority) == o.tenant })
	if i < 0 {
		return h.showToHolder(h.refuseUnknownDevice())
	}
	t := holders[i].tenant
	err := h.registerFor(t)
	if r, isRefusal := errors.AsType[*Refusal](err); isRefusal {
		r.Tenant = access.Stored(t.name)
	}
	if err != nil {
		return err
	}
	h.account, err = h.readAccount(h.name, h.bootstrap)
	if err == nil && h.account == nil {
		err = errors.New("the device was removed while it was being registered automatically")
	}
	return err
}

// registerFor verifies the device's certificate chain against tenant t and creates the device in that
// tenant. It returns a *Refusal if the chain or name is invalid, the tenant is suspended or over its
// quota, or the disk is full.
func (h *attempt) registerFor(t *tenantTrust) error {
	if _, _, r := t.verify(h.sent, h.now); r != nil {
		return r
	}
	tenant := access.Stored(t.name)
	d := newDevice(h.name)
	if faults := d.Check(provision.Rules{}); len(faults) > 0 {
		return refuse(refusals.OtherName, "The certificate's common name is not a valid device name: it %s.", faults[0].Reason)
	}
	if suspended := h.o.Env.Suspended; suspended != nil && suspended()[tenant] {
		return refuse(refusals.Suspended, "")
	}
	ctx, cancel := context.WithTimeout(context.Background(), registerTimeout)
	defer cancel()
	switch err := h.registerDevice(ctx, tenant, h.name); {
	case errors.Is(err, api.ErrLimit):
		return refuse(refusals.Quota, "")
	case errors.Is(err, api.ErrFull):
		return refuse(refusals.DiskFull, "")
	case errors.Is(err, api.ErrConflict): // the device was created concurrently, so use that registration
		return nil
	default:
		return err
	}
}

// refuseUnknownDevice returns the most specific reason for rejecting an unknown device, meaning one that belongs
// to no tenant and whose CA does not allow auto-registration.
func (h *attempt) refuseUnknownDevice() *Refusal {
	r := refuse(refusals.UnknownCA, "The certificate's issuer is %.100q.", h.sent[0].Issuer)
	candidates := h.trusted.candidates(h.sent)
	for _, t := range candidates[:min(len(candidates), maxCandidates)] {
		var chain []*x509.Certificate
		_, chain, r = t.verify(h.sent, h.now)
		if r == nil {
			if t.find(identityOf(chain[len(chain)-1]), func(a *authority) bool { return a.AutoRegistration && !a.proven() }) != nil {
				return refuse(refusals.UnprovenCA, "The certificate's issuer is %.100q.", h.sent[0].Issuer)
			}
			return refuse(refusals.OtherName, "No device named %.100q exists, and the certificate's CA does not register devices automatically.", h.name)
		} else if r.Cause != refusals.UnknownCA {
			break
		}
	}
	return r
}

// showToHolder lets one tenant see the rejection of an unknown device: the tenant that has proven possession
// of the private key of the device's CA. It does nothing unless exactly one tenant has done so. Merely
// uploading the CA's certificate is not enough, because any tenant could then read the names of a
// manufacturer's devices.
func (h *attempt) showToHolder(r *Refusal) *Refusal {
	if h.account != nil {
		return r
	}
	validAt := h.now
	if leaf := h.sent[0]; r.Cause == refusals.Expired {
		validAt = leaf.NotAfter
	} else if r.Cause == refusals.NotYetValid {
		validAt = leaf.NotBefore
	}
	holders := h.trusted.holders(h.sent, validAt, nil)
	if len(holders) > 0 && !slices.ContainsFunc(holders, func(o holder) bool { return o.tenant != holders[0].tenant }) {
		r.Tenant = access.Stored(holders[0].tenant.name)
	}
	return r
}
