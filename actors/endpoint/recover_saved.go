package endpoint

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"dormouse/actors/desired"
	"dormouse/actors/history"
	"dormouse/actors/keyring"
	"dormouse/actors/lifecycle"
	"dormouse/actors/nodeenv"
	"dormouse/actors/observe"
	"dormouse/actors/replacement"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/domain/provision"
	"dormouse/internal/domain/records"
)

// SavedDevice holds the records with which a deleted device returns from a backup. They have their stored form
// (docs/formats/recovery.md), except that nothing in them is encrypted, because the cluster may have another seal key by now.
type SavedDevice struct {
	Registration  []byte   `json:"registration"`
	Contact       []byte   `json:"contact"` // see returningContact
	Configuration []byte   `json:"configuration,omitempty"`
	Credentials   []byte   `json:"credentials,omitempty"`
	Profile       []byte   `json:"profile,omitempty"`
	RuleState     []byte   `json:"ruleState,omitempty"`
	OpenAlarms    [][]byte `json:"openAlarms,omitempty"`
	Cutoff        []byte   `json:"cutoff,omitempty"`
	Lifecycle     [][]byte `json:"lifecycle,omitempty"` // the events of its registrations

	Others []SavedRecord `json:"others,omitempty"` // the records that generic code copies

	WasBootstrapOpen bool `json:"bootstrapOpen,omitempty"` // the device could fetch its secrets by plain bootstrap
}

// SavedRecord is a record of a device that returns as the backup has it.
type SavedRecord struct {
	Class wire.Class `json:"class"`
	Key   []byte     `json:"key"`
	Value []byte     `json:"value"`
}

// unsealed is the nodeenv.Sealer of a SavedDevice, which leaves each text as it is.
type unsealed struct{}

func (unsealed) Seal(dst, text, _ []byte) []byte            { return append(dst, text...) }
func (unsealed) Open(dst, sealed, _ []byte) ([]byte, error) { return append(dst, sealed...), nil }
func (unsealed) Current([]byte) bool                        { return true }

// ReadSavedDevice reads a device from the records of a backup that was made at the given time, and decrypts its keys
// with seal.
func ReadSavedDevice(backup wire.Reader, table records.Table, shard ids.Shard, id ids.Endpoint, seal nodeenv.Sealer, made time.Time) (s SavedDevice, err error) {
	key := wire.EndpointKey(id)
	for class, record := range map[wire.Class]*[]byte{
		wire.ClassRegistration: &s.Registration, wire.ClassContact: &s.Contact, wire.ClassProvision: &s.Configuration,
		wire.ClassCredentials: &s.Credentials, wire.ClassDesired: &s.Profile, wire.ClassRuleState: &s.RuleState,
	} {
		*record, _, err = backup.Get(shard, class, key, nil)
		if err != nil {
			return s, err
		}
	}
	d, err := s.parse(id, seal)
	if err != nil {
		return s, err
	}
	(&Env{Seal: seal}).OpenSettings(id, d.registration)
	if d.contact.Updating { // the update does not return
		d.registration.Observations = slices.DeleteFunc(d.registration.Observations, isObservationOfUpdate)
	}
	s.Registration = d.registration.Append(nil)
	reported, err := PositionReported(backup, shard, id, d.registration)
	if err != nil {
		return s, err
	}
	s.Contact = new(d.contact.returningContact(reported)).Append(nil)
	err = d.sealKeys(seal, unsealed{})
	if err != nil {
		return s, err
	}
	if d.credentials.Exist() {
		s.Credentials = d.credentials.Append(nil)
	}
	if d.configuration != nil {
		stored, err := d.configuration.readPlainBootstrap(backup, shard, id)
		if err != nil {
			return s, err
		}
		s.WasBootstrapOpen = stored != nil && stored.gate.IsOpen(made, stored.usage)
		if stored.mayHaveUsedKey() {
			d.configuration.Gate.ImportUsed()
		}
		s.Configuration = d.configuration.Append(nil)
	}
	alarms, err := readOpenAlarms(backup, shard, id, d.registration.Tenant)
	if err != nil {
		return s, err
	}
	for _, a := range alarms {
		s.OpenAlarms = append(s.OpenAlarms, a.Append(nil))
	}
	s.Cutoff, _, err = backup.Get(shard, wire.ClassCutoff, history.CutoffKey(d.registration.Tenant, id.Object()), nil)
	if err != nil {
		return s, err
	}
	ring := append(key, byte(lifecycle.OfRegistration))
	err = backup.Scan(shard, wire.ClassEvent, ring, wire.PrefixEnd(ring), false, func(_, record []byte) bool {
		s.Lifecycle = append(s.Lifecycle, slices.Clone(record))
		return true
	})
	if err != nil {
		return s, err
	}
	s.Others, err = readOthers(backup, table, shard, id)
	return s, err
}

