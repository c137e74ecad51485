package credentials

import (
	"crypto/rand"

	"dormouse/actors/endpoint"
	"dormouse/actors/nodeenv"
	"dormouse/codec/wire"
	"dormouse/internal/domain/provision"
)

// decoy is records that are nobody's: an unknown identity is led to them, so that
// it costs what a known one costs.
type decoy struct {
	credentials, provision []byte
	place                  []byte
	sealed                 []byte // its key, which tells the seal key
}

// decoyKey is the length of the decoy's keys, in bytes: a usual one.
const decoyKey = 16

// decoy returns one under the seal key in force, because a reload may remove an older key.
func (s *Store) decoy() *decoy {
	d := s.lastDecoy.Load()
	if d == nil || !s.env.Seal.Current(d.sealed) {
		d = new(newDecoy(s.env.Seal))
		s.lastDecoy.Store(d)
	}
	return d
}

func newDecoy(seal nodeenv.Sealer) decoy {
	d := decoy{place: wire.EndpointKey(0)}
	var key [decoyKey]byte
	rand.Read(key[:]) // never fails (crypto/rand)
	c := endpoint.Credentials{Endpoint: "decoy", Identity: "decoy", Key: seal.Seal(nil, key[:], nodeenv.SealPlace(wire.ClassCredentials, d.place))}
	d.credentials, d.sealed = c.Append(nil), c.Key
	device := provision.Device{
		Endpoint: "decoy", Mode: provision.PSK, PSKID: "decoy", PSKKey: provision.NewKey(key[:]),
		BootstrapMode: provision.PSK, BootstrapPSKID: "decoy", BootstrapPSKKey: provision.NewKey(key[:]),
		ServerURI: "coaps://decoy.example.com:5784",
	}
	p := endpoint.Provision{Serial: 1, Device: device.WithoutKeys()}
	p.SealKeys(seal, d.place, &device)
	d.provision = p.Append(nil)
	return d
}
