package endpoint

import (
	"crypto/subtle"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"time"

	"dormouse/actors/keyring"
	"dormouse/actors/nodeenv"
	"dormouse/codec/wire"
	"dormouse/internal/domain/provision"
)

// ErrCredentials says that an endpoint has credentials already, or that those
// which a handshake was made with are not its any more.
var ErrCredentials = errors.New("credentials")

// Credentials are the pre-shared key that a client proves itself with
// (wire.ClassCredentials). An endpoint that has them is not served without.
type Credentials struct {
	Endpoint string // name
	Identity string // of the pre-shared key: not text of necessity
	Tenant   string // whose the endpoint is as long as it has no registration record; "" is management
	Key      []byte // sealed where it is stored
	Serial   uint64 // grows with each change: a handshake that began under another one is void
	Changed  time.Time

	// Mode is X509, RPK or EST for a device with a key pair, and else "". Key is empty then.
	// Identity is the provision.KeyIdentity of the one key that is accepted, or "" for any.
	Mode provision.SecurityMode

	// Former are those that these replace and hold beside them until these are first
	// used; nil: none.
	Former *FormerCredentials

	ring keyring.Ring // Former repeats its oldest valid key. Releases before 0.6.0 stored only Former; see Ring.
}

// FormerCredentials are an identity and a key that an endpoint has on notice.
type FormerCredentials struct {
	Identity string
	Key      []byte // sealed, in the same place
	Serial   uint64
}

// Has reports that a client may prove itself with the PSK identity.
func (c *Credentials) Has(identity string) bool {
	return c.Mode == "" && slices.Contains(c.Identities(), identity)
}

// Identities are those that the endpoint claims: what Has reports, or its raw public keys.
func (c *Credentials) Identities() []string {
	if !c.Exist() {
		return nil
	}
	if c.Mode == provision.X509 || c.Mode == provision.EST {
		return nil // a certificate names its device
	}
	list := []string{c.Identity}
	for _, k := range c.Ring().Server.Older {
		if !slices.Contains(list, k.Identity) {
			list = append(list, k.Identity)
		}
	}
	return list
}

// Versions of the record. The second is written where there is something that the
// first cannot say, and the third for a key pair.
const (
	credentialsVersion1 = 1
	credentialsVersion2 = 2
	credentialsVersion3 = 3
	credentialsVersion4 = 4 // a pre-shared key that has changed; from format level 7 on
	credentialsVersion5 = 5 // a key pair of a device that has ended pre-shared keys; from format level 7 on
)

// Append appends the stored form (docs/formats/credentials.md). Key is sealed.
func (c *Credentials) Append(dst []byte) []byte {
	version := byte(credentialsVersion1)
	if c.Mode != "" && !c.ring.IsZero() {
		version = credentialsVersion5
	} else if c.Mode != "" {
		version = credentialsVersion3
	} else if !c.ring.IsZero() {
		version = credentialsVersion4
	} else if c.Tenant != "" || c.Former != nil {
		version = credentialsVersion2
	}
	dst = wire.AppendText(wire.AppendText(append(dst, version), c.Endpoint), c.Identity)
	if version == credentialsVersion4 {
		dst = c.ring.Append(wire.AppendText(dst, c.Tenant))
	} else if version >= credentialsVersion2 {
		dst = wire.AppendText(wire.AppendText(dst, c.Tenant), string(c.Former.append(nil)))
	}
	if c.Mode != "" {
		dst = wire.AppendText(dst, string(c.Mode))
	}
	if version == credentialsVersion5 {
		dst = c.ring.Append(dst)
	}
	dst = wire.AppendTime(binary.AppendUvarint(dst, c.Serial), c.Changed)
	return append(dst, c.Key...)
}

// append appends what stands in the record for f: nothing for nil.
func (f *FormerCredentials) append(dst []byte) []byte {
	if f == nil {
		return dst
	}
	return append(wire.AppendText(binary.AppendUvarint(dst, f.Serial), f.Identity), f.Key...)
}

