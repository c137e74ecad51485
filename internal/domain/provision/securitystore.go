package provision

import (
	"errors"
	"fmt"
)

// ErrSecurityStore is wrapped where a file is not of the format that it is taken for, or ends in
// the middle.
var ErrSecurityStore = errors.New("the file")

// SecurityStore is a file that is read device by device.
type SecurityStore struct {
	judge *Judge
	entry func() (entry, error) // io.EOF behind the last
}

// entry is what a file says of one device.
type entry struct {
	number  int
	device  []Text
	servers [][]Text
	faults  []Fault
}

// Next is the next device; io.EOF behind the last. After any other error, which wraps
// ErrSecurityStore, nothing follows.
func (s *SecurityStore) Next() (Line, error) {
	e, err := s.entry()
	if err != nil {
		return Line{}, err
	}
	return s.judge.Line(e.number, e.device, e.servers, e.faults...), nil
}

func malformed(format string, args ...any) error {
	return fmt.Errorf("%w %s", ErrSecurityStore, fmt.Sprintf(format, args...))
}

// fault is one of a field; columns are the names that its readers know.
func fault(column, name, reason string) Fault {
	return Fault{Column: column, Name: name, Reason: reason}
}

func notYet(what string) Fault {
	return fault("securityMode", "securityMode", "is "+what+", which is not supported yet")
}

// psk are the fields of a device with a pre-shared key in hex digits.
func psk(endpoint, identity, key string) []Text {
	return []Text{{Name: "endpointId", Value: endpoint}, {Name: "securityMode", Value: "PSK"},
		{Name: "lwm2mPskId", Value: identity}, {Name: "lwm2mPskKey", Value: key}}
}

// rpk are the fields of a device with a raw public key, a SubjectPublicKeyInfo in hex digits.
func rpk(endpoint, key string) []Text {
	return []Text{{Name: "endpointId", Value: endpoint}, {Name: "securityMode", Value: "RPK"}, {Name: "rawPublicKey", Value: key}}
}

// certified are the fields of a device with a certificate. Its CA is not in the file.
func certified(endpoint string) []Text {
	return []Text{{Name: "endpointId", Value: endpoint}, {Name: "securityMode", Value: "X509"}}
}
