package endpoint

import (
	"fmt"
	"strings"
	"testing"

	"dormouse/actors/firmware"
	"dormouse/codec/coap"
	"dormouse/codec/dtlsrec"
	"dormouse/codec/wire"
)

// pullWorld is a device with a session, whose job is in the stage Pull.
type pullWorld struct {
	*world
	first *clientSession
	asked []DownloadAnswer
	mid   int
}

type clientSession struct {
	*secured
	peer string
}

type noFirmwareHost struct{ FirmwareHost }

func (noFirmwareHost) ResolveImage(firmware.ImageRequest) {}

const (
	getBlock    = "GET path=f/token"
	newRegister = "POST path=rd query=lwm2m=1.1 ct=40 payload=</5/0>"
	unknownPath = "GET path=none"
)

func newPullWorld(t *testing.T) *pullWorld {
	w := &pullWorld{world: newWorld(t)}
	w.env.Firmware = noFirmwareHost{}
	w.env.Download = func(c DownloadClient, m *coap.Message) {
		answer, _ := (&coap.Message{Type: coap.Acknowledgement, Code: coap.Content, MessageID: m.MessageID}).Append(nil)
		w.asked = append(w.asked, DownloadAnswer{c, answer})
	}
	w.giveKey(1)
	w.first = w.connect(1)
	w.say(w.first, newRegister, "2.01")
	w.handle(&Submit{Text: "fwupdate meter;2;coaps://localhost/image", Reply: func(OperationView, error) {}})
	w.e.firmware().Job().Stage = firmware.Pull
	w.handle(Tick{})
	return w
}

func (w *pullWorld) giveKey(key byte) {
	w.handle(&SetCredentials{Endpoint: testName, Identity: "psk-1", Key: []byte{key}, Replace: true, Reply: func([]string, error) {}})
}

func (w *pullWorld) connect(port int) *clientSession {
	peer := fmt.Sprintf("[2001:db8::1]:%d", port)
	w.handshake(peer, true, 0)
	return &clientSession{w.device, peer}
}

// say sends a request, expects an answer in the same session or for "" none, and returns what happened.
func (w *pullWorld) say(s *clientSession, request, want string) string {
	w.t.Helper()
	w.out.Reset()
	w.mid++
	w.device, w.asked = s.secured, nil
	plain, _ := w.parseMessage("CON " + strings.Replace(request, " ", fmt.Sprintf(" mid=%d ", w.mid), 1)).Append(nil)
	w.deliver(s.peer, s.seal(dtlsrec.TypeApplicationData, plain))
	for _, answer := range w.asked {
		w.handle(&answer)
	}
	got := w.out.String()
	if strings.Contains(got, "send ACK "+want) != (want != "") || strings.Contains(got, "AUDIT") {
		w.t.Fatalf("%s from %s, want %q:\n%s", request, s.peer, want, got)
	}
	return got
}

func (w *pullWorld) sidesAreStored() bool {
	_, found, _ := w.store.Get(w.shard.ID, wire.ClassSideSessions, wire.EndpointKey(w.e.id), nil)
	return found
}

func TestSideSessionStoresNoBlock(t *testing.T) {
	w := newPullWorld(t)
	second, commits := w.connect(2), 0
	for block := range 1000 {
		if block == 500 {
			w.e = nil // a crash; the audit finds a nonce that is used again
		}
		commits += strings.Count(w.say(second, getBlock, "2.05"), "commit")
	}
	if commits != 3 {
		t.Errorf("%d commits, want one for the first request, and a range of numbers before and after the crash", commits)
	}
	w.say(w.first, unknownPath, "4.04")
	w.device = second.secured
	w.deliver(second.peer, second.seal(dtlsrec.TypeAlert, []byte{1, 0}))
	if w.sidesAreStored() || !strings.Contains(w.out.String(), "send alert close_notify") {
		t.Errorf("the session is kept, or its close_notify is not answered:\n%s", w.out.String())
	}
	w.say(w.first, unknownPath, "4.04")
}

func TestWhichSessionStays(t *testing.T) {
	for name, play := range map[string]func(w *pullWorld, download *clientSession){
		"a device that registers in a new session has left the first": func(w *pullWorld, download *clientSession) {
			third := w.connect(3)
			w.e = nil
			w.say(third, newRegister, "2.01")
			w.e = nil
			w.out.Reset()
			if w.deliver(third.peer, third.sent[0]); strings.Contains(w.out.String(), "send") {
				w.t.Errorf("a replay is answered:\n%s", w.out.String())
			}
			w.say(third, unknownPath, "4.04")
			w.say(w.first, unknownPath, "")
			w.say(download, getBlock, "2.05")
		},
		"a session that began with a download may become the main one": func(w *pullWorld, download *clientSession) {
			w.say(download, newRegister, "2.01")
			w.say(download, getBlock, "2.05")
			w.say(w.first, unknownPath, "")
		},
		"a handshake from the first address replaces at once": func(w *pullWorld, download *clientSession) {
			w.connect(1)
			w.say(w.first, unknownPath, "")
			w.say(download, getBlock, "2.05")
		},
		"there is one of each kind": func(w *pullWorld, download *clientSession) {
			unused, again := w.connect(3), w.connect(4)
			w.say(unused, getBlock, "")
			w.say(again, getBlock, "2.05")
			w.say(download, getBlock, "")
			w.say(w.first, unknownPath, "4.04")
		},
		"the download outlives the first session": func(w *pullWorld, download *clientSession) {
			w.deliver(w.first.peer, w.first.seal(dtlsrec.TypeAlert, []byte{1, 0}))
			w.say(download, getBlock, "2.05")
		},
		"another key ends all": func(w *pullWorld, download *clientSession) {
			w.e = nil
			w.giveKey(2)
			w.say(download, getBlock, "")
		},
		"after the pull a handshake replaces all": func(w *pullWorld, download *clientSession) {
			w.e.firmware().Job().Stage = firmware.Ready
			w.connect(3)
			w.say(download, getBlock, "")
			w.say(w.first, unknownPath, "")
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newPullWorld(t)
			download := w.connect(2)
			w.say(download, getBlock, "2.05")
			play(w, download)
		})
	}
}

func TestEachSessionHasItsOwnRecordLimit(t *testing.T) {
	w := newPullWorld(t)
	w.recordLimit = 512
	second := w.connect(2)
	w.e = nil // a crash
	for s, want := range map[*clientSession]int{w.first: 0, second: 511} {
		if w.say(s, getBlock, "2.05"); w.asked[0].Client.MaxMessage != want {
			t.Errorf("%s takes %d bytes, want %d", s.peer, w.asked[0].Client.MaxMessage, want)
		}
	}
}
