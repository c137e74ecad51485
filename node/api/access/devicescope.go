package access

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
)

// MaxScopeGroups is the maximum number of device groups to which one user can be limited.
const MaxScopeGroups = 32

// ScopedRoles are the roles that a user who is limited to device groups may have.
const ScopedRoles = RoleReader | RoleOperator

// ScopeGroup identifies one device group of a DeviceScope. A group that is deleted and created again
// under the same path gets the same ID, so the creation time is part of its identity.
type ScopeGroup struct {
	ID      ids.Object
	Created int64 // Unix milliseconds
}

// DeviceScope lists the device groups to which a user is limited. The zero value is no limit: the user
// sees the whole tenant. A limit to no group at all is different, and lets the user see no device.
// Values can be compared with ==.
type DeviceScope struct {
	limited bool
	groups  string // scopeGroupBytes for each group, in the order of the IDs
}

// scopeGroupBytes is the length of an encoded ScopeGroup: its ID and its creation time.
const scopeGroupBytes = 16

// LimitTo returns the scope that consists of the given groups. Duplicate IDs are dropped.
func LimitTo(groups ...ScopeGroup) DeviceScope {
	groups = slices.SortedFunc(slices.Values(groups), func(a, b ScopeGroup) int { return cmp.Compare(a.ID, b.ID) })
	var encoded []byte
	for _, g := range slices.CompactFunc(groups, func(a, b ScopeGroup) bool { return a.ID == b.ID }) {
		encoded = binary.BigEndian.AppendUint64(g.ID.Append(encoded), uint64(g.Created))
	}
	return DeviceScope{limited: true, groups: string(encoded)}
}

// Limited reports whether the scope is a limit, as opposed to the whole tenant.
func (s DeviceScope) Limited() bool { return s.limited }

// Groups returns the groups of the scope in the order of their IDs.
func (s DeviceScope) Groups() (list []ScopeGroup) {
	for b := range slices.Chunk([]byte(s.groups), scopeGroupBytes) {
		list = append(list, ScopeGroup{ids.Object(binary.BigEndian.Uint64(b)), int64(binary.BigEndian.Uint64(b[8:]))})
	}
	return list
}

// IDs returns the IDs of the groups as the API shows them. The result is nil only if there is no limit.
func (s DeviceScope) IDs() []string {
	if !s.limited {
		return nil
	}
	list := []string{}
	for _, g := range s.Groups() {
		list = append(list, g.ID.String())
	}
	return list
}

// MarshalText encodes the scope for a call to another node: "all" for no limit, and otherwise "groups"
// followed by ID@CREATED for each group, separated by spaces.
func (s DeviceScope) MarshalText() ([]byte, error) {
	if !s.limited {
		return []byte("all"), nil
	}
	text := []byte("groups")
	for _, g := range s.Groups() {
		text = fmt.Appendf(text, " %s@%d", g.ID, g.Created)
	}
	return text, nil
}

// UnmarshalText decodes what MarshalText has encoded. The error wraps ErrInvalid.
func (s *DeviceScope) UnmarshalText(text []byte) error {
	if string(text) == "all" {
		*s = DeviceScope{}
		return nil
	}
	malformed := invalid("the list of a user's device groups is malformed")
	fields := strings.Fields(string(text))
	if len(fields) == 0 || fields[0] != "groups" {
		return malformed
	}
	var groups []ScopeGroup
	for _, field := range fields[1:] {
		idText, createdText, _ := strings.Cut(field, "@")
		id, badID := ids.ParseObject(idText)
		created, badTime := strconv.ParseInt(createdText, 10, 64)
		if badID != nil || badTime != nil {
			return malformed
		}
		groups = append(groups, ScopeGroup{id, created})
	}
	*s = LimitTo(groups...)
	return nil
}

// check returns an error that wraps ErrInvalid unless a user with the given roles may have the scope.
func (s DeviceScope) check(roles Roles) error {
	switch n := len(s.groups) / scopeGroupBytes; {
	case len(s.groups)%scopeGroupBytes != 0:
		return invalid("the list of a user's device groups is malformed")
	case n > MaxScopeGroups:
		return invalid("%s: a user can be limited to at most %d groups, but %d were given", platform.Field("deviceGroups"), MaxScopeGroups, n)
	case s.limited && roles&^ScopedRoles != 0:
		return invalid("%s: a user who is limited to device groups can be a reader or an operator, but not a %s", platform.Field("deviceGroups"),
			(roles &^ ScopedRoles).Names()[0])
	}
	return nil
}

// withDeviceScope is the version number of a stored user record that ends with a DeviceScope. Such
// records are written from format level 5 on. Earlier releases reject the version, so they cannot
// mistake a limited user for an unlimited one.
const withDeviceScope = 4

// InScope returns a copy of the principal with the permissions that Act has withheld from a user who is
// limited to device groups. The caller must ensure that the copy is used only for requests that either
// concern no devices, or are restricted to p.Scope. For any other user, the copy equals p.
func (p *Principal) InScope() *Principal {
	restored := *p
	restored.Permissions |= p.withheld
	return &restored
}
