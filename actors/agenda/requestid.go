package agenda

// RequestID is what the device recognises a request by. Work that must not be done twice stores it, so that the request
// can be repeated as a duplicate, also by another node.
type RequestID struct {
	MessageID uint16
	Token     string
}
