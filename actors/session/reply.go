package session

import "dormouse/codec/dtlsrec"

// replyToAlert ends the session if the alert says so. A close_notify is answered by ours
// (RFC 5246 section 7.2.1), a fatal alert by nothing.
func (s *Session) replyToAlert(alert dtlsrec.Alert) (record []byte) {
	if alert.Description == dtlsrec.CloseNotify {
		return s.Close(nil)
	}
	if alert.Ends() {
		s.end()
	}
	return nil
}

// replyToHandshake declines a renegotiation with a warning (RFC 7925 section 17), once for
// a ClientHello in fragments. The session goes on.
func (s *Session) replyToHandshake(payload []byte) (record []byte) {
	m, _, _, err := dtlsrec.ParseHandshake(payload)
	if err != nil || m.Type != dtlsrec.ClientHello || m.Offset != 0 {
		return nil
	}
	alert := dtlsrec.Alert{Level: dtlsrec.Warning, Description: dtlsrec.NoRenegotiation}
	return s.seal(nil, dtlsrec.TypeAlert, alert.Append(nil))
}
