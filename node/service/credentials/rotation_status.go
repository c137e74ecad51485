package credentials

import (
	"fmt"
	"maps"
	"slices"

	"dormouse/actors/keyring"
	"dormouse/internal/domain/provision"
	"dormouse/internal/domain/search"
	"dormouse/internal/util/human"
)

// RotationStatus counts the selected devices that have a pre-shared key.
type RotationStatus struct {
	Devices int64            `json:"devices"`
	Old     int64            `json:"old"`
	States  map[string]int64 `json:"states,omitempty"`

	BootstrapKeyStaysValid int64 `json:"bootstrapKeyStaysValid"`
	KeyFromEdit            int64 `json:"keyFromEdit"`
	AwaitingBackup         int64 `json:"awaitingBackup"`

	WithBootstrap    int64 `json:"withBootstrap,omitempty"` // the devices that can fetch a new key
	PlainBootstrap   int64 `json:"plainBootstrap"`
	OnlyBootstrapKey int64 `json:"onlyBootstrapKey"`
	KeysInServers    int64 `json:"keysInServers"`
	AlwaysOpen       int64 `json:"alwaysOpen,omitempty"` // included in PlainBootstrap

	// These count the consequences of retiring the older keys now.
	LockedOut         int64 `json:"lockedOut"`
	LosingBootstrap   int64 `json:"losingBootstrap"`
	UnprovenBootstrap int64 `json:"unprovenBootstrap"`

	// UsingNewKey counts the devices that have connected with their new key, whatever their bootstrap key does.
	UsingNewKey int64 `json:"usingNewKey,omitempty"`

	// These have the first endpoint names, in alphabetical order, of the devices that are counted above.
	UsingNewKeyNames     []string `json:"usingNewKeyNames,omitempty"`
	LockedOutNames       []string `json:"lockedOutNames,omitempty"`
	LosingBootstrapNames []string `json:"losingBootstrapNames,omitempty"`

	Warnings []string `json:"warnings,omitempty"`
}

// MaxNames limits each list of names in a RotationStatus.
const MaxNames = 10

// withNames returns the first names of a sorted list and further ones.
func withNames(list []string, names ...string) []string {
	for _, name := range names {
		i, isListed := slices.BinarySearch(list, name)
		if !isListed && i < MaxNames {
			list = slices.Insert(list[:min(len(list), MaxNames-1)], i, name)
		}
	}
	return list
}

// JoinNames lists count devices, of which some are named, as in "a, b and 3 more".
func JoinNames(names []string, count int64) string {
	if count > int64(len(names)) {
		names = append(slices.Clone(names), fmt.Sprint(count-int64(len(names)), " more"))
	}
	return human.And(names)
}

// Count adds the device with the given endpoint name.
func (s *RotationStatus) Count(name string, r keyring.Ring) {
	s.Devices++
	if r.Server.Progress == keyring.InUse && len(r.Server.Older) == 0 && !r.Server.IsReinstated && !r.HasReverted {
		s.UsingNewKey++
		s.UsingNewKeyNames = withNames(s.UsingNewKeyNames, name)
	}
	s.addState(search.KeyStates[r.State()], 1)
	if r.KeepsBootstrapKey {
		s.BootstrapKeyStaysValid++
	}
	if r.IsFromEdit {
		s.KeyFromEdit++
	}
	if !r.State().HasOlderKey() {
		return
	}
	s.Old++
	switch {
	case len(r.Server.Older) > 0, r.HasReverted, r.NeedsOlderKey() && r.Server.Progress != keyring.InUse:
		s.LockedOut++
		s.LockedOutNames = withNames(s.LockedOutNames, name)
	case r.NeedsOlderKey():
		s.LosingBootstrap++
		s.LosingBootstrapNames = withNames(s.LosingBootstrapNames, name)
	case r.Bootstrap.Progress == keyring.Delivered:
		s.UnprovenBootstrap++
	}
}

// CountBootstrap counts a device if it can fetch a new key, and if its bootstrap has a weakness that no rotation removes.
func (s *RotationStatus) CountBootstrap(d *provision.Device, gate keyring.PlainGate) {
	if d.HasOnlyBootstrapKey() || d.Identity() != "" && d.GetsKeyByBootstrap() {
		s.WithBootstrap++
	}
	switch {
	case d.HasOnlyBootstrapKey():
		s.OnlyBootstrapKey++
	case d.Identity() != "" && d.BootstrapSecurity() == provision.NoSec:
		s.PlainBootstrap++
		if gate.IsAlwaysOpen {
			s.AlwaysOpen++
		}
	}
	if d.HasKeysForOtherServers() {
		s.KeysInServers++
	}
}

// BootstrapsToOpen returns the number of devices whose plain bootstrap a rotation must open, unless the cluster's settings
// keep it open for all devices.
func (s RotationStatus) BootstrapsToOpen() int64 { return s.PlainBootstrap - s.AlwaysOpen }

// counters returns the addresses of all counts apart from States.
func (s *RotationStatus) counters() []*int64 {
	return []*int64{
		&s.Devices, &s.Old, &s.BootstrapKeyStaysValid, &s.KeyFromEdit, &s.AwaitingBackup, &s.KeysInServers, &s.WithBootstrap,
		&s.PlainBootstrap, &s.AlwaysOpen, &s.OnlyBootstrapKey, &s.LockedOut, &s.LosingBootstrap, &s.UnprovenBootstrap, &s.UsingNewKey,
	}
}

func (s *RotationStatus) nameLists() []*[]string {
	return []*[]string{&s.UsingNewKeyNames, &s.LockedOutNames, &s.LosingBootstrapNames}
}

