// Package nodestest provides helpers for testing payload formats: a text form with one line for each node, an object
// model that covers the specification's test vectors, and payloads that are truncated at every byte.
//
//	/3/0/9 Integer 95 @1320067464.5
//	 path  kind  value  stamp, where there is one
package nodestest
