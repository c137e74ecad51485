package endpoint

import (
	"encoding/binary"
	"slices"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/command"
	"dormouse/actors/observe"
	"dormouse/actors/observe/observework"
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
	"dormouse/codec/query"
	"dormouse/codec/wire"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/domain/provision"
)

// ErrRecord is wrapped by errors about stored records that cannot be read.
var ErrRecord = agenda.ErrRecord

// Registration is the record of an endpoint that is written when something
// about the device changes (wire.ClassRegistration): rarely.
type Registration struct {
	Name    string
	Tenant  string // "" is management
	Created time.Time

	// Small fields stand together: beyond 512 bytes a Register costs more.

	Released   bool // the tenant gave the name back (Release), and this is what is left
	Registered bool
	Queue      bool
	HasAwake   bool
	Restless   bool            // it does not serve the rest of a notification
	Dialect    command.Dialect // in which it last took values that it had refused
	Count      uint16          // of Registers; part of the location
	Version    lwm2m.Version

	Since     time.Time
	Lifetime  int64 // seconds, 0 for ever
	Binding   string
	SMS       string
	Profile   string        // `pid`
	AwakeTime time.Duration // `at`
	Extra     []query.Pair
	Objects   link.ObjectList

	Settings     Settings
	Observations observe.Set
	Attributes   []Attributes
	Refused      []lwm2m.Format // answered 4.06 or 4.15 under this registration

	Looked time.Time // of the Register, or the restore, after which basics were last to be read

	Events uint64                  // in the life of the device so far, but for its bootstraps
	Mapped devicetype.MappingState // which alarms its values have raised

	learned *learned // nil: nothing
}

// Settings are what a platform client set on the device.
type Settings struct {
	AwakeTime      time.Duration      // awakeTimeRegistrationParameter, 0 always online
	RequestTimeout time.Duration      // lwm2mRequestTimeout, 0 the global one
	HasAwake       bool               // AwakeTime is set
	Format         lwm2m.Format       // serializationFormat, FormatNone: negotiated
	Interval       int64              // c8y_RequiredAvailability.responseInterval, minutes; 0 from the lifetime, below it is under maintenance
	Log            provision.LogLevel // logLevel, "" for the default
	Fragments      string             // other fragments of the managed object, one JSON object, "" for none
	Changed        time.Time          // when a client last did so, zero where that is not known
}

// Attributes are what Write-Attributes set on a path, to be set again after
// a Register.
type Attributes = observework.Attributes

// Location is the current one.
func (r *Registration) Location(e ids.Endpoint) ids.Location {
	return ids.Location{Endpoint: e, Count: uint8(r.Count)}
}

const registrationVersion = 1

// Tags of the sections of the record.
const (
	tagIdentity        = 1
	tagRegistration    = 2
	tagExtra           = 3
	tagObjects         = 4
	tagSettings        = 5
	tagFragments       = 6
	tagObservations    = 7
	tagAttributes      = 8
	tagRefused         = 9
	tagReleased        = 10
	tagLog             = 16
	tagChanged         = 17
	tagRestless        = 18
	tagMapped          = 19
	tagLooked          = 20
	tagOwners          = 21
	tagRefusals        = 22
	tagDialect         = 23
	tagHistory         = 24
	tagByHand          = 25
	tagEndDevice       = 26
	tagHeldAlarms      = 27
	tagDefaultPeriods  = 28
	tagBasicAttempts   = 29
	tagSkips           = 30
	tagDoubtedPackages = 31
	tagReplacement     = 32
	tagUnits           = 33 // from the eighth format level on
	tagSealedURL       = 34 // from the eighth format level on
	tagRecovering      = 40 // from the eighth format level on
)

const (
	flagRegistered byte = 1 << iota
	flagQueue
	flagAwake
)

// Append appends the stored form (docs/formats/endpoint.md).
func (r *Registration) Append(dst []byte) []byte {
	return r.appendSections(append(dst, registrationVersion))
}

