package provision

import (
	"encoding/hex"
	"io"
)

// leshanJava is an array of SecurityInfo, as java.io.ObjectOutputStream wrote it.
type leshanJava struct {
	stream javaStream
	left   int
	number int
}

func openJava(file []byte) (*leshanJava, error) {
	f := &leshanJava{stream: javaStream{rest: file[len(javaMagic):]}}
	if tag := f.stream.byte(); tag != tagArray {
		return f, malformed("does not contain a list of devices")
	}
	class := f.stream.class(0)
	f.stream.add(nil) // the array itself
	f.left = int(f.stream.uint32())
	if f.stream.bad || class == nil || len(class.name) < 2 || class.name[1] != 'L' {
		return f, malformed("does not contain a list of devices")
	}
	return f, nil
}

func (f *leshanJava) next() (entry, error) {
	if f.left <= 0 {
		return entry{}, io.EOF
	}
	f.left--
	f.number++
	o, _ := f.stream.value(0).(*javaObject)
	if f.stream.bad || o == nil {
		return entry{}, malformed("cannot be read after device %d", f.number-1)
	}
	return o.entry(f.number), nil
}

// entry reads the fields of a SecurityInfo, whose class has another package and other
// fields in each release.
func (o *javaObject) entry(number int) entry {
	name, _ := o.fields["endpoint"].(string)
	id, found := o.fields["pskIdentity"].(string)
	if !found {
		id, _ = o.fields["identity"].(string)
	}
	key, _ := o.fields["preSharedKey"].([]byte)
	out := entry{number: number, device: []Text{{Name: "endpointId", Value: name}, {Name: "securityMode", Value: "NO_SEC"}}}
	x509, _ := o.fields["useX509Cert"].(bool)
	oscore, _ := o.fields["useOSCore"].(bool)
	switch {
	case key != nil:
		out.device = psk(name, id, hex.EncodeToString(key))
	case o.fields["rawPublicKey"] != nil:
		var encoded []byte
		if rep, isObject := o.fields["rawPublicKey"].(*javaObject); isObject { // a java.security.KeyRep
			encoded, _ = rep.fields["encoded"].([]byte)
		}
		out.device = rpk(name, hex.EncodeToString(encoded))
	case x509:
		out.device = certified(name)
	case oscore, o.fields["oscoreSetting"] != nil:
		out.faults = append(out.faults, notYet("OSCORE"))
	}
	return out
}
