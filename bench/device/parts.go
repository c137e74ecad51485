package device

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"dormouse/bench/device/fota"
	"dormouse/bench/device/objects"
	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
	"dormouse/codec/query"
	"dormouse/internal/util/timing"
)

// Software says which images a device has beside its firmware. An image begins with lines such as
// "version=2.0", "name=agent" for a package, and "needs=modem" for a component that is linked to another.
type Software struct {
	// Components are the names of the instances of object 33629. Each runs 1.0.0.
	Components []string
	// Packages makes object 9 take real packages. Without it, any Write delivers one that changes nothing.
	Packages bool
	// Failing are the components that the failure of Options.Firmware strikes; nil: all, and the packages.
	Failing []string
}

const packageObject = 9

// Resources, states and results of the objects 9 and 33629.
const (
	packageName, packageVersion, packageImage, packageURI, packageInstall = 0, 1, 2, 3, 4
	packageUninstall, packageState, packageResult, packageActivate        = 6, 7, 9, 10
	packageActive                                                         = 12

	componentImage, componentURI, componentUpdate, componentState, componentResult = 0, 1, 2, 3, 5
	componentProtocols, componentMethod, componentName, componentVersion           = 8, 9, 14, 15
	componentLinks, componentConflicts                                             = 16, 17

	downloaded, lacksDependency = 2, 13
)

// The states and results of object 9, by those of object 5.
var (
	packageStates  = [...]int64{0, 1, 3, 3}
	packageResults = [...]int64{0, 2, 50, 51, 52, 53, 54, 56, 58, 56, 57, 57}
)

// part is a component or a package. It takes its image as object 5 does.
type part struct {
	*fota.Object
	at                lwm2m.Path // its instance
	name              string
	installed, active bool // a package
}

func (p *part) isPackage() bool { return p.at.Object() == packageObject }

// Part is the component or the installed package of a name, nil for none.
func (c *Client) Part(name string) *fota.Object {
	if p := c.partNamed(name); p != nil {
		return p.Object
	}
	return nil
}

// SwapParts lets two components or packages change their instances, as a device may at a restart. "" is an empty one.
func (c *Client) SwapParts(a, b string) {
	at := func(name string) int { return slices.IndexFunc(c.parts, func(p *part) bool { return p.name == name }) }
	p, q := c.parts[at(a)], c.parts[at(b)]
	p.at, q.at = q.at, p.at
	c.showPart(p)
	c.showPart(q)
}

func (c *Client) partNamed(name string) *part {
	if i := slices.IndexFunc(c.parts, func(p *part) bool { return p.name == name && name != "" }); i >= 0 {
		return c.parts[i]
	}
	return nil
}

func (c *Client) addPart(at lwm2m.Path, name, version string) *part {
	o := &c.product.options
	options := *o.Firmware.For(c.seed, c.tree.Value(pathModel, time.Time{}).Text())
	if o.Software.Failing != nil && !slices.Contains(o.Software.Failing, name) {
		options.Fail = 0
		options.Fault = ""
	}
	p := &part{Object: fota.New(&options, version), at: at, name: name}
	c.parts = append(c.parts, p)
	return p
}

// installParts makes the components of a new device.
func (c *Client) installParts() {
	o := &c.product.options
	c.parts = nil
	for id, name := range o.Software.Components {
		at := lwm2m.NewPath(objects.Components, uint16(id))
		c.tree.Put(objects.Components, objects.Complete(c.tree.Object(objects.Components).Definition, &objects.Instance{ID: uint16(id)}))
		c.tree.Set(at.Child(componentURI), lwm2m.String(""))
		c.tree.Set(at.Child(componentMethod), lwm2m.Integer(o.Firmware.Method()))
		for i, scheme := range o.Firmware.Pull {
			c.tree.Set(at.Child(componentProtocols).Child(uint16(i)), lwm2m.Integer(int64(slices.Index(fota.Schemes, scheme))))
		}
		c.showPart(c.addPart(at, name, "1.0.0"))
	}
}

// partAt is the part that a path lies in, nil for none. An instance of object 9 becomes one when it is used.
func (c *Client) partAt(path lwm2m.Path) *part {
	if path.Len() < 3 || c.tree.Instance(path) == nil {
		return nil
	}
	at := path.Prefix(2)
	if i := slices.IndexFunc(c.parts, func(p *part) bool { return p.at == at }); i >= 0 {
		return c.parts[i]
	}
	if at.Object() != packageObject || !c.product.options.Software.Packages {
		return nil
	}
	value := func(resource uint16) lwm2m.Value { return c.tree.Value(at.Child(resource), time.Time{}) }
	p := c.addPart(at, value(packageName).Text(), value(packageVersion).Text())
	p.installed, p.active = p.name != "", value(packageActive).Bool()
	return p
}

func (p *part) takesImageAt(path lwm2m.Path) bool {
	return path == p.at.Child(componentImage) && !p.isPackage() || path == p.at.Child(packageImage) && p.isPackage()
}

// refuses reports a package that is not in state 0, as it must be for a new image.
func (p *part) refuses() bool { return p.isPackage() && (p.installed || p.State >= downloaded) }

