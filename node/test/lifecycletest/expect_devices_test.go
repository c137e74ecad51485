package lifecycletest

import (
	"encoding/binary"
	"math"
	"strings"

	bootstrapclient "dormouse/actors/client"
	"dormouse/actors/endpoint"
	"dormouse/codec/wire"
	"dormouse/internal/domain/records"
	"dormouse/internal/domain/traffic"
)

// subject makes the markers that the expectations look for.
var subject = newParties().Subject

func eachRegistration(statement string, holds func(*endpoint.Registration) bool) assertion {
	return each(statement, func(r record) bool {
		parsed, err := endpoint.ParseRegistration([]byte(r.stored))
		return err == nil && holds(parsed)
	})
}

func eachContact(statement string, holds func(*endpoint.Contact) bool) assertion {
	return each(statement, func(r record) bool {
		var parsed endpoint.Contact
		err := parsed.Parse([]byte(r.stored))
		return err == nil && holds(&parsed)
	})
}

var _ = []bool{
	expect("registrations", records.Release, losesNone, retains(subject.label("note")),
		eachRegistration("being released", func(r *endpoint.Registration) bool { return r.Released && !r.Registered })),
	expect("registrations", records.Move, losesNone, retains(subject.label("note")), loses("fwUpdateURL"), loses(subject.user("owner")),
		eachRegistration("having the new tenant", func(r *endpoint.Registration) bool { return r.Tenant == otherTenant })),
	expect("registrations", records.Replace, losesNone, gains(`"next"`), gains(`"previous"`), gains(subject.label("name"))),
	expect("registrations", records.Erase, losesNone, loses("c8y_Position"), retains(subject.label("note"))),

	expect("contacts", records.Release, losesNone,
		eachContact("having no registration and no session", func(c *endpoint.Contact) bool { return !c.Registered && c.Session == nil })),
	expect("contacts", records.Move, isRewritten,
		eachContact("having no work of the old tenant", func(c *endpoint.Contact) bool { return c.Active == 0 && !c.Campaigns && !c.Updating })),
	expect("contacts", records.Replace, isRewritten,
		split(ofDevice("meter"), eachContact("being suspended", func(c *endpoint.Contact) bool { return c.Suspended }), losesNone)),
	expect("contacts", records.Erase, isRewritten),
	expect("contacts", records.Recover, losesNone, eachContact("having no session", func(c *endpoint.Contact) bool { return c.Session == nil })),
	expect("contacts", records.Restore, isRewritten, eachContact("having no signpost", func(c *endpoint.Contact) bool { return !c.Signposted })),

	expect("configurations", records.Move, losesNone, loses("files.invalid"), loses(subject.private("path")), retains(subject.label("key"))),
	expect("configurations", records.Restore, split(ofDevice("bootstrapped"), isRewritten, losesNone)),
	expect("bootstraps", records.Restore, isRewritten, split(ofDevice("bootstrapped"), isKept, mayChange), each("having no session", lacksBootstrapSession)),
	// A handshake that is in progress was verified against the old tenant's CAs, so credentials for certificates get a new serial number.
	expect("credentials", records.Move, split(isCertified, allOf(isRewritten, keepsMarkers, loses(homeTenant)), isCopied)),
	expect("credentials", records.Restore, split(ofDevice("rotated"), isRewritten, losesNone), retains(subject.label("key"))),
	expect("claims of identities", records.Restore, isKept),
	expectInEach("keys of deleted devices", []records.LifeCycle{records.Delete, records.Release}, isRewritten, addsSome),

	// Each session continues after a restore, but only one with a pre-shared key continues in the new tenant.
	expect("secrets of sessions", records.Move, split(isCertified, isDropped, isKept)),
	expect("secrets of sessions", records.Restore, isKept),
	expect("sessions for downloads", records.Move, isKept),
	expect("handshakes", records.Move, split(isCertified, allOf(isRewritten, each("naming no certificate", lacksProof)), isKept)),
	expect("handshakes", records.Restore, isKept),
	expect("signposts of Connection IDs", records.Move, split(leadsTo("certified"), isDropped, split(leadsTo("withcid"), isKept, mayChange))),
	expect("signposts of Connection IDs", records.Restore, split(leadsTo("withcid"), isKept, mayChange)),
	expect("signposts of DTLS addresses", records.Move, split(leadsTo("certifiedwithoutcid"), isDropped, split(leadsTo("withoutcid"), isKept, mayChange))),
	// The fixtures' devices have had only one address each.
	expectInEach("signposts of addresses", []records.LifeCycle{records.Delete, records.Takeover}, isDropped),
	expect("keys of deleted devices", records.Recover, losesNone),
	expect("timers", records.Restore, isKept),

	expect("last values", records.Move, isCopied),
	expect("last values of decoded fields", records.Erase, loses("level")),
	expectInEach("diaries of devices", []records.LifeCycle{records.Move, records.Erase}, isRewritten, each("having only the time of the trimming", func(r record) bool { return len(r.value) <= 9 })),
	expect("diaries of devices", records.Replace, isRewritten),

	expect("states of alarm rules", records.Replace, isDropped),
	expect("states of alarm rules", records.Erase, forgetsErasedReadings),
	expect("kept profiles", records.Replace, split(ofDevice("keeper"), isDropped, addsSome)),
	expect("kept profiles", records.Erase, isRewritten, retains(subject.label("profile"))),

	expect("gateways", records.Release, changesSome),
	expect("gateways", records.Replace, isRewritten),
	expectInEach("gateways", []records.LifeCycle{records.Move, records.Erase}, isKept),
	expect("gateways", records.Restore, losesNone),
	expect("gateways", records.Recover, split(isDirectoryEntry, losesNone, mayChange)),

	// The relation between a gateway and its end device is made again.
	expect("relations", records.Move, split(ofDevice("sensor"), losesNone, isDropped)),
	expect("relations", records.Replace, losesNone, addsSome),
	expect("records by tenant", records.Release, split(ofOwnedClass(wire.ClassCredentials), isDropped, isKept)),
	expect("records by tenant", records.Erase, split(ofOwnedClass(wire.ClassOperation), isDropped, isKept)),
	expect("records by tenant", records.Recover, split(ofOwnedClass(wire.ClassOperation), isDropped, split(ofDevice("image"), isDropped, isCopied))),

	// A recovery gives these records new serial numbers, stamps or times.
	expect("registrations", records.Recover, keepsMarkers, retains("c8y_Position"), retains(`"previous"`)),
	expect("configurations", records.Recover, keepsMarkers),
	expect("credentials", records.Recover, keepsMarkers),
	expect("kept profiles", records.Recover, keepsMarkers, retains("+05:00")),
	expect("relations", records.Recover, keepsMarkers),
	expect("external IDs", records.Recover, keepsMarkers),
	expect("claims of external IDs", records.Recover, keepsMarkers),
	// It brings back neither the events of bootstraps nor the files of the inventory.
	expect("lifecycle events", records.Recover, split(isOfRegistration, isCopied, isDropped)),
	expect("managed objects", records.Recover, split(ofDevice("group"), keepsMarkers, isDropped)),
}

