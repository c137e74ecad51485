package bootstrap

import (
	"errors"
	"slices"
	"strconv"

	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
)

// found is what a Bootstrap-Discover tells, as far as the plan needs it.
type found struct {
	answered bool
	version  lwm2m.Version // zero: not said
	accounts []uint16      // instances of /0 that are accounts at a bootstrap server
	security []uint16      // the others
	server   bool          // there is something of /1
	access   bool          // there is something of /2
	shared   []lwm2m.Path  // instances of objects that servers share: all but 0, 1, 2, 21, 23
}

// Bounds of found. A device has one account and two or three servers.
const (
	maxSecurity = 64
	maxShared   = 64 // more are left without access control of ours
)

var errTooMany = errors.New("the device has too many instances of the Security object (/0)")

// Objects of the enabler.
const (
	objectSecurity = 0
	objectServer   = 1
	objectAccess   = 2
	objectDevice   = 3
)

// parseDiscover reads the answer to a Bootstrap-Discover (OMA Core 6.1.7.4). The account
// at a bootstrap server is the instance of /0 that has no ssid; or the one whose ssid
// the account was given, as the registry allows it there.
func parseDiscover(payload []byte, a *Account) (found, error) {
	list, err := link.ParseDiscover(payload, "")
	if err != nil {
		return found{}, err
	}
	f := found{answered: true}
	namesAccount := slices.ContainsFunc(list, isUnnumberedSecurity)
	for _, d := range list {
		switch p := d.Path; {
		case p.IsRoot():
			f.readVersion(d.Attributes)
		case namesAccount && isEmptySecurity(d): // its instance ID can be reused, and it need not be deleted
		case p.Object() == objectSecurity && p.Len() >= 2:
			f.addSecurity(p.Instance(), d.Attributes, a)
		case p.Object() == objectServer:
			f.server = f.server || p.Len() >= 2
		case p.Object() == objectAccess:
			f.access = f.access || p.Len() >= 2
		case p.Len() >= 2 && shared(p.Object()) && len(f.shared) < maxShared:
			if at := p.Prefix(2); !slices.Contains(f.shared, at) {
				f.shared = append(f.shared, at)
			}
		}
		if len(f.accounts)+len(f.security) > maxSecurity {
			return found{}, errTooMany
		}
	}
	if f.version.Less(lwm2m.V1_1) && slices.ContainsFunc(list, isObjectOf11) {
		f.version = lwm2m.V1_1
	}
	return f, nil
}

// isUnnumberedSecurity reports whether d is an instance of /0 without an ssid, which is how the standard lists the account.
func isUnnumberedSecurity(d link.Discovered) bool {
	_, hasID := param(d.Attributes, "ssid")
	return d.Path.IsInstance() && d.Path.Object() == objectSecurity && !hasID
}

// isEmptySecurity reports whether d looks like an instance of /0 that Zephyr has created for the bootstrap server to fill.
// If the device lists no other account, such an instance may be the account itself.
func isEmptySecurity(d link.Discovered) bool {
	id, _ := param(d.Attributes, "ssid")
	uri, _ := param(d.Attributes, "uri")
	return d.Path.IsInstance() && d.Path.Object() == objectSecurity && id == "0" && uri == ""
}

// isObjectOf11 reports a version of /0 or /1 that LwM2M 1.0 does not have. Leshan's client for
// 1.1 lists these, and says lwm2m=1.0.
func isObjectOf11(d link.Discovered) bool {
	text, _ := param(d.Attributes, "ver")
	v, err := lwm2m.ParseVersion(text)
	return err == nil && d.Path.Len() == 1 && d.Path.Object() <= objectServer && !v.Less(lwm2m.V1_1)
}

// shared reports an object whose instances belong to all servers of a device: neither
// the enabler's own nor one that holds credentials (21 OSCORE, 23 COSE).
func shared(object uint16) bool {
	return object > objectAccess && object != 21 && object != 23
}

func (f *found) readVersion(params []link.Param) {
	if text, ok := param(params, "lwm2m"); ok {
		if v, err := lwm2m.ParseVersion(text); err == nil {
			f.version = v
		}
	}
}

// addSecurity takes an instance of /0 once, however often it is listed. Of several
// accounts the one with our URI comes first.
func (f *found) addSecurity(instance uint16, params []link.Param, a *Account) {
	if slices.Contains(f.accounts, instance) || slices.Contains(f.security, instance) {
		return
	}
	uri, named := param(params, "uri")
	ours := named && a.URI != "" && uri == a.URI
	switch {
	case !ours && foreign(params, a):
		f.security = append(f.security, instance)
	case ours:
		f.accounts = slices.Insert(f.accounts, 0, instance)
	default:
		f.accounts = append(f.accounts, instance)
	}
}

// foreign reports an ssid that makes the instance one of an LwM2M server. 0 and 65535
// are none of such.
func foreign(params []link.Param, a *Account) bool {
	text, ok := param(params, "ssid")
	id, err := strconv.ParseUint(text, 10, 16)
	if !ok || err != nil || id == 0 || id == 65535 {
		return false
	}
	return a.ShortID == 0 || uint16(id) != a.ShortID
}

func param(params []link.Param, name string) (string, bool) {
	for _, p := range params {
		if p.Name == name && !p.Flag {
			return p.Value, true
		}
	}
	return "", false
}
