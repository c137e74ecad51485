package exchange

import (
	"bytes"
	"errors"
	"strings"
	"testing"
	"time"

	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
)

func limitedWrite(limit, size int) *Request {
	return &Request{
		Method: coap.PUT, Path: "10241/0/1", Format: lwm2m.FormatOpaque, Accept: lwm2m.FormatNone, Observe: NoObserve,
		Token: []byte("8 bytes!"), Payload: bytes.Repeat([]byte("payload"), size)[:size], MaxMessage: limit,
	}
}

// Every payload arrives in messages within the limit, and in one wherever it fits one.
func TestRequestsKeepToTheLimit(t *testing.T) {
	const overhead = 4 + 8 + 10 + 2 + 1
	for _, limit := range []int{63, 64, 256, 511, 512, 1024, 1060, 4096} {
		for _, size := range []int{1, 16, 17, limit - overhead, limit - overhead + 1, 900, 1024, 1025, 5000} {
			var c Client
			var mids MIDs
			var got []byte
			req, messages := limitedWrite(limit, size), 0
			out := c.Start(time.Time{}, req, &mids, 0)
			for ; out.Result == nil; messages++ {
				m, a := out.Send[0], Answer{Code: coap.Changed}
				if got = append(got, m.Payload...); len(got) < size {
					a.Code = coap.Continue
				}
				if length(m) > limit {
					t.Fatalf("%d bytes within %d: a message of %d", size, limit, length(m))
				}
				out, _ = c.Handle(time.Time{}, Reply(m, a, nil), &mids)
			}
			if out.Result.Outcome != Answered || !bytes.Equal(got, req.Payload) || (messages == 1) != (size <= min(1024, limit-overhead)) {
				t.Errorf("%d bytes within %d: %d came in %d messages; %+v", size, limit, len(got), messages, out.Result)
			}
		}
	}
}

func TestDeviceWithoutBlocksIsNotSentTooMuch(t *testing.T) {
	var c Client
	var mids MIDs
	out := c.Start(time.Time{}, limitedWrite(512, 900), &mids, 0)
	refusal := &coap.Message{Type: coap.Acknowledgement, Code: coap.BadOption, MessageID: out.Send[0].MessageID, Token: out.Send[0].Token}
	if out, _ = c.Handle(time.Time{}, refusal, &mids); len(out.Send) != 0 || out.Result.Response.Code != coap.BadOption {
		t.Errorf("%+v", out)
	}
}

func TestRequestThatFitsNoRecord(t *testing.T) {
	var c Client
	req := limitedWrite(64, 0)
	req.Queries = []string{strings.Repeat("q", 64)}
	if out := c.Start(time.Time{}, req, new(MIDs), 0); len(out.Send) != 0 || !errors.Is(out.Result.Err, ErrTooLarge) || c.Busy() {
		t.Errorf("%+v", out)
	}
}

func TestClipDiagnostic(t *testing.T) {
	encode := func(code coap.Code, text string) []byte {
		b, _ := (&coap.Message{Type: coap.Acknowledgement, Code: code, Payload: []byte(text)}).Append(nil)
		return b
	}
	for limit, want := range map[int]string{0: "aéb", 9: "aéb", 8: "aé", 7: "a", 5: "", 4: ""} {
		if got := ClipDiagnostic(encode(coap.BadRequest, "aéb"), limit); !bytes.Equal(got, encode(coap.BadRequest, want)) {
			t.Errorf("within %d: % x", limit, got)
		}
	}
	if value := encode(coap.Content, "value"); !bytes.Equal(ClipDiagnostic(value, 6), value) {
		t.Error("a value was cut")
	}
}

func TestBlockSizeWithin(t *testing.T) {
	for limit, want := range map[int]int{0: 1024, 63: 16, 512: 256, 1024: 512, 2048: 1024} {
		if got := BlockSizeWithin(limit); got != want {
			t.Errorf("within %d: %d", limit, got)
		}
	}
}
