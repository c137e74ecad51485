package platform

import (
	"bytes"
	"cmp"
	"encoding/json"
	"reflect"
	"slices"
	"strings"
)

// The server must store everything in a request that it acknowledges. The functions in this file detect
// fields of a request body that would be silently lost, so that the request can be rejected.

// PageFields are the generated fields beside the items of a page, which a client may send back with the items.
var PageFields = []string{"self", "next", "prev", "statistics"}

// Only returns an error wrapping ErrShape if f has a field that is not listed in names. Fields with an
// empty value (null, false, "", {} or []) are allowed.
func (f Fragments) Only(names ...string) error {
	for _, g := range f {
		if !slices.Contains(names, g.Name) && !g.same(nil) {
			return &UnknownField{g.Name, names}
		}
	}
	return nil
}

// Other returns the name of the first field that a request would change, or "" if it would change none. It
// compares the request's fields f with the argument shown, which is the object as the API currently returns
// it. A client that sends back what it has read therefore changes nothing.
func (f Fragments) Other(shown Fragments) (name string) {
	for _, g := range f {
		if !g.same(shown.Get(g.Name)) {
			return g.Name
		}
	}
	return ""
}

// same reports whether a fragment in a request equals the argument shown, which is the value that the API
// currently returns. Formatting and "self" links are ignored. If shown is nil, same reports whether the
// fragment is empty (null, false, "", {} or []).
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

// decoded decodes raw for comparison, and returns nil if it is invalid. Numbers keep their exact text.
// "self" links are removed, because they depend on the host name that the client used.
func decoded(raw json.RawMessage) (v any) {
	dec := json.NewDecoder(bytes.NewReader(raw))
	dec.UseNumber()
	if dec.Decode(&v) != nil {
		return nil
	}
	removeSelfLinks(v)
	return v
}

// removeSelfLinks recursively removes all "self" fields from the decoded JSON value v.
func removeSelfLinks(v any) {
	switch v := v.(type) {
	case map[string]any:
		delete(v, "self")
		for _, member := range v {
			removeSelfLinks(member)
		}
	case []any:
		for _, item := range v {
			removeSelfLinks(item)
		}
	}
}

// generatedDeviceFragments and generatedFileFragments list the fragments that the server generates for the managed objects
// of LwM2M devices and of files, respectively.
var (
	generatedDeviceFragments = []string{"lwm2mEndpoint", "c8y_IsDevice", "c8y_SupportedOperations", "c8y_Availability", "c8y_Connection", "c8y_LwM2MRegistration"}
	generatedFileFragments   = []string{IsBinary, contentTypeName, lengthName}
)

// AlarmCounts is the fragment in which the server shows the counts of any managed object's uncleared alarms.
const AlarmCounts = "c8y_ActiveAlarmsStatus"

// HasServers reports whether f contains a fragment that the server generates itself.
func (f Fragments) HasServers() bool {
	return slices.ContainsFunc(f, func(g Fragment) bool {
		return g.Name == AlarmCounts || slices.Contains(generatedDeviceFragments, g.Name) || slices.Contains(generatedFileFragments, g.Name)
	})
}

// KeptBy checks that a request's fragments f do not change a fragment that the server generates for the
// managed object m. Such a change would appear to succeed but have no effect, so KeptBy returns an error
// wrapping ErrShape. For an object that is being created, m is the zero ManagedObject.
func (f Fragments) KeptBy(m *ManagedObject) error {
	servers := []string{IsBinary}
	switch {
	case m.Has("lwm2mEndpoint") && m.Has("c8y_LwM2MRegistration"):
		servers = append(slices.Clone(generatedDeviceFragments), IsBinary)
	case m.Has(IsBinary):
		servers = generatedFileFragments
	}
	for _, name := range append([]string{AlarmCounts}, servers...) {
		raw := f.Get(name)
		shown := m.Fragments.Get(name)
		if raw == nil || isNull(raw) && shown == nil {
			continue
		}
		if shown == nil || !(Fragment{name, raw}).same(shown) {
			return wrongShape("%s is set by the server and cannot be changed", Field(name))
		}
	}
	return nil
}

// acceptedUserFields and acceptedTenantFields list the JSON fields that are accepted with any value in a request for
// a user or a tenant. They are either writable, or server-generated values that clients send back.
var (
	acceptedUserFields = []string{"userName", "password", "firstName", "lastName", "email", "phone", "enabled", "customProperties", "accessRoles",
		"deviceGroups", "id", "self", "lastPasswordChange", "passwordStrength"}
	acceptedTenantFields = []string{"id", "domain", "company", "status", "adminName", "adminPass", "adminPassword", "adminEmail", "contactName", "contactPhone", "customProperties",
		"self", "creationTime"}
)

// CheckUserBody rejects a request to create or update a user if part of the request would be silently lost.
// The body must not change the user name, and a field that dormouse does not support may only repeat the
// value that the API shows for u. The argument u is the existing user, or the user that the request would
// create.
func CheckUserBody(body []byte, u *User) error {
	f, err := ParseFragments(body)
	if err != nil {
		return err
	}
	r := reader{fragments: f}
	if name := r.text("userName"); r.err == nil && name != "" && !strings.EqualFold(name, u.Name) {
		return wrongShape("%s cannot be changed", Field("userName"))
	}
	shown, err := ParseFragments(Encode(u))
	if err == nil {
		var more Fragments
		more, err = ParseFragments(Encode(u.AsCurrent("")))
		shown = more.Merge(shown)
	}
	changeErr := f.checkUnchangedExcept(acceptedUserFields, shown)
	return cmp.Or(r.err, err, changeErr)
}

// CheckTenantBody rejects a request body for the tenant t if part of it would be silently lost. A field that
// dormouse does not support may only repeat the value that the API shows for t.
func CheckTenantBody(body []byte, t *Tenant) error {
	f, err := ParseFragments(body)
	if err != nil {
		return err
	}
	shown, err := ParseFragments(Encode(t))
	if err != nil {
		return err
	}
	return f.checkUnchangedExcept(acceptedTenantFields, shown)
}

// checkUnchangedExcept returns an error for the first field of f that a request is not allowed to change. The argument
// taken lists the fields that may have any value. Every other field must equal its value in the argument
// shown, which is the object as the API returns it.
func (f Fragments) checkUnchangedExcept(taken []string, shown Fragments) error {
	if name := f.Without(taken...).Other(shown); name != "" {
		return wrongShape("the field %.60q cannot be set, because this server does not store it", name)
	}
	return nil
}
