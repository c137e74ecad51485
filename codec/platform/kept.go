package platform

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
)

// What a server acknowledges it keeps. These tell which members of a body would be lost.

// Only refuses members that are none of the named ones, unless they say nothing.
func (f Fragments) Only(names ...string) error {
	for _, g := range f {
		if !slices.Contains(names, g.Name) && !g.same(nil) {
			return fmt.Errorf("%w: %.60q is not known here; known are %s", ErrShape, g.Name, strings.Join(names, ", "))
		}
	}
	return nil
}

// Other names the first member that says something else than shown does, "" for none: a
// client may write back what it read.
func (f Fragments) Other(shown Fragments) (name string) {
	for _, g := range f {
		if !g.same(shown.Get(g.Name)) {
			return g.Name
		}
	}
	return ""
}

// same reports that the member is worth what is shown. Where nothing is shown, that is a
// value without content.
func (f Fragment) same(shown json.RawMessage) bool {
	if shown == nil {
		switch string(f.Raw) {
		case "null", "false", `""`, "{}", "[]":
			return true
		}
		return false
	}
	if bytes.Equal(f.Raw, shown) {
		return true
	}
	a, b := decoded(f.Raw), decoded(shown)
	return a != nil && reflect.DeepEqual(a, b)
}

// decoded is the value of valid JSON, numbers to the letter, without its links: they name
// the host that the client asked.
func decoded(raw json.RawMessage) (v any) {
	dec := json.NewDecoder(bytes.NewReader(raw))
	dec.UseNumber()
	if dec.Decode(&v) != nil {
		return nil
	}
	unlink(v)
	return v
}

func unlink(v any) {
	switch v := v.(type) {
	case map[string]any:
		delete(v, "self")
		for _, member := range v {
			unlink(member)
		}
	case []any:
		for _, item := range v {
			unlink(item)
		}
	}
}

// serversDevice, serversBinary are the fragments that the server makes of a device, and of a
// file.
var (
	serversDevice = []string{"lwm2mEndpoint", "c8y_IsDevice", "c8y_SupportedOperations", "c8y_Availability", "c8y_Connection", "c8y_LwM2MRegistration"}
	serversBinary = []string{IsBinary, contentTypeName, lengthName}
)

// HasServers reports a fragment that the server may have made itself.
func (f Fragments) HasServers() bool {
	return slices.ContainsFunc(f, func(g Fragment) bool {
		return slices.Contains(serversDevice, g.Name) || slices.Contains(serversBinary, g.Name)
	})
}

// KeptBy refuses a change of what the server says of the object itself: it would be answered
// as done, and show nowhere. Of an object that there is not yet, m is the zero one.
func (f Fragments) KeptBy(m *ManagedObject) error {
	servers := []string{IsBinary}
	switch {
	case m.Has("lwm2mEndpoint") && m.Has("c8y_LwM2MRegistration"):
		servers = append(slices.Clone(serversDevice), IsBinary)
	case m.Has(IsBinary):
		servers = serversBinary
	}
	for _, name := range servers {
		raw, shown := f.Get(name), m.Fragments.Get(name)
		if raw == nil || isNull(raw) && shown == nil {
			continue
		}
		if shown == nil || !(Fragment{name, raw}).same(shown) {
			return fmt.Errorf("%w: %s is set by the server", ErrShape, name)
		}
	}
	return nil
}

// Members of a user and a tenant that a change has fields for, and stamps of the server that
// a client writes back.
var (
	takenOfUser = []string{"userName", "password", "firstName", "lastName", "email", "phone", "enabled", "customProperties", "accessRoles",
		"id", "self", "lastPasswordChange", "passwordStrength"}
	takenOfTenant = []string{"id", "domain", "company", "status", "adminName", "adminPass", "adminPassword", "adminEmail", "contactName", "contactPhone", "customProperties",
		"self", "creationTime"}
)

// CheckUserBody refuses members of a body that would be lost: those that say something else
// than is shown of the user. u is what a new one would be, or the one that there is.
func CheckUserBody(body []byte, u *User) error {
	f, err := ParseFragments(body)
	if err != nil {
		return err
	}
	r := reader{fragments: f}
	if name := r.text("userName"); r.err == nil && name != "" && !strings.EqualFold(name, u.Name) {
		return fmt.Errorf("%w: userName cannot be changed", ErrShape)
	}
	shown, err := ParseFragments(AppendUser(nil, u, ""))
	if err == nil {
		var more Fragments
		more, err = ParseFragments(AppendCurrentUser(nil, u, ""))
		shown = more.Merge(shown)
	}
	return cmp.Or(r.err, err, f.without(takenOfUser, shown))
}

// CheckTenantBody does so of a tenant.
func CheckTenantBody(body []byte, t *Tenant) error {
	f, err := ParseFragments(body)
	if err != nil {
		return err
	}
	shown, err := ParseFragments(AppendTenant(nil, t, ""))
	return cmp.Or(err, f.without(takenOfTenant, shown))
}

// without names the first member that is neither taken nor as it is shown.
func (f Fragments) without(taken []string, shown Fragments) error {
	if name := f.Without(taken...).Other(shown); name != "" {
		return fmt.Errorf("%w: %.60q is not kept here, and cannot be set", ErrShape, name)
	}
	return nil
}
