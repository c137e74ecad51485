package session

import (
	"testing"

	"dormouse/codec/dtlsrec"
)

func TestReplies(t *testing.T) {
	message := func(kind dtlsrec.HandshakeType, offset int) string {
		return string(dtlsrec.Handshake{Type: kind, Length: 2, Offset: offset, Fragment: 1}.Append(nil)) + "x"
	}
	for name, c := range map[string]struct {
		kind           dtlsrec.ContentType
		payload, reply string
		ends           bool
	}{
		"close_notify":   {dtlsrec.TypeAlert, "\x01\x00", "\x01\x00", true},
		"fatal alert":    {dtlsrec.TypeAlert, "\x02\x14", "", true},
		"renegotiation":  {dtlsrec.TypeHandshake, message(dtlsrec.ClientHello, 0), "\x01\x64", false},
		"later fragment": {dtlsrec.TypeHandshake, message(dtlsrec.ClientHello, 1), "", false},
		"Finished again": {dtlsrec.TypeHandshake, message(dtlsrec.Finished, 0), "", false},
	} {
		device, s := start(t, established(dtlsrec.CCM8, true, nil))
		contents, err := s.Open(device.send(c.kind, c.payload))
		if err != nil || len(contents) != 1 {
			t.Fatalf("%s: %d contents, %v", name, len(contents), err)
		}
		reply, kind := "", dtlsrec.TypeAlert
		if record := contents[0].Reply; record != nil {
			reply, kind, _ = device.hear(record)
		}
		if reply != c.reply || kind != dtlsrec.TypeAlert || s.Ended() != c.ends {
			t.Errorf("%s: reply %x of type %v, ended %v", name, reply, kind, s.Ended())
		}
	}
}
