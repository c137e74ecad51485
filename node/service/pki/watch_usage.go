package pki

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
)

// askTimeout is how long a count of sessions waits for the responses of the shards' leaders.
const askTimeout = 3 * time.Second

// Usage reports how many of a tenant's devices use each trusted certificate, and which device
// certificates expire soon.
type Usage struct {
	Certificates  []CertificateUsage `json:"certificates"`
	Ending        int64              `json:"endingCount"`
	EndingDevices []EndingDevice     `json:"endingDevices"`
	MissingShards int                `json:"missingShards"`
}

// CertificateUsage gives the number of devices whose newest session was authenticated by one trusted
// certificate.
type CertificateUsage struct {
	Fingerprint string `json:"fingerprint"`
	Devices     int64  `json:"devices"`
}

// EndingDevice describes a device whose certificate expires soon or has expired.
type EndingDevice struct {
	ID          string    `json:"id"`
	Endpoint    string    `json:"endpoint"`
	NotAfter    time.Time `json:"notAfter"`
	Fingerprint string    `json:"caFingerprint"`
}

// Devices returns the number of devices that use the trusted certificate with the given fingerprint, or
// 0 if the fingerprint is unknown.
func (u *Usage) Devices(fingerprint string) int64 {
	for _, c := range u.Certificates {
		if c.Fingerprint == fingerprint {
			return c.Devices
		}
	}
	return 0
}

func isUsable(c *Certificate) bool {
	return c.Status == Enabled && c.DisabledAbove == "" && !c.Revoked
}

// effectiveCertificates picks one certificate to represent each trusted CA, and returns them keyed by caKey. A CA has
// several certificates if it was renewed with the same key. Among the usable certificates, effectiveCertificates prefers a
// currently valid one, then an expired one, and last one that is not valid yet. It breaks ties by the latest
// expiry.
func effectiveCertificates(all []Certificate, now time.Time) map[string]Certificate {
	rank := func(c *Certificate) int {
		switch {
		case now.Before(c.NotBefore.Time):
			return 0
		case now.After(c.NotAfter.Time), c.HasEndedAbove(now):
			return 1
		}
		return 2
	}
	found := map[string]Certificate{}
	for _, c := range all {
		other, known := found[caKey(c.CA)]
		if isUsable(&c) && (!known || cmp.Or(rank(&c)-rank(&other), c.NotAfter.Compare(other.NotAfter.Time)) > 0) {
			found[caKey(c.CA)] = c
		}
	}
	return found
}

// count adds up a tenant's counts of certificate-based DTLS sessions over all shards. The result missing is
// the number of shards whose leader did not respond.
func (s *Watch) count(ctx context.Context, tenant string, authorities map[string]Certificate, forAlarms bool) (sum shardCount, missing int) {
	if len(authorities) == 0 {
		return sum, 0
	}
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	counts, _ := owner.AskLeaders(s.o.Door, func(shard ids.Shard) (*shardCount, error) {
		c, err := countCertificates.Call(ctx, s, countArgs{shard, tenant, forAlarms})
		if err != nil {
			s.o.Logger.Debug("cannot get the certificate counts from a shard's leader", "shard", shard, "error", err)
			return nil, nil
		}
		return &c, nil
	})
	sum.Devices = map[string]int64{}
	for _, c := range counts {
		if c == nil {
			missing++
			continue
		}
		for ca, n := range c.Devices {
			sum.Devices[ca] += n
		}
		sum.Ending += c.Ending
		sum.First = keepEarliestExpiring(append(sum.First, c.First...))
	}
	return sum, missing
}

// Usage counts a tenant's devices for each trusted CA, and lists the devices whose certificates expire
// first.
func (s *Watch) Usage(ctx context.Context, tenant string) (Usage, error) {
	all, err := s.o.Trust.List(tenant)
	if err != nil {
		return Usage{}, err
	}
	authorities := effectiveCertificates(all, time.Now())
	sum, missing := s.count(ctx, tenant, authorities, false)
	u := Usage{Certificates: make([]CertificateUsage, len(all)), Ending: sum.Ending, EndingDevices: []EndingDevice{}, MissingShards: missing}
	for i, c := range all {
		u.Certificates[i].Fingerprint = c.Fingerprint
		if authorities[caKey(c.CA)].Fingerprint == c.Fingerprint {
			u.Certificates[i].Devices = sum.Devices[caKey(c.CA)]
		}
	}
	for _, session := range sum.First {
		value, found, err := s.readRecord(wire.ClassCredentials, session.Device)
		if err != nil {
			return Usage{}, err
		}
		// The device may have left the tenant since the count.
		if c, err := endpoint.ParseCredentials(value); found && err == nil && access.Named(c.Tenant) == tenant {
			u.EndingDevices = append(u.EndingDevices, EndingDevice{session.Device.String(), c.Endpoint, session.NotAfter, authorities[session.CA].Fingerprint})
		}
	}
	return u, nil
}

func (s *Watch) readRecord(class wire.Class, device ids.Object) (value []byte, found bool, err error) {
	id := device.Endpoint()
	if value, found, err = s.o.State.Get(s.o.Door.Env.Shards.Of(id), class, wire.EndpointKey(id), nil); err != nil {
		err = fmt.Errorf("cannot read the device %s: %w", device, err)
	}
	return value, found, err
}

// These are the values of api.SessionCertificate.Kind.
const (
	NoKeyPair     = "none"
	ByRawKey      = "rawPublicKey"
	ByCertificate = "certificate"
)

// Session describes the credential of a device's current DTLS session. The caller must already have
// checked that the device belongs to the tenant.
func (s *Watch) Session(tenant string, device ids.Object) (api.SessionCertificate, error) {
	value, found, err := s.readRecord(wire.ClassContact, device)
	var p Proof
	if found && err == nil {
		env := s.o.Door.Env
		id := device.Endpoint()
		p, found, err = ReadProof(s.o.State, env.Shards.Of(id), env.Seal, wire.EndpointKey(id), value)
	}
	if err != nil || !found {
		return api.SessionCertificate{Kind: NoKeyPair}, err
	} else if p.Kind == RawKey {
		return api.SessionCertificate{Kind: ByRawKey}, nil
	}
	all, err := s.o.Trust.List(tenant)
	now := time.Now()
	p.NotAfter = s.o.Trust.EndOf(&p, now)
	session := api.SessionCertificate{Kind: ByCertificate, NotAfter: p.NotAfter, EndsSoon: s.endsSoon(&p, now)}
	if of, inUse := s.o.Trust.TenantOf(&p); inUse && of == tenant {
		ca := effectiveCertificates(all, now)[caKey(p.CA)]
		session.CA = ca.Name
		session.Fingerprint = ca.Fingerprint
	}
	return session, err
}
