package client

import (
	"strings"
	"testing"
	"time"

	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
	"dormouse/internal/domain/provision"
)

func TestARegisterStandsInForTheResponseToFinish(t *testing.T) {
	for steps, want := range map[string]string{
		"answer answer answer register":            "BootstrapEnd",
		"answer answer answer register-at-once":    "BootstrapEnd",
		"answer answer answer crash register":      "BootstrapEnd",
		"answer answer answer crash wait register": "BootstrapEnd",
		"answer answer answer":                     "BootstrapFailure",
		"answer answer register":                   "BootstrapFailure",
		"answer answer register answer":            "BootstrapFailure",
	} {
		w := newWorld(t)
		w.announce(provision.Device{Mode: provision.NoSec})
		w.deaf = true
		w.asks("bs", "ep="+testName)
		for step := range strings.FieldsSeq(steps) {
			if step != "register-at-once" {
				w.advance(100 * time.Millisecond)
			}
			switch step {
			case "answer":
				w.answersOne()
			case "crash":
				w.crash()
			case "wait":
				w.advance(2 * resumeAfter)
			default:
				w.register()
			}
		}
		w.asked = nil
		w.advance(5 * time.Minute)
		events := w.events()
		expect(t, steps, events[len(events)-1], want)
		if want == "BootstrapEnd" {
			expect(t, steps+": later requests", strings.Join(w.asked, ", "), "")
		}
	}
}

// register sends a Register to the LwM2M server.
func (w *world) register() {
	w.mid++
	m := &coap.Message{Code: coap.POST, MessageID: w.mid, Token: []byte{1}, Payload: []byte("</3/0>")}
	m.AddPath("rd")
	m.AddUint(coap.OptContentFormat, uint32(lwm2m.FormatLink))
	m.AddString(coap.OptUriQuery, "ep="+testName)
	m.AddString(coap.OptUriQuery, "lwm2m=1.1")
	w.path.Listener = 0
	w.says(m)
	w.path.Listener = wire.BootstrapListener
}
