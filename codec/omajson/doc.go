// Package omajson reads and writes the JSON format of LwM2M 1.0, application/vnd.oma.lwm2m+json (11543; OMA Core 1.0
// section 6.4.4). Servers must still read it, and 1.0 devices understand it. It is SenML's draft with one object around
// the records:
//
//	{"bn":"/3/0/","bt":1320067464,"e":[{"n":"0","sv":"Dormouse"},{"n":"9","v":95,"t":-5}]}
//
// Values are v (number), sv (String, and Opaque in padded base64), bv
// (Boolean), ov (object link). Only the model tells an Opaque from a String.
package omajson
