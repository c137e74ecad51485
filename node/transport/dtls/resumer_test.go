package dtls

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"dormouse/actors/session"
	"dormouse/codec/dtlsrec"
	"dormouse/codec/ids"

	"github.com/pion/dtls/v2/pkg/crypto/prf"
)

var (
	errPassing = errors.New("the shard has no leader")
	errLasting = errors.New("the credentials have changed")

	// cidOffer is the extension with which a resumer asks for Connection IDs.
	cidOffer = append([]byte{0, extConnectionID, 0, 9, 8}, "clientid"...)
)

// resumingServer is a network whose front resumes sessions. It fails its test if a nonce is used twice.
type resumingServer struct {
	*network
	stored map[ids.SessionID]*session.Resumption
	// lookupErrors and commitErrors are the results of the next calls. Further calls succeed.
	lookupErrors, commitErrors []error

	attempts  []Established // all calls of Commit
	committed []Established // those that have succeeded
	results   []ResumptionResult
	nonces    map[string]string // the record for each key block and sequence number
	issued    uint32
	randoms   byte
}

func withResumingServer(t *testing.T, scenario func(t *testing.T, v *resumingServer)) {
	v := &resumingServer{stored: map[ids.SessionID]*session.Resumption{}, nonces: map[string]string{}}
	inBubble(t, v.configure, func(t *testing.T, _ *network) { scenario(t, v) })
}

func (v *resumingServer) configure(n *network, o *Options) {
	v.network = n
	withCertificates(n, o)
	o.Resume, o.Commit, o.Deliver, o.Audit = v.lookUp, v.store, n.uplink, v.audit
	o.Transient = func(err error) bool { return errors.Is(err, errPassing) }
	o.Events.Resumption = func(r ResumptionResult) { v.results = append(v.results, r) }
	o.NewSessionID = func() (id ids.SessionID) {
		v.issued++
		binary.BigEndian.PutUint32(id[:], v.issued)
		return id
	}
}

func takeFirst(list *[]error) (err error) {
	if len(*list) > 0 {
		err, *list = (*list)[0], (*list)[1:]
	}
	return err
}

func (v *resumingServer) lookUp(id ids.SessionID) (*session.Resumption, string, error) {
	if err := takeFirst(&v.lookupErrors); err != nil {
		return nil, "", err
	}
	if v.stored[id] == nil {
		return nil, "", ErrUnknownSession
	}
	return new(*v.stored[id]), "resumed-endpoint", nil
}

func (v *resumingServer) store(e Established, done func(error)) {
	v.mu.Lock()
	v.attempts = append(v.attempts, e)
	err := takeFirst(&v.commitErrors)
	v.mu.Unlock()
	if err != nil {
		done(err)
		return
	}
	v.committed = append(v.committed, e)
	if e.Resumption != nil {
		v.stored[e.Resumption.ID] = e.Resumption
	}
	v.commit(e, done)
}

func nonceOf(keyBlock []byte, sequence uint64) string {
	return fmt.Sprintf("%x/%d", keyBlock, sequence)
}

func (v *resumingServer) audit(keyBlock []byte, _ uint16, sequence uint64, record []byte) {
	v.mu.Lock()
	defer v.mu.Unlock()
	nonce := nonceOf(keyBlock, sequence)
	if before, isUsed := v.nonces[nonce]; isUsed && before != string(record) {
		v.t.Errorf("the sequence number %d is used twice with one key", sequence)
	}
	v.nonces[nonce] = string(record)
}

// pass lets time go by. Taking the lock orders what the test has done so far before the callbacks of the front's timers.
func (v *resumingServer) pass(d time.Duration) {
	v.mu.Lock()
	elapsed := time.After(d)
	v.mu.Unlock()
	<-elapsed
	v.quiet()
}

// resumer is a script that can offer a session ID, use Connection IDs and finish an abbreviated handshake.
type resumer struct {
	*script
	v       *resumingServer
	kind    string
	random  byte
	offered []byte // a session ID
	// edit changes the body of each hello, and may be nil.
	edit func(hello []byte) []byte

	sessionID        []byte // of the ServerHello
	isResumed        bool
	isServerVerified bool // the server's Finished of an abbreviated handshake was right
}

// newClient returns a client of one of scriptKinds, with an address and a random value of its own.
func (v *resumingServer) newClient(t *testing.T, kind string, hasCID bool) *resumer {
	v.randoms++
	c := &resumer{script: newScript(t, v.network, kind), v: v, kind: kind, random: v.randoms}
	c.path = pathOf(int(c.random))
	if hasCID {
		c.extensions = slices.Concat(c.extensions, cidOffer)
	}
	c.change = func(message dtlsrec.HandshakeType, body []byte) []byte {
		if message != dtlsrec.ClientHello {
			return body
		}
		body = slices.Concat(body[:2], bytes.Repeat([]byte{c.random}, 32), []byte{byte(len(c.offered))}, c.offered, body[35:])
		if c.edit != nil {
			body = c.edit(body)
		}
		return body
	}
	return c
}