var isCertified = ofDevice("certified", "certifiedwithoutcid")

// forgetsErasedReadings is for the state of an alarm rule. It keeps only the reading that its open alarm shows.
var forgetsErasedReadings = allOf(loses(storedNumber(normalTemperature)), retains(storedNumber(criticalTemperature)))

func storedNumber(number float64) string {
	return string(binary.BigEndian.AppendUint64(nil, math.Float64bits(number)))
}

func lacksBootstrapSession(r record) bool {
	_, hasSession, err := bootstrapclient.WithoutSession([]byte(r.stored))
	return err == nil && !hasSession
}

func lacksProof(r record) bool {
	history, err := traffic.ParseHandshakeHistory([]byte(r.stored))
	return err == nil && len(history.Proof()) == 0
}

// leadsTo selects the signposts of the subject's device with a role.
func leadsTo(role string) func(change, record) bool {
	return func(c change, r record) bool { return r.value == c.Subject.device(role).key() }
}

func isDirectoryEntry(_ change, r record) bool { return r.key[8] == 'e' }

func isOfRegistration(_ change, r record) bool { return r.key[8] == 1 }

func ofOwnedClass(class wire.Class) func(change, record) bool {
	return func(_ change, r record) bool { return strings.HasPrefix(r.key, r.tenant+"\x00"+string(class)) }
}
