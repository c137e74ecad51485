package endpoint

// maxMessage is the longest message that the device takes in its main session, in bytes; 0: any.
func (e *Endpoint) maxMessage() int {
	if s, _ := e.readable(); s != nil {
		return s.MaxMessage()
	}
	return 0
}
