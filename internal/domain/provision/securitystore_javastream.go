package provision

import (
	"unicode/utf16"
)

// The grammar of Java's Object Serialization Stream Protocol (Java Object Serialization
// Specification, section 6), as far as data without exceptions and resets needs it.

var javaMagic = []byte{0xac, 0xed, 0, 5}

const (
	tagNull       = 0x70
	tagReference  = 0x71
	tagClassDesc  = 0x72
	tagObject     = 0x73
	tagString     = 0x74
	tagArray      = 0x75
	tagClass      = 0x76
	tagBlock      = 0x77
	tagEndBlock   = 0x78
	tagLongBlock  = 0x7a
	tagLongString = 0x7c
	tagEnum       = 0x7e

	firstHandle = 0x7e0000

	flagWriteMethod    = 1
	flagSerializable   = 2
	flagExternalizable = 4
)

// maxDepth bounds objects within objects: a class that is unknown here may have any.
const maxDepth = 32

// javaClass describes objects.
type javaClass struct {
	name   string
	flags  byte
	fields []javaField
	super  *javaClass
}

type javaField struct {
	kind byte // of the type: B C D F I J S Z, L and [
	name string
}

// javaObject is an object of any class, with the fields of its superclasses.
type javaObject struct{ fields map[string]any }

// javaStream reads values: nil, string, bool, []byte, *javaObject and *javaClass are
// told apart, all else is passed over. After the first fault all is nil, and bad is set.
type javaStream struct {
	rest    []byte
	handles []any
	bad     bool
}

func (s *javaStream) fail() { s.bad, s.rest = true, nil }

func (s *javaStream) cut(n uint64) []byte {
	if n > uint64(len(s.rest)) {
		s.fail()
		return nil
	}
	b := s.rest[:n:n]
	s.rest = s.rest[n:]
	return b
}

func (s *javaStream) number(size uint64) (v uint64) {
	for _, c := range s.cut(size) {
		v = v<<8 | uint64(c)
	}
	return v
}

func (s *javaStream) byte() byte     { return byte(s.number(1)) }
func (s *javaStream) uint16() uint64 { return s.number(2) }
func (s *javaStream) uint32() uint64 { return s.number(4) }

// add gives the next handle to a value; it may be set later, by its index.
func (s *javaStream) add(v any) int {
	s.handles = append(s.handles, v)
	return len(s.handles) - 1
}

func (s *javaStream) reference() any {
	i := s.uint32() - firstHandle // wraps round where it is below
	if i >= uint64(len(s.handles)) {
		s.fail()
		return nil
	}
	return s.handles[i]
}

// value reads whatever stands next.
func (s *javaStream) value(depth int) any {
	if depth > maxDepth {
		s.fail()
		return nil
	}
	switch tag := s.byte(); tag {
	case tagNull:
	case tagReference:
		return s.reference()
	case tagString, tagLongString:
		size := s.uint16
		if tag == tagLongString {
			size = func() uint64 { return s.number(8) }
		}
		text := modifiedUTF8(s.cut(size()))
		s.add(text)
		return text
	case tagObject:
		return s.object(depth)
	case tagArray:
		return s.array(depth)
	case tagEnum:
		s.class(depth)
		i := s.add(nil)
		name := s.value(depth + 1)
		s.handles[i] = name
		return name
	case tagClass:
		c := s.class(depth)
		s.add(c)
		return c
	case tagClassDesc:
		return s.classBehind(tag, depth)
	default:
		s.fail()
	}
	return nil
}

// class reads the description of one, nil for none.
func (s *javaStream) class(depth int) *javaClass { return s.classBehind(s.byte(), depth) }

