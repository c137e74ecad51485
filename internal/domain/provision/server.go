package provision

import (
	"bytes"
	"cmp"
	"slices"
	"time"
)

// MaxServers bounds the LwM2M servers of one device.
const MaxServers = 8

// Server is one LwM2M server that bootstrap writes to a device. What is absent
// is as the device's field of the same name says.
type Server struct {
	URI                 string
	ShortServerID       Optional[uint16]
	Lifetime            Optional[time.Duration]
	MinPeriod           Optional[time.Duration]
	MaxPeriod           Optional[time.Duration]
	DisableTimeout      Optional[time.Duration]
	Binding             Binding
	NotificationStoring Optional[bool]
	Security            Security // without a mode: the device's

	later []byte // as that of Device
}

// Security is how a device connects to one server.
type Security struct {
	Mode   SecurityMode
	PSKID  string
	PSKKey Key
}

func (s Server) inheritsSecurity() bool { return s.Security.Mode == "" }

// HasKeysForOtherServers reports whether a bootstrap gives the device a pre-shared key for a server that this cluster cannot
// tell of a new key. Such a server either has a key of its own, or is one of several that use the device's own key.
func (d *Device) HasKeysForOtherServers() bool {
	withOwnKey := 0
	for _, s := range d.Servers {
		if s.Security.Mode == PSK {
			return true
		}
		if s.inheritsSecurity() && d.Identity() != "" {
			withOwnKey++
		}
	}
	return withOwnKey > 1
}

// InheritCopiedKey makes the server that repeats the device's own identity and key inherit them instead, so that it follows
// a change of the key. It does so only if no other server has that key, because the server is then known to be the one
// at which the device uses its own key.
func (d *Device) InheritCopiedKey() {
	hasKey := func(s Server) bool {
		return s.inheritsSecurity() || s.Security.PSKID == d.Identity() && bytes.Equal(s.Security.PSKKey.Bytes(), d.PSKKey.Bytes())
	}
	i := slices.IndexFunc(d.Servers, hasKey)
	if i < 0 || slices.ContainsFunc(d.Servers[i+1:], hasKey) {
		return
	}
	d.Servers = slices.Clone(d.Servers)
	d.Servers[i].Security = Security{}
}

// DefaultShortServerID is that of the LwM2M server where none is given.
const DefaultShortServerID = 1

// LwM2MServers are the servers that bootstrap writes, with all that the device
// says of them filled in: none where the device has no bootstrap. The key of a
// mode PSKGenerated is PSKKey of the device, once somebody has put it there.
func (d *Device) LwM2MServers() []Server {
	given := d.Servers
	if len(given) == 0 {
		if d.ServerURI == "" {
			return nil
		}
		given = []Server{{URI: d.ServerURI}}
	}
	servers := make([]Server, len(given))
	for i, s := range given {
		servers[i] = d.filled(s)
	}
	return servers
}

func (d *Device) filled(s Server) Server {
	s.ShortServerID = either(s.ShortServerID, either(d.ShortServerID, Some[uint16](DefaultShortServerID)))
	s.Lifetime = either(s.Lifetime, d.Lifetime)
	s.MinPeriod = either(s.MinPeriod, d.MinPeriod)
	s.MaxPeriod = either(s.MaxPeriod, d.MaxPeriod)
	s.DisableTimeout = either(s.DisableTimeout, d.DisableTimeout)
	s.NotificationStoring = either(s.NotificationStoring, d.NotificationStoring)
	s.Binding = cmp.Or(s.Binding, d.Binding)
	if s.Binding == "" && isOverTCP(s.URI) {
		s.Binding = BindingT
	}
	if s.Security.Mode == "" {
		s.Security = Security{d.Mode, d.Identity(), d.PSKKey}
	}
	return s
}

func either[T any](o, other Optional[T]) Optional[T] {
	if o.Given {
		return o
	}
	return other
}