// readOthers reads the device's records of each row that leaves its Copy in a recovery to generic code.
func readOthers(backup wire.Reader, table records.Table, shard ids.Shard, id ids.Endpoint) (others []SavedRecord, err error) {
	for row := range table.Generic(records.Recover, records.Copy) {
		err = wire.EachRecord(backup, shard, row.Class, row.Prefix(wire.EndpointKey(id)), func(key, value []byte) error {
			others = append(others, SavedRecord{row.Class, slices.Clone(key), slices.Clone(value)})
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return others, nil
}

// PositionReported returns the earliest time of the last values from which the device's position stems, by which an
// erasure judges the position. It returns the zero time if there is no position, or if a user has entered it.
func PositionReported(state wire.Scanner, shard ids.Shard, id ids.Endpoint, r *Registration) (first time.Time, err error) {
	if storedFragments(r.Settings.Fragments).Get(positionFragment) == nil {
		return first, nil
	}
	err = EachIntactValue(state, shard, id, func(p lwm2m.Path, v *LastValue) {
		if isSourceOfPosition(storedFragments(r.Settings.Fragments).Get(positionFragment), p, v.Value) && (first.IsZero() || v.isBefore(first)) {
			first = v.earliestTime()
		}
	})
	return first, err
}

func isObservationOfUpdate(o observe.Observation) bool {
	const firmwareObject, softwareObject = 5, 9
	isOfUpdate := func(p lwm2m.Path) bool { return p.Object() == firmwareObject || p.Object() == softwareObject }
	return slices.ContainsFunc(o.Paths, isOfUpdate)
}

func readOpenAlarms(backup wire.Reader, shard ids.Shard, id ids.Endpoint, tenant string) ([]*series.Alarm, error) {
	number, found, err := history.TenantOf(backup, shard, tenant)
	if err != nil || !found {
		return nil, err
	}
	place := history.Place{State: backup, Shard: shard, Tenant: number, Device: id.Object()}
	return place.Alarms()
}

// returningContact returns the part of a contact that a recovered device needs. It has nothing of a session or an address.
// The only contact that matters is the one in which the device has reported its position, so that time is its LastContact.
func (c *Contact) returningContact(positionReported time.Time) Contact {
	return Contact{
		Suspended: c.Suspended, Missing: c.Missing, Desired: c.Desired, Rules: c.Rules, RulesSilence: c.RulesSilence,
		Located: c.Located, Gateway: c.Gateway, LastContact: positionReported,
	}
}

// Returning is a decoded SavedDevice.
type Returning struct {
	id            ids.Endpoint
	registration  *Registration
	contact       Contact
	credentials   Credentials
	configuration *Provision       // may be nil
	device        provision.Device // the configuration with its keys
	profile       *desired.Kept    // may be nil
	ruleState     []byte
	alarms        []*series.Alarm
	cutoff        history.Cutoff // as the backup has it
	lifecycle     [][]byte
	others        []SavedRecord

	wasBootstrapOpen bool
}

// ErrForeignDevice is returned for a SavedDevice whose records do not belong to the ID under which it is presented.
var ErrForeignDevice = errors.New("the records belong to another device, tenant or cluster")

// Decode checks that s is the device with the given ID and tenant, and returns it for a [Recover] event.
func (s *SavedDevice) Decode(env *Env, id ids.Endpoint, tenant string) (*Returning, error) {
	d, err := s.parse(id, unsealed{})
	if err != nil {
		return nil, err
	}
	name := d.Name()
	expected := env.Key.Endpoint(name)
	if d.Gateway() != 0 {
		expected = env.Key.EndDevice(env.Shards, d.Gateway(), d.registration.EndDevice().DeviceID)
	}
	hasOwnKeys := cmp.Or(d.credentials.Endpoint, name) == name && cmp.Or(d.device.Endpoint, name) == name
	if expected != id || d.registration.Tenant != tenant || !hasOwnKeys {
		return nil, ErrForeignDevice
	}
	return d, nil
}

func (s *SavedDevice) parse(id ids.Endpoint, seal nodeenv.Sealer) (d *Returning, err error) {
	d = &Returning{id: id, ruleState: s.RuleState, lifecycle: s.Lifecycle, others: s.Others, wasBootstrapOpen: s.WasBootstrapOpen}
	d.registration, err = ParseRegistration(s.Registration)
	if err == nil {
		err = d.contact.Parse(s.Contact)
	}
	if err == nil && len(s.Credentials) > 0 {
		d.credentials, err = ParseCredentials(s.Credentials)
	}
	if err == nil && len(s.Configuration) > 0 {
		d.configuration = new(Provision)
		*d.configuration, err = ParseProvision(s.Configuration)
	}
	if err == nil && d.configuration != nil {
		d.device, err = d.configuration.Open(seal, wire.EndpointKey(id))
	}
	if err == nil && len(s.Profile) > 0 {
		d.profile, err = desired.Parse(s.Profile)
	}
	if err == nil && len(s.Cutoff) > 0 {
		d.cutoff, err = history.ParseCutoff(s.Cutoff)
	}
	if err == nil {
		d.alarms, err = parseOpenAlarms(id, s.OpenAlarms)
	}
	if err != nil {
		return nil, fmt.Errorf("endpoint %016x: cannot decode the records from the backup: %w", uint64(id), err)
	}
	d.credentials.AdoptRing(d.configuration)
	return d, nil
}

func parseOpenAlarms(id ids.Endpoint, records [][]byte) (alarms []*series.Alarm, err error) {
	for _, record := range records {
		_, a, _, err := series.ParseReport(series.Key{Device: id.Object()}, record)
		if err != nil || a == nil || a.Status == series.Cleared {
			return nil, cmp.Or(err, series.ErrRecord)
		}
		alarms = append(alarms, a)
	}
	return alarms, nil
}

// Name returns the endpoint name.
func (d *Returning) Name() string { return d.registration.Name }

// Created returns when the device was first added.
func (d *Returning) Created() time.Time { return d.registration.Created }

// Replacement returns the replacements that the device has in the backup.
func (d *Returning) Replacement() replacement.Record { return d.registration.Replacement() }

// Gateway returns the gateway of an end device, and 0 for any other device.
func (d *Returning) Gateway() ids.Endpoint { return d.contact.Gateway }

// Identities returns the identities that the device must have for itself.
func (d *Returning) Identities() []string {
	return slices.Compact(slices.Sorted(slices.Values(append(d.credentials.Identities(), Identities(&d.device)...))))
}

// sealKeys decrypts the device's credentials and ring with one sealer, and encrypts all its keys with another.
func (d *Returning) sealKeys(from, to nodeenv.Sealer) error {
	key := wire.EndpointKey(d.id)
	place := nodeenv.SealPlace(wire.ClassCredentials, key)
	ring := d.credentials.Ring()
	keys := ring.SealedKeys()
	if d.credentials.Exist() {
		keys = append(keys, &d.credentials.Key)
	}
	for _, sealed := range keys {
		plain, err := d.credentials.open(from, key, *sealed)
		if err != nil {
			return err
		}
		*sealed = to.Seal(nil, plain, place)
	}
	d.setRing(ring)
	if d.configuration != nil {
		d.configuration.SealKeys(to, key, &d.device)
	}
	return nil
}

// setRing puts a ring into the record that holds it.
func (d *Returning) setRing(ring keyring.Ring) {
	d.credentials.setRing(ring)
	switch {
	case d.configuration == nil:
	case d.credentials.Exist():
		d.configuration.ring = keyring.Ring{}
	default:
		d.configuration.ring = ring
	}
}