// AppendAt appends the stored form of a format level. Only format.Synthetic has another form than Append writes.
func (r *Registration) AppendAt(level format.Level, dst []byte) []byte {
	if level < format.Synthetic {
		return r.Append(dst)
	}
	return r.appendSections(append(dst, syntheticRegistration...))
}

func (r *Registration) appendSections(dst []byte) []byte {
	dst = section(dst, tagIdentity, func(b []byte) []byte {
		b = wire.AppendTime(b, r.Created)
		return wire.AppendText(wire.AppendText(b, r.Name), r.Tenant)
	})
	dst = section(dst, tagRegistration, r.appendRegistration)
	dst = section(dst, tagExtra, r.appendExtra)
	dst = section(dst, tagObjects, r.appendObjects)
	dst = section(dst, tagSettings, r.Settings.append)
	dst = section(dst, tagFragments, func(b []byte) []byte { return append(b, r.Settings.Fragments...) })
	dst = section(dst, tagObservations, r.Observations.Append)
	dst = section(dst, tagAttributes, func(b []byte) []byte { return observework.AppendAttributes(b, r.Attributes) })
	dst = section(dst, tagRefused, func(b []byte) []byte {
		for _, f := range r.Refused {
			b = binary.BigEndian.AppendUint16(b, uint16(f))
		}
		return b
	})
	if r.Released {
		dst = append(dst, tagReleased, 1, 1)
	}
	dst = section(dst, tagMapped, r.Mapped.Append)
	dst = section(dst, tagLog, func(b []byte) []byte {
		if r.Events == 0 && r.Settings.Log == "" {
			return b
		}
		return binary.AppendUvarint(append(b, byte(max(0, slices.Index(logLevels, r.Settings.Log)))), r.Events)
	})
	if !r.Settings.Changed.IsZero() {
		dst = section(dst, tagChanged, func(b []byte) []byte { return wire.AppendTime(b, r.Settings.Changed) })
	}
	if r.Restless {
		dst = append(dst, tagRestless, 1, 1)
	}
	if !r.Looked.IsZero() {
		dst = section(dst, tagLooked, func(b []byte) []byte { return wire.AppendTime(b, r.Looked) })
	}
	dst = r.learned.appendSections(dst)
	if r.Dialect != 0 {
		dst = append(dst, tagDialect, 1, byte(r.Dialect))
	}
	return section(dst, tagByHand, func(b []byte) []byte { return observework.AppendManualAttributes(b, r.Attributes) })
}

func section(dst []byte, tag byte, body func([]byte) []byte) []byte {
	start := len(dst)
	return wire.CloseSection(body(dst), start, tag)
}

func (r *Registration) appendRegistration(b []byte) []byte {
	b = append(b, flagIf(r.Registered, flagRegistered)|flagIf(r.Queue, flagQueue)|flagIf(r.HasAwake, flagAwake))
	b = binary.BigEndian.AppendUint16(b, r.Count)
	b = wire.AppendTime(b, r.Since)
	b = append(b, r.Version.Major, r.Version.Minor)
	b = binary.AppendVarint(b, r.Lifetime)
	b = binary.AppendVarint(b, int64(r.AwakeTime))
	return wire.AppendText(wire.AppendText(wire.AppendText(b, r.Binding), r.SMS), r.Profile)
}

func (r *Registration) appendExtra(b []byte) []byte {
	for _, p := range r.Extra {
		b = wire.AppendText(wire.AppendText(append(b, flagIf(p.Flag, 1)), p.Name), p.Value)
	}
	return b
}

func (s *Settings) append(b []byte) []byte {
	if !s.HasAwake && s.RequestTimeout == 0 && s.Format == lwm2m.FormatNone && s.Interval == 0 {
		return b
	}
	b = append(b, flagIf(s.HasAwake, flagAwake))
	b = binary.AppendVarint(b, int64(s.AwakeTime))
	b = binary.AppendVarint(b, int64(s.RequestTimeout))
	b = binary.BigEndian.AppendUint16(b, uint16(s.Format))
	return binary.AppendVarint(b, s.Interval)
}

