package remote

import (
	"bytes"
	"encoding/hex"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/session"
	"dormouse/codec/dtlsrec"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/core/owner"
)

type goldenEstablish struct {
	event endpoint.Establish
	hex   string
}

// goldenEstablishes are the calls that have the optional fields, or a TLS session.
func goldenEstablishes(t testing.TB) map[string]goldenEstablish {
	overTLS, err := session.NewTLS([]byte{0xaa, 0xbb})
	if err != nil {
		t.Fatal(err)
	}
	overDTLS := newSession(t, "i", ids.CID{1, 2, 3, 4, 5, 6, 7, 8})
	r := &session.Resumption{
		ID: ids.SessionID{0x20, 15: 1}, Suite: dtlsrec.CCM8, Identity: "i", Serial: 300, Created: time.UnixMilli(1000), Turn: 2,
	}
	const head, path = "01" + "0102030405060708" + "ac02", "0c" + "0280" + "c0000201" + "1634" + "c6336407"
	rest := "00" + "56" + "0100" + "20000000000000000000000000000001" + strings.Repeat("00", 48+8) + "c0a8" + "0000" + "0169" + "00" +
		"ac02" + "d00f" + "02" + path + "39" + "0101" + "c0a8" + strings.Repeat("7365637265742121", 5) +
		"0102030405060708" + "020102" + "0169" + "10" + "45" + "03" + "0000000000000001"
	event := func(isResumed, wantsToResume bool) endpoint.Establish {
		return endpoint.Establish{
			Session: overDTLS, Path: testPath, Serial: 300, Resumption: r, IsResumed: isResumed, WantsToResume: wantsToResume,
		}
	}
	stream := wire.ReturnPath{Peer: netip.MustParseAddrPort("192.0.2.1:5684"), Listener: wire.SecureListener, Stream: 7}
	return map[string]goldenEstablish{
		"TLS with an age": {
			endpoint.Establish{Session: overTLS, Path: stream, Serial: 300, Age: 100 * time.Millisecond},
			head + "00" + "00" + "64" + "00" + "0c" + "2080c0000201163400000007" + "03" + "02aabb" + "20",
		},
		"a session ID":    {event(false, false), head + "00" + "00" + rest},
		"resumed":         {event(true, false), head + "00" + "01" + rest},
		"wants to resume": {event(false, true), head + "00" + "02" + rest},
		"TLS":             {endpoint.Establish{Session: overTLS, Path: testPath, Serial: 300}, head + path + "03" + "02aabb" + "20"},
	}
}

func TestExtendedEstablishIsGolden(t *testing.T) {
	for name, tc := range goldenEstablishes(t) {
		raw := appendEstablish(nil, 0x0102030405060708, &tc.event)
		if got := hex.EncodeToString(raw); got != tc.hex {
			t.Errorf("%s: %s, want %s", name, got, tc.hex)
		}
		id, read, err := parseEstablish(raw[1:])
		if err != nil || !bytes.Equal(appendEstablish(nil, id, &read), raw) {
			t.Errorf("%s: %+v, %v", name, read, err)
		}
		for cut := range raw[1:] {
			if _, _, err := parseEstablish(raw[1:][:cut]); err == nil {
				t.Errorf("%s: %d bytes are accepted", name, cut)
			}
		}
		raw[12] |= 4 // an unknown flag
		if _, _, err := parseEstablish(raw[1:]); err == nil && tc.event.Resumption != nil {
			t.Errorf("%s: an unknown flag is accepted", name)
		}
	}
}

func FuzzParseEstablish(f *testing.F) {
	for _, tc := range goldenEstablishes(f) {
		f.Add(appendEstablish(nil, 1, &tc.event)[1:])
	}
	f.Fuzz(func(t *testing.T, request []byte) {
		id, ev, err := parseEstablish(request)
		if err != nil {
			return
		}
		if ev.Session == nil || (ev.IsResumed || ev.WantsToResume) && ev.Resumption == nil {
			t.Fatalf("%x is read as the incomplete event %+v", request, ev)
		}
		written := appendEstablish(nil, id, &ev)
		id, ev, err = parseEstablish(written[1:])
		if err != nil || !bytes.Equal(appendEstablish(nil, id, &ev), written) {
			t.Fatalf("%x is written as %x, which is read as %+v, %v", request, written, ev, err)
		}
	})
}

// The endpoint may have stored a try whose response is lost, and may have sent records in its session.
func TestEachTryToEstablishHasItsOwnSequenceNumbers(t *testing.T) {
	inTime(t, func(w *world) {
		name, n := w.nameIn("d", 2), w.nodes[0]
		if _, _, err := n.backend.Credentials().Add(background, credentialsOfNode(name, "i", "k"), false); err != nil {
			t.Fatal(err)
		}
		var firsts []uint64
		w.set(func(_ ids.Node, kind byte, request []byte) (before, behind bool) {
			if kind != owner.KindEstablish {
				return false, false
			}
			_, ev, _ := parseEstablish(request[1:])
			h, _, _, _ := dtlsrec.ParseHeader(ev.Session.Seal(nil, []byte("x")), len(ev.Session.Peer))
			firsts = append(firsts, h.Sequence)
			return false, len(firsts) < 3
		})
		replied := make(chan error, 1)
		n.router.Establish(n.env.Key.Endpoint(name), &endpoint.Establish{
			Session: newSession(t, "i", w.cidIn(1)), Path: testPath, Serial: w.serial(name), Reply: func(err error) { replied <- err },
		})
		const first = 5 + session.Block
		if err := <-replied; err != nil || !slices.Equal(firsts, []uint64{first, first + numbersPerTry, first + 2*numbersPerTry}) {
			t.Errorf("the tries begin at %v: %v", firsts, err)
		}
	})
}
