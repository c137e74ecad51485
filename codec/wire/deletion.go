package wire

import "dormouse/codec/ids"

// DeletionPrefix returns the start of the keys of a tenant's records of ClassDeletion. The management tenant is "".
func DeletionPrefix(tenant string) []byte { return append([]byte(tenant), 0) }

// DeletionKey returns the key of the record of ClassDeletion that a tenant has for an endpoint name.
func DeletionKey(tenant string, e ids.Endpoint) []byte {
	return append(DeletionPrefix(tenant), EndpointKey(e)...)
}