// Add adds the counts of other devices.
func (s *RotationStatus) Add(other RotationStatus) {
	for i, count := range s.counters() {
		*count += *other.counters()[i]
	}
	for i, list := range s.nameLists() {
		*list = withNames(*list, *other.nameLists()[i]...)
	}
	s.Warnings = append(s.Warnings, other.Warnings...)
	for name, n := range other.States {
		s.addState(name, n)
	}
}

// Without returns the status of the devices that remain if some of them, whose status is given, are left out.
func (s RotationStatus) Without(some RotationStatus) RotationStatus {
	for i, count := range s.counters() {
		*count = max(*count-*some.counters()[i], 0) // the two may have been counted at different times
	}
	for i, list := range s.nameLists() {
		*list = slices.DeleteFunc(slices.Clone(*list), func(name string) bool { return slices.Contains(*some.nameLists()[i], name) })
	}
	s.States = maps.Clone(s.States)
	for name, n := range some.States {
		s.addState(name, -n)
	}
	return s
}

func (s *RotationStatus) addState(name string, n int64) {
	if s.States == nil {
		s.States = map[string]int64{}
	}
	s.States[name] += n
}

// RotationRow is one line of a table of states.
type RotationRow struct {
	Count        int64
	Filter, Text string
	IsOld        bool
}

// Rows returns the states that have devices.
func (s RotationStatus) Rows() (rows []RotationRow) {
	for state := range keyring.States {
		name := search.KeyStates[state]
		if s.States[name] > 0 {
			rows = append(rows, RotationRow{s.States[name], "key:" + name, state.Text(), state.HasOlderKey()})
		}
	}
	return rows
}

// Headline returns the most important count, without a full stop.
func (s RotationStatus) Headline() string {
	if s.Devices > 0 && s.States[search.KeyStates[keyring.StateUnchanged]] == s.Devices {
		return "No key has been rotated"
	}
	return fmt.Sprintf("An older key is still valid for %d of %s with a pre-shared key", s.Old, human.Count(s.Devices, "device"))
}

// Remarks returns sentences about what a rotation waits for, and about the keys that stay valid although they do not
// count as older keys.
func (s RotationStatus) Remarks() (list sentences) {
	list.add(s.AwaitingBackup, awaitingBackupRemark)
	list.add(s.States[search.KeyStates[keyring.StateUnchanged]], "The key of %s has not been rotated, and stays valid.")
	list.add(s.States[search.KeyStates[keyring.StateReinstated]], "An earlier key may be valid again for %s.")
	list.add(s.KeyFromEdit, "The key of %s comes from an import or an edit. Rotate it unless you know that it is not on a leaked list.")
	list.addKeptBootstrapKeys(s.BootstrapKeyStaysValid)
	list.add(s.PlainBootstrap, plainBootstrapRemark)
	list.add(s.OnlyBootstrapKey, onlyBootstrapKeyRemark)
	list.add(s.KeysInServers, otherServersRemark)
	return list
}

// Harms returns the number of devices that need one of the keys that a retirement would end.
func (s RotationStatus) Harms() int64 { return s.LockedOut + s.LosingBootstrap }

// Consequences describes what a retirement would do.
func (s RotationStatus) Consequences() sentences {
	list := sentences{fmt.Sprintf("Retiring the older keys of %s will lock out %s.", human.Count(s.Old, "device"), human.Count(s.LockedOut, "device"))}
	list.addNames(s.LockedOutNames, s.LockedOut)
	list.add(s.LosingBootstrap, "%s will stay connected, but will be unable to bootstrap.")
	list.addNames(s.LosingBootstrapNames, s.LosingBootstrap)
	list.add(s.UnprovenBootstrap, "The new bootstrap key was accepted, but not yet used, by %s.")
	return list
}

// Remarks returns sentences about what a rotation has not achieved.
func (o RotationOutcome) Remarks() (list sentences) {
	list.add(o.AwaitingBackup, awaitingBackupRemark)
	list.add(o.Changed-int64(len(o.Deliverable)), "No key can be delivered to %s without bootstrap. The filter key:noBootstrap selects them.")
	list.addKeptBootstrapKeys(o.BootstrapKeyStaysValid)
	list.add(o.PlainBootstrap, plainBootstrapRemark)
	list.add(o.OnlyBootstrapKey, onlyBootstrapKeyRemark)
	list.add(o.KeysInServers, otherServersRemark)
	return list
}

const (
	plainBootstrapRemark = "The bootstrap of %s is not encrypted. While it is open, anybody who knows the endpoint name can obtain the key."
	awaitingBackupRemark = "No backup contains the new bootstrap key of %s yet. " + BackupRemark

	onlyBootstrapKeyRemark = "The only pre-shared key of %s is the bootstrap key. If a device's private key has leaked too, " +
		"replace it and revoke its certificate, because a rotation does neither."
	otherServersRemark = "The field servers of %s has keys for other LwM2M servers, which a rotation cannot change. " +
		"If they have leaked, retire the old bootstrap keys, and then change them on those servers and in that field. " +
		"A server without its own key in that field needs the device's new key."
)

type sentences []string

// add adds a sentence about a number of devices, unless there are none.
func (s *sentences) add(n int64, format string) {
	if n > 0 {
		*s = append(*s, fmt.Sprintf(format, human.Count(n, "device")))
	}
}

// addNames names the devices that the previous sentence has counted.
func (s *sentences) addNames(names []string, count int64) {
	if len(names) > 0 {
		*s = append(*s, "This concerns "+JoinNames(names, count)+".")
	}
}

func (s *sentences) addKeptBootstrapKeys(n int64) {
	s.add(n, "The bootstrap key of %s was not replaced during the last key change, and stays valid. Whoever has it can obtain the new key.")
}
