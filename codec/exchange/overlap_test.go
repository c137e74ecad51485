package exchange

import (
	"strings"
	"testing"
	"time"

	"dormouse/codec/coap"
)

// Each step of a script is a block such as A0, or an event. A body has three blocks. Bodies A, B and C differ in all of
// them, and body D has the first block of A.
func TestGuardedUpload(t *testing.T) {
	blockOf := func(name byte, number int) string {
		if name == 'D' && number == 0 {
			name = 'A'
		}
		return strings.Repeat(string([]byte{name, byte('0' + number)}), 8)
	}
	for _, c := range []struct {
		script      string
		keepsTokens bool
		want        string // the completed bodies
	}{
		{script: "A0 A1 A2 B0 B1 B2", want: "AB"},
		{script: "A0 B0 A1 B1 A2 B2"},
		{script: "A0 B0 B1 A1 B2 A2"},
		{script: "A0 B0 C0 A1 B1 C1 A2"},
		{script: "A0 A1 D0 D1 A2 D2"},
		{script: "A0 B0 A1 B1", keepsTokens: true},
		{script: "A0 B0 B1 B2", keepsTokens: true, want: "B"},
		{script: "A0 B0 B1 B0 B1 B2", want: "B"},
		{script: "A0 A1 A0 A1 A2", want: "A"},
		{script: "A0 wait B0 B1 B2", want: "B"},
		{script: "A0 restart B0 B1 B2", want: "B"},
		{script: "A0 restart A1 A2", want: "A"},
		{script: "A0 restart A1 B0 B1 A2"},
	} {
		var upload GuardedUpload
		now, got := time.Unix(1e9, 0), ""
		for i, step := range strings.Fields(c.script) {
			switch step {
			case "wait":
				now = now.Add(MaxTransmitWait)
				continue
			case "restart":
				upload.Abandon()
				continue
			}
			name, number := step[0], int(step[1]-'0')
			m := &coap.Message{Code: coap.POST, Token: []byte{name, byte(i)}, Payload: []byte(blockOf(name, number))}
			if c.keepsTokens {
				m.Token = m.Token[:1]
			}
			m.AddUint(coap.OptBlock1, []uint32{0x08, 0x18, 0x20}[number])
			if body, done, _ := upload.Handle(now, m, 1<<10); done {
				if got += step[:1]; string(body) != blockOf(name, 0)+blockOf(name, 1)+blockOf(name, 2) {
					t.Errorf("%s: %s completes the body %s", c.script, step, body)
				}
			}
		}
		if got != c.want {
			t.Errorf("%s: the bodies %q are completed, want %q", c.script, got, c.want)
		}
	}
}
