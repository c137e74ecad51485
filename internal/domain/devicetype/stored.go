package devicetype

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/codec/wire"
)

// ErrRecord is returned for a stored record or key that is truncated, malformed or written in a later
// format version.
var ErrRecord = errors.New("malformed record")

// Key identifies one version of an LwM2M object.
type Key struct {
	Object  uint16
	Version lwm2m.Version
}

// VersionZero is the value with which a request selects the object version 0.0. The zero lwm2m.Version cannot
// be used for this, because in a request it selects every version.
var VersionZero = lwm2m.Version{Major: 255, Minor: 255}

// Selects reports whether the object version v matches the version that a request asks for. If the argument
// wanted is zero, every version matches. If it is VersionZero, only 0.0 matches.
func Selects(wanted, v lwm2m.Version) bool {
	return wanted.IsZero() || wanted == v || wanted == VersionZero && v.IsZero()
}

// KeyOf returns the Key with the object ID and version of the definition o.
func KeyOf(o *model.Object) Key { return Key{o.ID, o.Version} }

// Compare orders keys by object ID and then by version, and returns -1, 0 or 1.
func (k Key) Compare(other Key) int {
	return cmp.Or(cmp.Compare(k.Object, other.Object), cmp.Compare(k.Version.Major, other.Version.Major), cmp.Compare(k.Version.Minor, other.Version.Minor))
}

// String formats the key as in "3303/1.1". The store uses this text as the record's key.
func (k Key) String() string { return strconv.Itoa(int(k.Object)) + "/" + k.Version.String() }

// ParseKey parses the format produced by Key.String. The error for any other text wraps ErrRecord.
func ParseKey(s string) (k Key, err error) {
	object, version, _ := strings.Cut(s, "/")
	id, err := strconv.ParseUint(object, 10, 16)
	if err == nil {
		k.Object = uint16(id)
		k.Version, err = lwm2m.ParseVersion(version)
	}
	if err != nil || k.String() != s {
		return Key{}, fmt.Errorf("%w: invalid key %q", ErrRecord, s)
	}
	return k, nil
}

// Definition is an uploaded object definition as it is stored, with the times of its creation and last
// update.
type Definition struct {
	Object           *model.Object
	Created, Updated time.Time // stored with millisecond precision
}

const definitionVersion = 1

// The flag bits in the stored encoding of objects and resources. For a resource, the lower three bits
// hold its operations.
const (
	flagMultiple  = 1 << 3
	flagMandatory = 1 << 4
)

func flags(multiple, mandatory bool) (f byte) {
	if multiple {
		f |= flagMultiple
	}
	if mandatory {
		f |= flagMandatory
	}
	return f
}

// Append appends the stored encoding of the definition to dst (docs/formats/protocols.md).
func (d *Definition) Append(dst []byte) []byte {
	o := d.Object
	dst = wire.AppendTime(wire.AppendTime(append(dst, definitionVersion), d.Created), d.Updated)
	dst = append(binary.BigEndian.AppendUint16(dst, o.ID), o.Version.Major, o.Version.Minor)
	dst = append(dst, o.LwM2MVersion.Major, o.LwM2MVersion.Minor, flags(o.Multiple, o.Mandatory))
	dst = wire.AppendText(wire.AppendText(wire.AppendText(dst, o.Name), o.URN), o.Description)
	dst = binary.AppendUvarint(dst, uint64(len(o.Resources)))
	for i := range o.Resources {
		r := &o.Resources[i]
		dst = binary.BigEndian.AppendUint16(dst, r.ID)
		dst = append(dst, byte(r.Operations)|flags(r.Multiple, r.Mandatory), byte(r.Type))
		dst = wire.AppendText(wire.AppendText(dst, r.Name), r.Range)
		dst = wire.AppendText(wire.AppendText(dst, r.Units), r.Description)
	}
	return dst
}

// ParseDefinition decodes the encoding written by Definition.Append, and returns ErrRecord for
// malformed data. The result does not refer to b.
func ParseDefinition(b []byte) (d Definition, err error) {
	f := wire.NewFields(b)
	if f.Byte() != definitionVersion {
		return d, ErrRecord
	}
	d = Definition{Created: f.Time(), Updated: f.Time()}
	o := &model.Object{ID: f.Uint16(), Version: version(&f), LwM2MVersion: version(&f)}
	bits := f.Byte()
	o.Multiple = bits&flagMultiple != 0
	o.Mandatory = bits&flagMandatory != 0
	o.Name = f.Text()
	o.URN = f.Text()
	o.Description = f.Text()
	count := f.Uvarint()
	if count > model.MaxDDFResources {
		return Definition{}, ErrRecord
	}
	last := -1
	for ; count > 0 && !f.CutOff(); count-- {
		r := model.Resource{ID: f.Uint16()}
		bits := f.Byte()
		kind := f.Byte()
		r.Operations = model.Operations(bits & 7)
		r.Multiple = bits&flagMultiple != 0
		r.Mandatory = bits&flagMandatory != 0
		r.Type = lwm2m.Kind(kind)
		r.Name = f.Text()
		r.Range = f.Text()
		r.Units = f.Text()
		r.Description = f.Text()
		if r.Type > lwm2m.KindCorelnk || int(r.ID) <= last {
			return Definition{}, ErrRecord
		}
		last = int(r.ID)
		o.Resources = append(o.Resources, r)
	}
	if f.Err() != nil {
		return Definition{}, ErrRecord
	}
	d.Object = o
	return d, nil
}

func version(f *wire.Fields) lwm2m.Version { return lwm2m.Version{Major: f.Byte(), Minor: f.Byte()} }