func (p *part) writeBlock(now time.Time, b coap.Block, data []byte) coap.Code {
	if p.refuses() {
		return coap.MethodNotAllowed
	}
	return p.WriteBlock(now, b, data)
}

func (p *part) write(now time.Time, n lwm2m.Node) coap.Code {
	switch id := n.Path.Resource(); {
	case p.refuses():
		return coap.MethodNotAllowed
	case p.takesImageAt(n.Path):
		return p.WritePackage(now, n.Value.Bytes())
	case id == componentURI && !p.isPackage(), id == packageURI && p.isPackage():
		return p.WriteURI(n.Value.Text())
	}
	return coap.Changed
}

func (c *Client) executePart(now time.Time, p *part, resource uint16, arguments []query.Argument) coap.Code {
	switch {
	case !p.isPackage() && resource == componentUpdate:
		return c.updateComponents(now, p, arguments)
	case !p.isPackage():
		return p.Cancel()
	case resource == packageUninstall && !p.installed:
		defer func() { p.Result = 0 }() // object 9 has no result for it
		return p.Cancel()
	case resource == packageInstall:
		return p.Execute(now)
	case !p.installed:
		return coap.MethodNotAllowed
	case resource == packageUninstall:
		p.name = ""
		p.installed = false
		p.active = false
		p.Result = 0
	default:
		p.active = resource == packageActivate
	}
	return coap.Changed
}

// needed is the component that the downloaded image of p is linked to, nil for none.
func (c *Client) needed(p *part) *part {
	if p.State != downloaded {
		return nil
	}
	return c.partNamed(p.Header("needs"))
}

// updateComponents installs a component with those of the argument, or else with the one that it needs.
func (c *Client) updateComponents(now time.Time, p *part, arguments []query.Argument) coap.Code {
	needed := c.needed(p)
	if needed != nil && needed.State != downloaded {
		p.Result = lacksDependency
		return coap.Changed
	}
	code := p.Execute(now)
	for _, other := range c.parts {
		named := len(arguments) > 0 && strings.Contains(arguments[0].Value, "<"+other.at.String()+">")
		if code == coap.Changed && (named || len(arguments) == 0 && other == needed) {
			other.Execute(now)
		}
	}
	return code
}

// runParts does what is due, and shows the parts in the tree. Only a component restarts the device.
func (c *Client) runParts(now time.Time) {
	c.parts = slices.DeleteFunc(c.parts, func(p *part) bool { return !c.tree.Exists(p.at) })
	for _, p := range c.parts {
		if due := p.Tick(now); due && p.isPackage() {
			p.reboot(now)
		} else if due {
			c.reboot(now, false)
		}
	}
	for _, p := range c.parts {
		c.showPart(p)
	}
}

func (p *part) reboot(now time.Time) {
	if p.isPackage() && p.Installing() {
		p.name = cmp.Or(p.Header("name"), "unnamed")
		p.installed = true
	}
	p.Reboot(now)
}

// rebootParts returns how much longer this reboot takes than others.
func (c *Client) rebootParts(now time.Time) (longer time.Duration) {
	for _, p := range c.parts {
		if p.Installing() {
			longer = max(longer, c.product.options.Firmware.InstallTime)
		}
		p.reboot(now)
		longer = max(longer, p.MuteFor(now))
	}
	return longer
}

func (c *Client) partsDeadline() (next time.Time) {
	for _, p := range c.parts {
		next = timing.Earlier(next, p.Deadline())
	}
	return next
}

func (c *Client) showPart(p *part) {
	show := func(resource uint16, v lwm2m.Value) {
		if at := p.at.Child(resource); !c.tree.Value(at, time.Time{}).Equal(v) {
			c.tree.Set(at, v)
		}
	}
	if p.isPackage() {
		state := packageStates[p.State]
		version := ""
		if p.installed {
			state = 4
			version = p.Version
		}
		show(packageName, lwm2m.String(p.name))
		show(packageVersion, lwm2m.String(version))
		show(packageState, lwm2m.Integer(state))
		show(packageResult, lwm2m.Integer(packageResults[p.Result]))
		show(packageActive, lwm2m.Boolean(p.active))
		return
	}
	show(componentName, lwm2m.String(p.name))
	show(componentVersion, lwm2m.String(p.Version))
	show(componentState, lwm2m.Integer(int64(p.State)))
	show(componentResult, lwm2m.Integer(int64(p.Result)))
	needed := c.needed(p)
	c.showLink(p.at.Child(componentLinks), needed)
	if needed != nil && needed.State == downloaded {
		needed = nil
	}
	c.showLink(p.at.Child(componentConflicts), needed)
}

// showLink lets a resource have one link, or takes it away for nil.
func (c *Client) showLink(resource lwm2m.Path, to *part) {
	switch has := c.tree.Exists(resource); {
	case to != nil && !has:
		c.tree.Set(resource.Child(0), lwm2m.Link(lwm2m.Objlnk{Object: to.at.Object(), Instance: to.at.Instance()}))
	case to == nil && has:
		c.tree.Put(resource.Object(), c.tree.Instance(resource).Without(resource.Resource()))
	}
}
