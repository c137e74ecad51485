// Package securitystore reads the devices out of what other LwM2M servers keep of them,
// so that a fleet can move here with its pre-shared keys.
//
//	Leshan    JSON of its security API, records of its Redis store, or the file of its
//	          demo server, which is a Java serialization stream
//	Wakaama   the accounts file of its bootstrap server, an INI file
//
// It promises lines as provision.Reader gives them: judged by the same rules, a bad one
// costs no other, and no fault quotes a value. A file that cannot be read on ends with an
// error that says where. Raw public keys, certificates and OSCORE are faults of their line.
package securitystore