// returningClient makes a full handshake, and returns a client at a new address that offers its session.
func (v *resumingServer) returningClient(t *testing.T, kind string, hasCID bool) *resumer {
	t.Helper()
	first := v.newClient(t, kind, hasCID)
	if !first.finished(first.connect()) {
		t.Fatalf("the full handshake has failed: %+v", v.failed)
	}
	v.attempts, v.committed, v.done = nil, nil, nil
	return first.again()
}

// again returns a client at a new address that offers the session of c.
func (c *resumer) again() *resumer {
	next := c.v.newClient(c.t, c.kind, false)
	next.extensions, next.offered, next.master = c.extensions, c.sessionID, c.master
	return next
}

// session returns the stored session that c offers.
func (c *resumer) session() *session.Resumption { return c.v.stored[ids.SessionID(c.offered)] }

// connect makes a whole handshake, and returns the responses to the client's last flight.
func (c *resumer) connect() [][]byte { return c.send(c.respond(c.greet())...) }

// respond returns the client's records that follow the server's first flight, in a full or an abbreviated handshake.
func (c *resumer) respond(flight [][]byte) [][]byte {
	c.t.Helper()
	records := recordsOf(c.t, flight...)
	if len(records) < 2 {
		c.t.Fatalf("% x is not the server's first flight; failures: %+v", flight, c.v.failed)
	}
	hello := messagesOf(c.t, records[:1])[0]
	r := reader{rest: hello[dtlsrec.HandshakeHeaderLen+34:]}
	c.sessionID = r.vector(1)
	if at := len(hello) - len(cidOffer); bytes.HasPrefix(hello[at:], cidOffer[:5]) {
		c.cid = hello[at+5:]
	}
	c.isResumed = len(c.offered) > 0 && bytes.Equal(c.sessionID, c.offered)
	if !c.isResumed {
		return c.answer(flight)
	}
	c.server, c.transcript = [][]byte{hello}, append(message(dtlsrec.ClientHello, c.sequence, c.hello), hello...)
	c.expandMaster()
	theirs := message(dtlsrec.Finished, c.sequence+1, must(prf.VerifyDataServer(c.master, c.transcript, sha256.New)))
	c.isServerVerified = slices.Equal(c.decrypt(dtlsrec.TypeHandshake, flight), []string{string(theirs)})
	c.transcript = append(c.transcript, theirs...)
	changeCipher := c.record(dtlsrec.TypeChangeCipherSpec, 0, []byte{1})
	ours := must(prf.VerifyDataClient(c.master, c.transcript, sha256.New))
	return append([][]byte{changeCipher}, c.addMessage(dtlsrec.Finished, ours)...)
}

// decrypt returns the contents of the records of a type that are encrypted for the client.
func (c *resumer) decrypt(want dtlsrec.ContentType, datagrams [][]byte) (contents []string) {
	for _, record := range recordsOf(c.t, datagrams...) {
		h, fragment, _, _ := dtlsrec.ParseHeader(record, 8)
		content, t, err := c.cipher.Open(nil, h, fragment)
		if err == nil && t == want && (c.cid != nil) == (string(h.CID) == "clientid") {
			contents = append(contents, string(content))
		}
	}
	return contents
}

func (c *resumer) data(text string) []byte {
	return c.record(dtlsrec.TypeApplicationData, 1, []byte(text))
}

// wantEchoes checks the application data among the server's datagrams.
func (c *resumer) wantEchoes(datagrams [][]byte, want ...string) {
	c.t.Helper()
	if got := c.decrypt(dtlsrec.TypeApplicationData, datagrams); !slices.Equal(got, want) {
		c.t.Errorf("the session has echoed %q, want %q", got, want)
	}
}

// wantOneSession checks that exactly one session has been committed, and that it works.
func (c *resumer) wantOneSession() {
	c.t.Helper()
	if v := c.v; len(v.committed) != 1 || len(v.done) != 1 || v.done[0].IsResumed != c.isResumed {
		c.t.Fatalf("%d sessions, done %+v, failures %+v", len(v.committed), v.done, v.failed)
	}
	if c.isResumed && !c.isServerVerified {
		c.t.Error("the server's Finished is wrong")
	}
	c.wantEchoes(c.send(c.data("ping")), "PING")
}

func (c *resumer) wantEncryptedAlert(datagrams [][]byte, d dtlsrec.AlertDescription) {
	c.t.Helper()
	want := string(dtlsrec.Alert{Level: dtlsrec.Fatal, Description: d}.Append(nil))
	if len(datagrams) != 1 || !slices.Equal(c.decrypt(dtlsrec.TypeAlert, datagrams), []string{want}) {
		c.t.Errorf("% x is not the encrypted alert %v", datagrams, d)
	}
}