// ParseRegistration reads what AppendAt wrote at any level that this program reads;
// it copies what it keeps.
func ParseRegistration(b []byte) (*Registration, error) {
	return parseRegistration(b, format.Program())
}

func parseRegistration(b []byte, reads format.Range) (*Registration, error) {
	r := &Registration{Settings: Settings{Format: lwm2m.FormatNone}}
	f := wire.NewFields(b)
	if !isRegistration(&f, reads) {
		return nil, ErrRecord
	}
	for {
		tag, body, ok := f.Section()
		if !ok {
			break
		}
		r.parseSection(tag, &body)
		if body.Err() != nil {
			return nil, ErrRecord
		}
	}
	if f.Err() != nil {
		return nil, ErrRecord
	}
	return r, nil
}

func (r *Registration) parseSection(tag byte, f *wire.Fields) {
	switch tag {
	case tagIdentity:
		r.Created = f.Time()
		r.Name, r.Tenant = f.Text(), f.Text()
	case tagRegistration:
		r.parseTerms(f)
	case tagExtra:
		for f.Len() > 0 {
			r.Extra = append(r.Extra, query.Pair{Flag: f.Byte() == 1, Name: f.Text(), Value: f.Text()})
		}
	case tagObjects:
		r.parseObjects(f)
	case tagSettings:
		r.Settings.parse(f)
	case tagFragments:
		r.Settings.Fragments = string(f.Rest())
	case tagObservations:
		r.Observations = observe.Parse(f)
	case tagAttributes:
		r.Attributes = observework.ParseAttributes(f, r.Attributes)
	case tagRefused:
		for f.Len() > 0 {
			r.Refused = append(r.Refused, lwm2m.Format(f.Uint16()))
		}
	case tagReleased:
		r.Released = f.Byte() == 1
	case tagRestless:
		r.Restless = f.Byte() == 1
	case tagLog:
		r.parseLog(f)
	case tagChanged:
		r.Settings.Changed = f.Time()
	case tagLooked:
		r.Looked = f.Time()
	case tagOwners, tagRefusals, tagHistory, tagEndDevice, tagHeldAlarms, tagDefaultPeriods, tagBasicAttempts, tagSkips,
		tagDoubtedPackages, tagReplacement, tagUnits, tagSealedURL, tagRecovering:
		r.learn().parseSection(tag, f)
	case tagDialect:
		r.Dialect = command.Dialect(f.Byte())
	case tagByHand:
		observework.ParseManualAttributes(f, r.Attributes)
	case tagMapped:
		var err error
		r.Mapped, err = devicetype.ParseMappingState(f.Rest())
		if err != nil {
			f.Fail()
		}
	default:
		f.Rest() // a newer version's section
	}
}

func (r *Registration) parseTerms(f *wire.Fields) {
	flags := f.Byte()
	r.Registered, r.Queue, r.HasAwake = flags&flagRegistered != 0, flags&flagQueue != 0, flags&flagAwake != 0
	r.Count, r.Since = f.Uint16(), f.Time()
	r.Version = lwm2m.Version{Major: f.Byte(), Minor: f.Byte()}
	r.Lifetime, r.AwakeTime = f.Varint(), time.Duration(f.Varint())
	r.Binding, r.SMS, r.Profile = f.Text(), f.Text(), f.Text()
}

func (s *Settings) parse(f *wire.Fields) {
	s.HasAwake = f.Byte()&flagAwake != 0
	s.AwakeTime, s.RequestTimeout = time.Duration(f.Varint()), time.Duration(f.Varint())
	s.Format, s.Interval = lwm2m.Format(f.Uint16()), f.Varint()
}
