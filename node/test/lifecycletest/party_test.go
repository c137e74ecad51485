package lifecycletest

import (
	"fmt"
	"regexp"
	"slices"
	"sync"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/app/apptest"
)

// The tenants' names have the same length, so that one can replace the other in a record.
const homeTenant, otherTenant = "hometenant", "nexttenant"

// party is an owner of devices. The life cycles act on the devices of the subject.
type party struct {
	Name, Tenant string
	Devices      []device
	Objects      []device // other managed objects, which have no endpoint name

	mu sync.Mutex // guards Devices and Objects while the fixtures run
}

// parties is what the test knows about the populated data.
type parties struct{ Subject, Neighbour, Stranger *party }

func newParties() parties {
	return parties{
		&party{Name: "subject", Tenant: homeTenant},
		&party{Name: "neighbour", Tenant: homeTenant},
		&party{Name: "stranger", Tenant: otherTenant},
	}
}

func (p parties) all() []*party { return []*party{p.Subject, p.Neighbour, p.Stranger} }

// device is one of a party's devices.
type device struct {
	Role, Endpoint string
	ID             ids.Object
	IsEndDevice    bool // it shares the life cycles of its gateway
}

func (d device) object() string { return platform.ObjectsPath + "/" + d.ID.String() }

func (d device) resource(name string) string { return platform.DeviceAddress(d.ID.String(), name) }

func (p *party) device(role string) device {
	all := slices.Concat(p.Devices, p.Objects)
	return all[slices.IndexFunc(all, func(d device) bool { return d.Role == role })]
}

// direct returns the party's devices without the end devices of gateways.
func (p *party) direct() (all []device) {
	for _, d := range p.Devices {
		if !d.IsEndDevice {
			all = append(all, d)
		}
	}
	return all
}

// markerPattern finds the markers in a record or a response. Its groups are the kind and the party.
var markerPattern = regexp.MustCompile(`(secret|user|private|data|label)-(subject|neighbour|stranger)-[a-z]+`)

func (p *party) marker(kind, what string) string { return kind + "-" + p.Name + "-" + what }

// secret marks a password or a token, which no other tenant may ever read.
func (p *party) secret(what string) string { return p.marker("secret", what) }

// user marks the name of a user, which no other tenant may ever read.
func (p *party) user(what string) string { return p.marker("user", what) }

// private marks a text of the tenant, such as the name of a group. It does not follow a device to another tenant.
func (p *party) private(what string) string { return p.marker("private", what) }

// data marks what a device has reported or done. It follows the device to another tenant, and an erasure removes it.
func (p *party) data(what string) string { return p.marker("data", what) }

// label marks a text that describes a device, such as its name. It follows the device, and survives an erasure.
func (p *party) label(what string) string { return p.marker("label", what) }

// secretURL returns a URL with a token. Nothing requests it.
func (p *party) secretURL(what string) string {
	return fmt.Sprintf("https://files.invalid/file.bin?token=%s", p.secret(what))
}

// login returns the API as the party's administrator sees it.
func (p *party) login(api *apptest.API) *apptest.API {
	return api.As(p.Tenant+"/"+p.user("admin"), p.secret("password"))
}

// founder returns the party that has run the fixtures of this party's tenant, without its devices.
func (p *party) founder() *party {
	if p.Tenant == homeTenant {
		return newParties().Subject
	}
	return newParties().Stranger
}

// key returns the device's ID as the keys of records have it.
func (d device) key() string { return string(wire.ObjectKey(d.ID)) }

func (d device) shard() ids.Shard { return ids.Shards(shards).OfObject(d.ID) }
