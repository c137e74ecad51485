// Package provision reads, validates and writes the configuration that an operator enters for a device.
//
//	CSV   Reader ─┐                              ┌─ AppendJSON (no keys)
//	              ├─▶ Device, or Faults by field ─┼─ AppendRecord (no keys), AppendKeys (to be sealed)
//	JSON  Parse ──┘         one table             └─ Schema, Template, Markdown: what operators read
//
// One table lists all fields, each with its column, JSON name, type, unit, range, default and description, and whether
// it is required. All code that reads, checks, writes or explains a field is driven by this table, so that a field is
// added in one place. An absent field is distinguished from a zero value.
//
// The package performs no I/O except through the io.Reader that it is given. It does not know which names and
// identities other devices have.
//
// # Invalid input
//
// All faults of a [Device] are reported, not only the first. An invalid line of a file does not affect the other lines.
// No fault quotes a value, because a key may be in the wrong column, and a [Key] does not print itself.
//
// # Files of other servers
//
// A [SecurityStore] reads devices from the files of other LwM2M servers, so that a fleet can move to dormouse with its
// pre-shared keys.
//
//	Leshan    JSON of its security API, records of its Redis store, or the file of its
//	          demo server, which is a Java serialization stream
//	Wakaama   the accounts file of its bootstrap server, an INI file
//
// It returns lines as a [Reader] does, and validates them by the same rules. Raw public keys, certificates and OSCORE
// are faults of their line. If the rest of a file cannot be read, the error says where the reading stopped.
package provision
