package dtls

import (
	"bytes"
	"encoding/hex"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/codec/dtlsrec"
	"dormouse/internal/testkit/suite"
)

func fragmentOf(body []byte, from, to int) []byte {
	m := dtlsrec.Handshake{Type: dtlsrec.ClientHello, Length: len(body), Offset: from, Fragment: to - from}
	return append(m.Append(nil), body[from:to]...)
}

func recordOf(fragments ...[]byte) []byte {
	return plain(dtlsrec.TypeHandshake, 0, slices.Concat(fragments...))
}

func TestFragmentsGetTheAnswerOfTheWholeHello(t *testing.T) {
	body := helloBody(1, nil)
	a, b, c := fragmentOf(body, 0, 20), fragmentOf(body, 20, 40), fragmentOf(body, 40, len(body))
	for name, datagrams := range map[string][][]byte{
		"in order":        {recordOf(a), recordOf(b), recordOf(c)},
		"reversed":        {recordOf(c), recordOf(b), recordOf(a)},
		"repeated":        {recordOf(a), recordOf(a), recordOf(c), recordOf(b)},
		"overlapping":     {recordOf(a), recordOf(fragmentOf(body, 10, 45)), recordOf(c)},
		"in one datagram": {slices.Concat(recordOf(a), recordOf(b), recordOf(c))},
		"in one record":   {recordOf(a, b, c)},
		"after a reboot":  {recordOf(fragmentOf(helloBody(2, nil), 0, 40)), recordOf(a), recordOf(b), recordOf(c)},
	} {
		inBubble(t, nil, func(t *testing.T, n *network) {
			for _, datagram := range append(datagrams, helloRecord(0, 0, body)) {
				n.front.Receive(pathOf(1), datagram)
			}
			if sent := n.sent(pathOf(1)); len(sent) != 2 || !bytes.Equal(sent[0], sent[1]) {
				t.Errorf("%s: sent % x", name, sent)
			}
		})
	}
}

func TestFragmentsAreBounded(t *testing.T) {
	inBubble(t, nil, func(t *testing.T, n *network) {
		body := helloBody(1, nil)
		completes := func(peer int) bool {
			n.front.Receive(pathOf(peer), recordOf(fragmentOf(body, 20, len(body))))
			return len(n.sent(pathOf(peer))) == 1
		}
		const peers = 2 * maxPartialHellos
		for peer := range peers {
			n.front.Receive(pathOf(peer), recordOf(fragmentOf(body, 0, 20)))
		}
		if kept := len(n.front.fragments.byPath); kept != maxPartialHellos || completes(0) || !completes(peers-1) {
			t.Errorf("%d hellos are kept, or not the newest ones", kept)
		}
		<-time.After(fragmentTimeout + time.Second)
		if completes(peers - 2) {
			t.Error("a fragment was used after its timeout")
		}
	})
}

// With this MTU and all its ciphers OpenSSL cuts both of its hellos.
func TestOpenSSLClientWithSmallMTU(t *testing.T) {
	suite.Integration(t)
	n, address := listen(t, nil)
	out := sClient(t, "GOOD MORNING", "-connect", address.String(), "-mtu", "256", "-cipher", "ALL:@SECLEVEL=0",
		"-psk", hex.EncodeToString(testKey), "-psk_identity", "device-1")
	n.front.fragments.mu.Lock()
	defer n.front.fragments.mu.Unlock()
	if !strings.Contains(out, "GOOD MORNING") || n.front.fragments.oldest < 2 {
		t.Errorf("%d hellos came in fragments, and the client printed:\n%s", n.front.fragments.oldest, out)
	}
}
