package remote

import (
	"bytes"
	"encoding/hex"
	"errors"
	"log/slog"
	"net/netip"
	"reflect"
	"strings"
	"testing"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/core/owner"
)

// requests are the golden bytes of docs/formats/calls.md.
var requests = []struct {
	name  string
	bytes []byte
	hex   string
}{
	{"get", (&getRequest{0x0102, wire.ClassContact, true, []byte("key")}).append(nil), "01" + "0102" + "68" + "01" + "6b6579"},
	{"find", (&findRequest{wire.ClassOnce, []ids.Shard{1, 0x203}, []byte("key")}).append(nil), "01" + "78" + "02" + "0001" + "0203" + "6b6579"},
	{"scan", (&scanRequest{1, wire.ClassOperation, true, true, 129, []byte("a"), []byte("b")}).append(nil), "01" + "0001" + "6f" + "07" + "8101" + "0161" + "62"},
	{"scan to the end", (&scanRequest{1, wire.ClassOperation, false, false, 512, nil, nil}).append(nil), "01" + "0001" + "6f" + "00" + "8004" + "00"},
	{"sign", appendSign(nil, signChange{sign: wire.SecureSign(netip.MustParseAddrPort("192.0.2.1:5684")), id: 0x0102030405060708}),
		"01" + "00" + "41" + "0102030405060708" + "00000000000000000000ffffc0000201" + "1634"},
	{"clear", appendSign(nil, signChange{sign: wire.CIDSign(ids.CID{1, 2, 3, 4, 5, 6, 7, 8}), id: 9, clear: true}), "01" + "01" + "43" + "0000000000000009" + "0102030405060708"},
}

func TestRequestsAreGolden(t *testing.T) {
	for _, tc := range requests {
		if got := hex.EncodeToString(tc.bytes); got != tc.hex {
			t.Errorf("%s: %s, want %s", tc.name, got, tc.hex)
		}
	}
	ev := endpoint.Establish{Session: newSession(t, "i", ids.CID{1, 2, 3, 4, 5, 6, 7, 8}), Path: testPath, Serial: 300}
	const want = "01" + "0102030405060708" + "ac02" + "0c" + "0280" + "c0000201" + "1634" + "c6336407" +
		"39" + "0101" + "c0a8" + "7365637265742121" + "7365637265742121" + "7365637265742121" + "7365637265742121" + "7365637265742121" +
		"0102030405060708" + "020102" + "0169" + "10" + "45" + "03" + "0000000000000001"
	got := appendEstablish(nil, 0x0102030405060708, &ev)
	if text := hex.EncodeToString(got); text != want {
		t.Errorf("establish: %s, want %s", text, want)
	}
	id, again, err := parseEstablish(got[1:])
	if err != nil || id != 0x0102030405060708 || again.Path != testPath || again.Serial != 300 || again.Session.Identity != "i" {
		t.Errorf("%v, %+v, %v", id, again, err)
	}
	for n := range got[1:] {
		if _, _, err := parseEstablish(got[1:][:n]); err == nil {
			t.Errorf("establish cut at %d", n)
		}
	}
}

// TestStrangeRequests are told so, with nothing of what is in them.
func TestStrangeRequests(t *testing.T) {
	inTime(t, func(w *world) {
		for name, tc := range map[string]struct {
			kind    byte
			request string
		}{
			"nothing": {owner.KindGet, ""}, "another version": {owner.KindGet, "\x02secret"}, "another kind": {99, "\x01secret"},
			"get of a shard that there is not": {owner.KindGet, "\x01\x00\x08h\x00secret"}, "the system's": {owner.KindGet, "\x01\x08\x00h\x00secret"},
			"no JSON": {owner.KindMethod, "\x01{secret"}, "another method": {owner.KindMethod, "\x01" + `{"method":"x","args":"secret"}`},
			"arguments of another type": {owner.KindMethod, "\x01" + `{"method":"addCredentials","args":{"credentials":"secret"}}`},
			"no shard":                  {owner.KindMethod, "\x01" + `{"method":"createObject","args":{"shard":8,"change":{}}}`},
		} {
			answer, err := w.nodes[0].router.Serve(background, 2, tc.kind, []byte(tc.request))
			var coded interface{ Code() uint16 }
			if answer != nil || !errors.As(err, &coded) || coded.Code() != 1 || strings.Contains(err.Error(), "secret") {
				t.Errorf("%s: %q, %v", name, answer, err)
			}
		}
		lonely := owner.NewDoor(owner.Options{Cluster: w.nodes[0], Env: w.nodes[0].env, Logger: slog.New(slog.DiscardHandler)})
		if answer, err := lonely.Serve(background, 2, owner.KindMethod, []byte("\x01{}")); err != nil || answer[0] != 0x12 {
			t.Errorf("before it is joined: %x, %v", answer, err)
		}
	})
}

// FuzzRequests: what is read is written again as it was, and nothing panics.
func FuzzRequests(f *testing.F) {
	for i, tc := range requests {
		f.Add([]byte{owner.KindGet, owner.KindFind, owner.KindScan, owner.KindScan, owner.KindSign, owner.KindSign}[i], tc.bytes)
	}
	f.Add(owner.KindMethod, []byte("\x01"+`{"method":"updateObject","args":{"id":1,"change":{"name":"x"}}}`))
	f.Add(owner.KindEstablish, appendEstablish(nil, 1, &endpoint.Establish{Session: newSession(f, "i", ids.CID{}), Path: testPath}))
	f.Fuzz(func(t *testing.T, kind byte, request []byte) {
		if len(request) == 0 || request[0] != owner.Version {
			return
		}
		body := request[1:]
		var again []byte
		switch kind {
		case owner.KindGet:
			if q, err := parseGet(body); err == nil {
				again = q.append(nil)
			}
		case owner.KindScan:
			if q, err := parseScan(body); err == nil {
				back, err := parseScan(q.append(nil)[1:])
				if err != nil || !reflect.DeepEqual(back, q) {
					t.Fatalf("%x became %+v", request, q)
				}
			}
			_, _, _ = parseRecords(body)
		case owner.KindFind:
			if q, err := parseFind(body); err == nil {
				back, err := parseFind(q.append(nil)[1:])
				if err != nil || !reflect.DeepEqual(back, q) {
					t.Fatalf("%x became %+v", request, q)
				}
			}
		case owner.KindSign:
			if c, err := parseSign(body); err == nil && c.at.IsZero() { // the age of a claim grows
				again = appendSign(nil, c)
			}
		case owner.KindEstablish:
			if id, ev, err := parseEstablish(body); err == nil {
				_, _, err := parseEstablish(appendEstablish(nil, id, &ev)[1:])
				if err != nil {
					t.Fatalf("%x cannot be read again: %v", request, err)
				}
			}
		case owner.KindMethod:
			d := owner.NewDoor(owner.Options{Cluster: &node{w: &world{}}, Env: &endpoint.Env{Shards: shards}, Logger: slog.New(slog.DiscardHandler)})
			if answer, err := d.Serve(background, 2, kind, request); err == nil && answer[0] == 0x10 {
				t.Fatalf("%q is carried out by nobody", request)
			}
		}
		if again != nil && !bytes.Equal(again, request) {
			t.Fatalf("%x became %x", request, again)
		}
	})
}