func parseFormer(b []byte) (*FormerCredentials, error) {
	if len(b) == 0 {
		return nil, nil
	}
	f := wire.NewFields(b)
	former := &FormerCredentials{Serial: f.Uvarint(), Identity: f.Text()}
	former.Key = f.Rest()
	return former, f.Err()
}

// ParseCredentials reads what Append wrote. Key, sealed, aliases b.
func ParseCredentials(b []byte) (c Credentials, err error) {
	f := wire.NewFields(b)
	version := f.Byte()
	c.Endpoint, c.Identity = f.Text(), f.Text()
	var former []byte
	if version == credentialsVersion4 {
		c.Tenant = f.Text()
		c.ring = keyring.Parse(&f)
	} else if version >= credentialsVersion2 {
		c.Tenant, former = f.Text(), f.Bytes()
	}
	if version == credentialsVersion3 || version == credentialsVersion5 {
		c.Mode = provision.SecurityMode(f.Text())
		if !c.Mode.UsesKeyPair() {
			return Credentials{}, ErrRecord
		}
	}
	if version == credentialsVersion5 {
		c.ring = keyring.Parse(&f)
	}
	c.Serial, c.Changed = f.Uvarint(), f.Time()
	c.Key = f.Rest()
	c.Former, err = parseFormer(former)
	if err != nil || f.Err() != nil || version < credentialsVersion1 || version > credentialsVersion5 {
		return Credentials{}, ErrRecord
	}
	if version == credentialsVersion4 {
		c.setRing(c.ring)
	}
	return c, nil
}

// Open is the key, by whoever may open it.
func (c *Credentials) Open(s nodeenv.Sealer, key []byte) ([]byte, error) {
	return c.open(s, key, c.Key)
}

func (c *Credentials) open(s nodeenv.Sealer, place, sealed []byte) ([]byte, error) {
	plain, err := s.Open(nil, sealed, nodeenv.SealPlace(wire.ClassCredentials, place))
	if err != nil {
		return nil, fmt.Errorf("cannot decrypt the stored key of %q: %w", c.Endpoint, err)
	}
	return plain, nil
}

// HasKey reports that key, in the clear, is that of c, whose record is at place
// (wire.EndpointKey). One that does not open is no key at all.
func (c *Credentials) HasKey(s nodeenv.Sealer, place, key []byte) bool {
	plain, err := c.Open(s, place)
	return err == nil && subtle.ConstantTimeCompare(plain, key) == 1
}

// SetCredentials gives the endpoint credentials. That the identity is nobody
// else's is the caller's to see to. A registration over plain CoAP ends, and so
// does a session that was made with others.
type SetCredentials struct {
	Endpoint string // name
	Tenant   string // whose it is from now on, where nobody knew it; of another one's it is ErrTenant
	Identity string
	Key      []byte
	// Replace allows other credentials in place of those that there are; without
	// it that is ErrCredentials. It also ends all older keys.
	Replace bool
	// Beside lets those that there are hold beside the new ones, until these are first
	// used. The session and the registration go on.
	Beside bool
	// Consent allows the changes that are otherwise ErrSupersededKey or ErrKeptBootstrapKey.
	Consent keyring.Consent
	// Until is when the reservation of the identity may end: later the answer is
	// ErrBusy. Zero: never.
	Until time.Time
	// Reply gets the identities that the endpoint had.
	Reply func(before []string, err error)
}

// DropCredentials takes them away, and ends session and registration. ErrNotFound
// says that there are none.
type DropCredentials struct {
	// Reply gets the identities that the endpoint had.
	Reply func(before []string, err error)
}

func (ev *SetCredentials) handle(e *Endpoint, now time.Time, fx *Effects) {
	e.setCredentials(now, ev, fx)
}
func (ev *SetCredentials) refuse(err error) { ev.Reply(nil, err) }
func (ev *DropCredentials) handle(e *Endpoint, now time.Time, fx *Effects) {
	e.dropCredentials(now, ev, fx)
}
func (ev *DropCredentials) refuse(err error) { ev.Reply(nil, err) }
