package dtls

import (
	"bytes"
	"errors"
	"testing"

	"dormouse/codec/dtlsrec"
	"dormouse/codec/wire"
)

func TestEitherKeyOfARotation(t *testing.T) {
	for key, serial := range map[string]uint64{"new": 2, "old": 1, "neither": 0} {
		inBubble(t, func(_ *network, o *Options) {
			o.Keys = func(wire.ReturnPath, []byte) ([]Credential, error) {
				return []Credential{{Key: []byte("new"), Endpoint: "a", Serial: 2}, {Key: []byte("old"), Endpoint: "a", Serial: 1}}, nil
			}
		}, func(t *testing.T, n *network) {
			s := newScript(t, n, "psk")
			s.psk, s.fragment = []byte(key), 7
			if answers := s.run(); serial == 0 {
				s.wantRefusal(answers, WrongKey, dtlsrec.DecryptError)
			} else if !s.finished(answers) || n.sessions[s.path].Serial != serial || len(n.failed) != 0 {
				t.Errorf("%s: sessions %+v, failed %+v", key, n.sessions, n.failed)
			}
		})
	}
}

func TestKeyCannotBeRead(t *testing.T) {
	broken := errors.New("no disk")
	inBubble(t, func(_ *network, o *Options) {
		o.Keys = func(wire.ReturnPath, []byte) ([]Credential, error) { return nil, broken }
	}, func(t *testing.T, n *network) {
		s := newScript(t, n, "psk")
		s.wantRefusal(s.run(), Internal, dtlsrec.InternalError)
		if len(n.front.admission.prefixes) != 0 || !errors.Is(n.failed[0].Err, broken) {
			t.Errorf("counted against %v; failed %+v", n.front.admission.prefixes, n.failed)
		}
	})
}

func TestMalformedFlightsWithPSK(t *testing.T) {
	for name, change := range map[string]func(*script){
		"bytes behind the identity": changeBody(dtlsrec.ClientKeyExchange, appendByte),
		"too long an identity":      changeBody(dtlsrec.ClientKeyExchange, func([]byte) []byte { return appendVector(nil, make([]byte, 1025)) }),
		"wrong Finished":            changeBody(dtlsrec.Finished, flipLastBit),
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, nil, func(t *testing.T, n *network) {
				s := newScript(t, n, "psk")
				change(s)
				s.wantRefusal(s.run(), Broken, dtlsrec.HandshakeFailure)
			})
		})
	}
}

func TestRecordLimits(t *testing.T) {
	fragment := func(code byte) []byte { return []byte{0, extFragmentLength, 0, 1, code} }
	size := func(n int) []byte { return []byte{0, extRecordSizeLimit, 0, 2, byte(n >> 8), byte(n)} }
	for name, c := range map[string]struct {
		offer, answer []byte
		limit         int
	}{
		"512":           {fragment(1), fragment(1), 512},
		"4096":          {fragment(4), fragment(4), 4096},
		"unknown code":  {fragment(5), nil, 0},
		"record size":   {size(700), size(16384), 700},
		"both":          {append(size(700), fragment(1)...), size(16384), 700},
		"no real limit": {size(16385), nil, 0},
		"too low":       {size(63), nil, 0},
	} {
		inBubble(t, nil, func(t *testing.T, n *network) {
			s := newScript(t, n, "psk")
			s.extensions = c.offer
			if !s.finished(s.run()) || n.sessions[s.path].RecordLimit != c.limit || !bytes.HasSuffix(s.server[0], append([]byte{0, extExtendedMaster, 0, 0}, c.answer...)) {
				t.Errorf("%s: ServerHello % x, sessions %+v", name, s.server[0], n.sessions)
			}
		})
	}
}
