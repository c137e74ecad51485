package coap

import (
	"bytes"
	"encoding/hex"
	"errors"
	"strings"
	"testing"
)

// The first two are from RFC 8323, figures 5 and 11. The others lie on both sides of each longer form of the length.
var frameCases = map[string]Message{
	"01437f": {Code: Valid, Token: []byte{0x7f}},
	"01e242": {Code: Ping, Token: []byte{0x42}},

	"c045ff" + strings.Repeat("00", 11):      {Code: Content, Payload: make([]byte, 11)},
	"d00045ff" + strings.Repeat("00", 12):    {Code: Content, Payload: make([]byte, 12)},
	"d0ff45ff" + strings.Repeat("00", 267):   {Code: Content, Payload: make([]byte, 267)},
	"e0000045ff" + strings.Repeat("00", 268): {Code: Content, Payload: make([]byte, 268)},
}

func decodeHexFrame(t testing.TB, text string) []byte {
	t.Helper()
	frame, err := hex.DecodeString(text)
	if err != nil {
		t.Fatal(err)
	}
	return frame
}

func TestFrames(t *testing.T) {
	for text, m := range frameCases {
		want := decodeHexFrame(t, text)
		if got, err := m.AppendFrame(nil); !bytes.Equal(got, want) || err != nil {
			t.Errorf("encoded %x, want %s: %v", got, text, err)
		}
		frame, err := ParseFrame(want)
		var got Message
		if err = errors.Join(err, Parse(frame.AppendDatagram(nil, Confirmable, 7), &got)); err != nil {
			t.Fatalf("%s: %v", text, err)
		}
		if got.Code != m.Code || !got.Is(m.Token) || !bytes.Equal(got.Payload, m.Payload) || got.MessageID != 7 {
			t.Errorf("%s: parsed %+v", text, got)
		}
		for n := range want {
			if _, err := ParseFrame(want[:n]); !errors.Is(err, ErrFormat) {
				t.Errorf("%s: the first %d bytes gave %v", text, n, err)
			}
		}
	}
}

func TestFrameLen(t *testing.T) {
	if n, err := FrameLen(decodeHexFrame(t, "f8ffffffff")); n != 1<<32-1+65805+5+1+8 || err != nil {
		t.Errorf("the longest frame has %d bytes: %v", n, err)
	}
	if _, err := FrameLen([]byte{0x09}); !errors.Is(err, ErrFormat) {
		t.Errorf("a token of 9 bytes gave %v", err)
	}
}

func TestSignals(t *testing.T) {
	for text, want := range map[string]struct {
		size       uint32
		diagnostic string
		isInvalid  bool
	}{
		"00e1":                             {},
		"68e1010203040506070824ffffffff20": {size: 1<<32 - 1}, // as Anjay sends it
		"10e160":                           {},                // an unknown elective option
		"10e110":                           {isInvalid: true}, // an unknown critical option
		"10e124":                           {isInvalid: true}, // a value is missing
		"10e1d0":                           {isInvalid: true}, // an extended delta is missing
		"50e52101ff6e6f":                   {diagnostic: "no"},
	} {
		frame, err := ParseFrame(decodeHexFrame(t, text))
		if err != nil {
			t.Fatalf("%s: %v", text, err)
		}
		got, err := frame.Signal()
		if (err != nil) != want.isInvalid || got.MaxMessageSize != want.size || string(got.Diagnostic) != want.diagnostic {
			t.Errorf("%s: %+v, %v", text, got, err)
		}
	}
}

func FuzzFrame(f *testing.F) {
	for text := range frameCases {
		f.Add(decodeHexFrame(f, text))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		frame, err := ParseFrame(data)
		if err != nil {
			return
		}
		_, _ = frame.Signal() // it must not panic
		var first, second Message
		if Parse(frame.AppendDatagram(nil, Confirmable, 1), &first) != nil {
			return
		}
		encoded, encodeErr := first.AppendFrame(nil)
		frame, err = ParseFrame(encoded)
		if err = errors.Join(encodeErr, err, Parse(frame.AppendDatagram(nil, Confirmable, 1), &second)); err != nil {
			t.Fatal(err)
		}
		if again, _ := second.AppendFrame(nil); !bytes.Equal(again, encoded) {
			t.Errorf("%x became %x", encoded, again)
		}
	})
}