func (s *javaStream) classBehind(tag byte, depth int) *javaClass {
	if depth > maxDepth {
		s.fail()
		return nil
	}
	switch tag {
	case tagNull:
		return nil
	case tagReference:
		c, ok := s.reference().(*javaClass)
		if !ok {
			s.fail()
		}
		return c
	case tagClassDesc:
	default:
		s.fail()
		return nil
	}
	c := &javaClass{name: modifiedUTF8(s.cut(s.uint16()))}
	s.cut(8) // serialVersionUID
	s.add(c)
	c.flags = s.byte()
	for n := s.uint16(); n > 0 && !s.bad; n-- {
		f := javaField{kind: s.byte(), name: modifiedUTF8(s.cut(s.uint16()))}
		if f.kind == 'L' || f.kind == '[' {
			s.value(depth + 1) // its type
		}
		c.fields = append(c.fields, f)
	}
	s.annotation(depth)
	c.super = s.class(depth + 1)
	return c
}

// annotation is what a class writes beside its fields.
func (s *javaStream) annotation(depth int) {
	for !s.bad {
		switch s.peek() {
		case tagEndBlock:
			s.cut(1)
			return
		case tagBlock:
			s.cut(1)
			s.cut(uint64(s.byte()))
		case tagLongBlock:
			s.cut(1)
			s.cut(s.uint32())
		default:
			s.value(depth + 1)
		}
	}
}

func (s *javaStream) peek() byte {
	if len(s.rest) == 0 {
		s.fail()
		return 0
	}
	return s.rest[0]
}

func (s *javaStream) object(depth int) any {
	class := s.class(depth)
	o := &javaObject{fields: map[string]any{}}
	s.add(o)
	var chain []*javaClass // the superclass first
	for c := class; c != nil; c = c.super {
		if len(chain) > maxDepth { // one that is its own superclass
			s.fail()
			return nil
		}
		chain = append([]*javaClass{c}, chain...)
	}
	for _, c := range chain {
		if c.flags&flagExternalizable != 0 {
			s.annotation(depth)
			continue
		}
		for _, f := range c.fields {
			v := s.field(f.kind, depth)
			if s.bad {
				return nil
			}
			o.fields[f.name] = v
		}
		if c.flags&flagWriteMethod != 0 {
			s.annotation(depth)
		}
	}
	return o
}

func (s *javaStream) field(kind byte, depth int) any {
	switch kind {
	case 'Z':
		return s.byte() != 0
	case 'L', '[':
		return s.value(depth + 1)
	}
	s.cut(sizeOf(kind))
	return nil
}

// sizeOf is the size of a primitive value, bytes; more than there ever is for none.
func sizeOf(kind byte) uint64 {
	switch kind {
	case 'B', 'Z':
		return 1
	case 'C', 'S':
		return 2
	case 'F', 'I':
		return 4
	case 'D', 'J':
		return 8
	}
	return 1 << 62
}

func (s *javaStream) array(depth int) any {
	class := s.class(depth)
	i := s.add(nil)
	n := s.uint32()
	if class == nil || len(class.name) < 2 {
		s.fail()
		return nil
	}
	switch kind := class.name[1]; kind {
	case 'B':
		b := s.cut(n)
		if s.bad {
			return nil
		}
		s.handles[i] = b
		return b
	case 'L', '[':
		for ; n > 0 && !s.bad; n-- {
			s.value(depth + 1)
		}
	default:
		s.cut(min(n*sizeOf(kind), 1<<62))
	}
	return nil
}

// modifiedUTF8 is Java's: a zero is two bytes, and what is beyond 16 bits two surrogates
// of three bytes each. What is none of it becomes U+FFFD.
func modifiedUTF8(b []byte) string {
	units := make([]uint16, 0, len(b))
	for len(b) > 0 {
		switch c := b[0]; {
		case c < 0x80:
			units, b = append(units, uint16(c)), b[1:]
		case c>>5 == 6 && len(b) > 1:
			units, b = append(units, uint16(c&0x1f)<<6|uint16(b[1]&0x3f)), b[2:]
		case c>>4 == 14 && len(b) > 2:
			units, b = append(units, uint16(c)<<12|uint16(b[1]&0x3f)<<6|uint16(b[2]&0x3f)), b[3:]
		default:
			units, b = append(units, 0xfffd), b[1:]
		}
	}
	return string(utf16.Decode(units))
}
