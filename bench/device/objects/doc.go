// Package objects holds the data of a simulated device: its object instances and resources, with stored and measured
// values. Package bench/device/access decides what a server may do with them.
//
//	Profile (shared) ── definitions, types, the instances as they leave the factory
//	   │
//	   └─▶ Tree (one device) ─▶ Object 3303 ─▶ *Instance 0 ─▶ Resource 5700 = Signal "temperature"
//	                                               immutable: a write puts a changed copy into the tree
//
// Devices of one [Profile] share every instance that nobody has written, so that ten thousand of them fit into a
// process. Measured values are functions of the device's seed and the time. They therefore cost no memory, and past
// values can be read too.
//
// # Water meters
//
// A simulated water meter packs its readings as instance 1 of OMA's object 10266, in the layout of the reference
// firmware (ots-m2m/sew-lwm2m-reference-design). Apart from CBOR, it shares no code with the server's parser. Its times
// are Unix seconds.
package objects
