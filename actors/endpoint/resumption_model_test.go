package endpoint

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/actors/nodeenv"
	"dormouse/actors/session"
	"dormouse/codec/coap"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/seedtest"
	"dormouse/internal/testkit/storetest"
	"dormouse/internal/testkit/suite"
)

// resumptionModel adds resumed handshakes, late and repeated Establish events, backups and restores to sessionModel.
type resumptionModel struct {
	*sessionModel
	// skipsNumbers gives each repetition of an Establish its own sequence numbers, as a node does. Without it, the model
	// shows what the endpoint guarantees by itself, and so repeats no full handshake that it has forgotten.
	skipsNumbers bool

	handshakes []*finishedHandshake // whose events may still arrive
	wasInUse   map[*finishedHandshake]bool
	backup     *storetest.Store
	resumed    int
	rejected   int
}

// No pair of key and nonce is used twice, across retransmissions, late and repeated Establish events, failed commits,
// the loss of a node and restores. A restart and a failover look the same to an endpoint: it is loaded from the store.
func TestNoNonceIsUsedTwiceWithResumption(t *testing.T) {
	suite.Integration(t)
	runs, resumed, rejected := 200, 0, 0
	if testing.Short() {
		runs = 40
	}
	for range runs {
		seed := seedtest.Next(t)
		m := &resumptionModel{sessionModel: newSessionModel(t, seed), skipsNumbers: seed%2 == 0}
		m.wasInUse = map[*finishedHandshake]bool{}
		for range 250 {
			m.step()
		}
		if _, finding, found := strings.Cut(m.out.String(), "AUDIT"); found {
			t.Fatalf("seed %d%s", seed, strings.SplitN(finding, "\n", 2)[0])
		}
		resumed, rejected = resumed+m.resumed, rejected+m.rejected
	}
	if resumed < runs || rejected < runs {
		t.Errorf("only %d resumptions were committed and %d rejected", resumed, rejected)
	}
}

func (m *resumptionModel) step() {
	m.start()
	switch n := m.random.IntN(100); {
	case n < 4 || n < 14 && m.resumable() == nil:
		m.begin(m.fullHandshake(m.random.IntN(4) > 0, m.random.IntN(2) == 0))
	case n < 14:
		h := m.resumedHandshake(m.random.IntN(2) == 0)
		h.event.Resumption.TakeTurn(m.now.Add(-time.Duration(m.random.IntN(3)) * time.Minute)) // the nodes' clocks differ
		m.begin(h)
	case n < 26 && len(m.handshakes) > 0:
		m.post(m.handshakes[max(0, len(m.handshakes)-1-m.random.IntN(4))])
	case n < 28:
		m.backup = m.store.Clone()
	case n < 30 && m.backup != nil:
		m.restore()
	default:
		m.sessionModel.step()
	}
	if !m.skipsNumbers {
		m.handshakes = slices.DeleteFunc(m.handshakes, m.isForgotten)
	}
}

func (m *resumptionModel) begin(h *finishedHandshake) {
	m.handshakes = append(m.handshakes, h)
	if m.random.IntN(4) > 0 { // otherwise its event is delayed
		m.post(h)
	}
}

// isForgotten reports whether h is a full handshake that was committed, and of which the endpoint has no trace left.
func (m *resumptionModel) isForgotten(h *finishedHandshake) bool {
	r := m.resumable()
	return !h.event.IsResumed && m.wasInUse[h] && !m.isInUse(h) && (r == nil || r.ID != h.event.Resumption.ID)
}

// post delivers the event of a handshake, and lets the device provoke a response in the session that it then has.
func (m *resumptionModel) post(h *finishedHandshake) {
	isInUse := m.isInUse(h)
	err := h.post()
	if m.skipsNumbers {
		h.established.Sent += 1 << 14
		delete(m.counted, h.device) // a session that was replaced and starts again has a new replay window
	}
	switch {
	case errors.Is(err, ErrCredentials) && isInUse:
		m.t.Fatalf("the repeated Establish of the session in use is rejected: %v", err)
	case errors.Is(err, ErrCredentials):
		m.rejected++
	case err == nil && h.event.IsResumed:
		m.resumed++
	}
	if m.isInUse(h) {
		m.device, m.wasInUse[h] = h.device, true
		m.say(coap.POST, "rd/"+m.location())
	}
}

func (m *resumptionModel) isInUse(h *finishedHandshake) bool {
	var c Contact
	s := m.storedSession(&c)
	secrets, _ := h.established.Secrets.Derive()
	return s != nil && bytes.Equal(s.Secrets.KeyBlock, secrets.KeyBlock)
}

// storedSession reads the contact record into c, and returns its session or nil.
func (m *resumptionModel) storedSession(c *Contact) *session.Session {
	key := wire.EndpointKey(m.env.Key.Endpoint(testName))
	record, _, _ := m.store.Get(m.shard.ID, wire.ClassContact, key, nil)
	if c.Parse(record) != nil || c.Session == nil {
		return nil
	}
	sealed := c.Secret
	if c.SecretApart {
		sealed, _, _ = m.store.Get(m.shard.ID, wire.ClassSecret, key, nil)
	}
	secret, _ := m.env.Seal.Open(nil, sealed, nodeenv.SealPlace(wire.ClassContact, key))
	s, err := session.ParseSecret(secret)
	if err != nil || s.ParseState(c.Session) != nil {
		m.t.Fatalf("the stored session cannot be read: %v", err)
	}
	return s
}

// restore goes back to the backup, and adjusts it as package backup does. No event outlives the nodes.
func (m *resumptionModel) restore() {
	m.store, m.handshakes, m.now = m.backup.Clone(), nil, m.now.Add(time.Minute)
	m.env.State = m.store
	m.store.DeleteClass(wire.ClassResumption)
	var c Contact
	if s := m.storedSession(&c); s != nil {
		if !s.SkipAhead(m.now) {
			m.t.Fatal("the session cannot skip ahead")
		}
		c.Session = s.AppendState(nil)
		m.store.Put(m.shard.ID, wire.ClassContact, wire.EndpointKey(m.e.id), c.Append(nil))
	}
	clear(m.counted) // the effects of records have been undone
	m.dies()
}
