// Package query reads and writes LwM2M's three small lists of names and values: the parameters of a Register or Update,
// the notification attributes of a Write-Attributes, and the arguments of an Execute. The first two are carried in
// Uri-Query options.
//
//	ep=node&lt=86400&lwm2m=1.1&b=U&Q     Registration
//	pmin=10&pmax=60&gt                   []Attribute: a bare name removes
//	7,0='https://www.omaspecworks.org'   []Argument
//
// Every option is one string, not percent-encoded. Parsing promises to keep
// what it does not know. Rules that depend on the version of the enabler or on
// the path are separate (Registration.Validate, CheckAttributes), because the
// parser does not know either.
package query
