package streamstest_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/coder/websocket"

	"dormouse/actors/changelog"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/api/access"
	"dormouse/node/service/dataout/streams"
	"dormouse/node/service/login"
)

type bayeuxMessage struct {
	Channel, ClientID, Error string
	Data                     struct {
		RealtimeAction string
		Data           json.RawMessage
	}
}

func (w *world) parseBayeux(texts ...string) (all []bayeuxMessage) {
	w.Helper()
	for _, text := range texts {
		var some []bayeuxMessage
		w.check(json.Unmarshal([]byte(text), &some))
		all = append(all, some...)
	}
	return all
}

// sum words messages: a reply by its error or else its type, a change by channel, action and type.
func (w *world) sum(texts ...string) string {
	w.Helper()
	var words []string
	for _, m := range w.parseBayeux(texts...) {
		var data struct{ Type string }
		if meta, is := strings.CutPrefix(m.Channel, "/meta/"); is || m.Error != "" {
			words = append(words, cmp.Or(m.Error, meta))
		} else {
			_ = json.Unmarshal(m.Data.Data, &data) // a deletion has only an ID
			words = append(words, m.Channel+" "+m.Data.RealtimeAction+" "+cmp.Or(data.Type, string(m.Data.Data)))
		}
	}
	return strings.Join(words, "; ")
}

func meta(name, clientID, channel string) string {
	return fmt.Sprintf(`[{"channel":"/meta/%s","clientId":%q,"subscription":%q}]`, name, clientID, channel)
}

func handshakeWith(token, xsrf string) string {
	return fmt.Sprintf(`[{"channel":"/meta/handshake","ext":{"com.cumulocity.authn":{"token":%q,"xsrfToken":%q}}}]`, token, xsrf)
}

func (w *world) post(user, body string) string {
	w.Helper()
	return w.want(200, user, "POST", streams.RealtimePath+"/", body)
}

func (w *world) shakeHands(user string, channels ...string) string {
	w.Helper()
	id := w.parseBayeux(w.post(user, meta("handshake", "", "")))[0].ClientID
	for _, channel := range channels {
		w.equal(w.sum(w.post(user, meta("subscribe", id, channel))), "subscribe")
	}
	return id
}

func TestLongPolling(t *testing.T) {
	inWorld(t, func(w *world) {
		id := w.shakeHands("acme/ann", "/alarms/1")
		connect := func() string { return w.sum(w.post("acme/ann", meta("connect", id, ""))) }
		began := time.Now()
		if w.equal(connect(), "connect"); time.Since(began) != 30*time.Second {
			w.Fatalf("an empty connect was held for %v", time.Since(began))
		}

		// A channel gets only what happens after its subscription, and no gap for the time before.
		w.raise("acme", 5, "too early")
		w.raise("acme", 1, "a")
		w.post("acme/ann", meta("subscribe", id, "/alarms/*"))
		w.post("acme/ann", meta("subscribe", id, "/events/*"))
		w.raise("acme", 1, "b")
		w.remove("acme", 5, changelog.Events, "77")
		w.raise("other", 1, "foreign")
		w.restart()
		w.equal(connect(), `/alarms/1 CREATE a; /alarms/1 CREATE b; /events/5 DELETE "77"; connect`)

		// A connect that waits follows new subscriptions.
		var held inbox
		go func() { held.put(connect(), nil) }()
		held.take()
		w.post("acme/ann", meta("subscribe", id, "/measurements/2"))
		w.post("acme/ann", meta("unsubscribe", id, "/alarms/*"))
		w.raise("acme", 5, "unsubscribed")
		w.remove("acme", 2, changelog.Measurements, "88")
		w.equal(strings.Join(held.take(), ""), `/measurements/2 DELETE "88"; connect`)

		w.equal(w.sum(w.post("acme/ann", meta("disconnect", id, ""))), "disconnect")
		w.equal(connect(), "402::Unknown client")
	})
}

// Each step subscribes (+), unsubscribes (-) or raises an alarm of that type at the device 1. No poll lies between them.
func TestSwapOfChannels(t *testing.T) {
	inWorld(t, func(w *world) {
		for steps, want := range map[string]string{
			"+1 a +* -1 b":         "a b",
			"+* a +1 -* b":         "a b",
			"+2 a +1 b +* -1 c":    "b c",
			"+1 a +* -1 b +1 -* c": "a b c",
			"+2 a +* -2 b":         "b",
			"+1 a +2 -1 b":         "",
			"+1 +2 x +3 -1 a +1 b": "x b",
			"+1 +2 a -1 b +* c":    "c",
			"+1 a +* -1 -* b +1 c": "c",
		} {
			id := w.shakeHands("acme/ann")
			for step := range strings.FieldsSeq(steps) {
				if request := map[byte]string{'+': "subscribe", '-': "unsubscribe"}[step[0]]; request != "" {
					w.post("acme/ann", meta(request, id, "/alarms/"+step[1:]))
				} else {
					w.raise("acme", 1, step)
				}
			}
			got := strings.NewReplacer("/alarms/1 CREATE ", "", ";", "", "connect", "").Replace(w.sum(w.post("acme/ann", meta("connect", id, ""))))
			if strings.TrimSpace(got) != want {
				w.Errorf("%s: got %q, want %q", steps, got, want)
			}
		}
	})
}

func TestWildcardGetsNoMessageBesideThatOfAParent(t *testing.T) {
	inWorld(t, func(w *world) {
		id := w.shakeHands("acme/ann", "/alarmsWithChildren/*", "/alarmsWithChildren/4", "/alarms/*")
		end := w.relate(1, 4)
		w.raise("acme", 1, "a")
		end()
		w.raise("acme", 1, "b")
		w.equal(w.sum(w.post("acme/ann", meta("connect", id, ""))),
			"/alarmsWithChildren/4 CREATE a; /alarms/1 CREATE a; /alarmsWithChildren/1 CREATE b; /alarms/1 CREATE b; connect")
	})
}

func TestSessionOutlivesARestore(t *testing.T) {
	inWorld(t, func(w *world) {
		id := w.shakeHands("acme/ann", "/alarms/*")
		w.Stop()
		backup := time.Now()
		pass(24 * time.Hour)
		w.store.DeleteClass(wire.ClassChange)
		for shard := range ids.Shard(4) {
			var b wire.Batch
			w.check(w.store.Scan(shard, wire.ClassRealtime, nil, nil, false, func(key, value []byte) bool {
				b.Put(wire.ClassRealtime, key, streams.RestoreSession(value, backup, time.Now()))
				return true
			}))
			readers, err := changelog.AllReaders(w.store, shard)
			w.check(err)
			readers[0].Restore(&b, time.Now(), backup)
			w.store.Apply(shard, &b)
		}
		w.start()
		pass(time.Second)
		w.contains(w.post("acme/ann", meta("connect", id, "")), `{"channel":"/gaps"`)
		w.raise("acme", 1, "a")
		w.contains(w.sum(w.post("acme/ann", meta("connect", id, ""))), "/alarms/1 CREATE a")
	})
}

func TestLateSessionIsToldOfItsGap(t *testing.T) {
	inWorld(t, func(w *world) {
		id := w.shakeHands("acme/ann", "/alarms/*")
		pass(30 * time.Minute)
		w.raise("acme", 1, "lost")
		w.contains(w.post("acme/ann", meta("connect", id, "")), `{"channel":"/gaps"`, `"kinds":["alarms"]`)
		w.raise("acme", 1, "a")
		w.equal(w.sum(w.post("acme/ann", meta("connect", id, ""))), "/alarms/1 CREATE a; connect")
	})
}

func TestSessionBelongsToItsUser(t *testing.T) {
	inWorld(t, func(w *world) {
		id := w.shakeHands("acme/ann", "/alarms/*")
		w.raise("acme", 1, "a")
		for _, request := range []string{"connect", "subscribe", "unsubscribe", "disconnect"} {
			for _, user := range []string{"acme/bob", "other/ann"} {
				w.equal(w.sum(w.post(user, meta(request, id, "/alarms/*"))), "402::Unknown client")
			}
		}
		w.want(401, "", "POST", streams.RealtimePath, meta("connect", id, ""))
		w.want(401, "", "POST", streams.OlderRealtimePath, meta("connect", id, ""))
		w.contains(w.want(200, "acme/ann", "POST", streams.OlderRealtimePath, meta("subscribe", id, "/alarms/*")), `"successful":true`)
		s, _ := w.dial(streams.RealtimePath)
		s.say(meta("connect", id, ""))
		w.equal(w.sum(s.take()...), "402::Unknown client")

		_, narrow := w.tokenOfAnn(access.OperationRead, false)
		w.contains(w.post(narrow, meta("subscribe", id, "/events/*")), "403::", "data,read")
		w.contains(w.post(narrow, meta("connect", id, "")), "403::", `"reconnect":"none"`)
		for _, channel := range []string{"/alarm/*", "/alarms", "/alarms/x", "/alarms/01", "/*", ""} {
			w.contains(w.post("acme/ann", meta("subscribe", id, channel)), "400::The channel", "does not exist")
		}
		w.contains(w.post("acme/ann", `[{"channel":"/alarms/1","clientId":"`+id+`","data":{}}]`), "403::")
		w.equal(w.sum(w.post("acme/ann", meta("connect", id, ""))), "/alarms/1 CREATE a; connect")
	})
}

func TestSessionsEnd(t *testing.T) {
	inWorld(t, func(w *world) {
		oldest := w.shakeHands("acme/ann")
		pass(time.Second)
		for range 256 {
			w.shakeHands("acme/ann")
		}
		w.equal(w.sum(w.post("acme/ann", meta("connect", oldest, ""))), "402::Unknown client")
		w.shakeHands("other/ann")
		w.check(w.Realtime.RemoveTenant(w.Context(), "acme"))
		w.equal(fmt.Sprint(w.store.Count(wire.ClassRealtime)), "1")
		pass(2*time.Hour + time.Minute)
		w.equal(fmt.Sprint(w.store.Count(wire.ClassRealtime)), "0")
	})
}

func TestBayeuxSocket(t *testing.T) {
	inWorld(t, func(w *world) {
		s, _ := w.dial(streams.RealtimePath)
		s.say(handshakeWith(token("acme/ann"), ""))
		id := w.parseBayeux(s.take()...)[0].ClientID
		s.say(meta("subscribe", id, "/alarms/*"))
		s.say(meta("connect", id, ""))
		w.equal(w.sum(s.take()...), "subscribe")
		w.raise("acme", 1, "a")
		w.equal(w.sum(s.take()...), "/alarms/1 CREATE a")
		pass(20 * time.Minute)
		w.equal(w.sum(s.take()...), "connect")

		if w.restart(); websocket.CloseStatus(s.ended()) != websocket.StatusGoingAway {
			w.Fatalf("the socket has ended with %v", s.ended())
		}
		w.raise("acme", 1, "b")
		s, _ = w.dial(streams.RealtimePath)
		s.say(meta("connect", id, "")) // without a login, as CometD does
		w.equal(w.sum(s.take()...), "/alarms/1 CREATE b")

		next, _ := w.dial(streams.RealtimePath)
		next.say(meta("connect", id, ""))
		next.take()
		w.raise("acme", 1, "c")
		if w.equal(w.sum(next.take()...), "/alarms/1 CREATE c"); s.ended() == nil {
			w.Fatal("two sockets have one session")
		}

		w.changeAnn(access.UserChange{Password: new(access.Secret("another long word"))})
		if pass(10 * time.Second); websocket.CloseStatus(next.ended()) != websocket.StatusPolicyViolation {
			w.Fatalf("the socket has ended with %v", next.ended())
		}
		s, _ = w.dial(streams.RealtimePath)
		s.say(meta("connect", id, ""))
		w.equal(w.sum(s.take()...), "402::Unknown client")
	})
}

func TestLoginOfASocket(t *testing.T) {
	inWorld(t, func(w *world) {
		_, bearer := w.tokenOfAnn(access.DataRead, false)
		_, session := w.tokenOfAnn(access.DataRead, true)
		cookie, proof := "authorization="+session, login.Proof(access.Secret(session))
		const ours, local, denied = "http://localhost", "http://localhost:4200", "403::Handshake denied"
		for _, c := range []struct {
			token, xsrf, want string
			header            []string
		}{
			{bearer, "", "handshake", nil},
			{token("acme/ann"), "", "handshake", []string{"Origin", local}},
			{"", "", "handshake", []string{"Authorization", "Basic " + token("acme/ann")}},
			{"", proof, "handshake", []string{"Cookie", cookie, "Origin", ours}},
			{"", "", denied, nil},
			{token("acme/eve"), "", denied, nil},
			{"", "wrong", denied, []string{"Cookie", cookie, "Origin", ours}},
			{"", proof, denied, []string{"Cookie", cookie, "Origin", local}},
			{"", "", denied, []string{"Authorization", "Basic " + token("acme/ann"), "Origin", local}},
		} {
			s, _ := w.dial(streams.RealtimePath, c.header...)
			s.say(handshakeWith(c.token, c.xsrf))
			if got := w.sum(s.take()...); got != c.want || (s.ended() != nil) != (got == denied) {
				w.Errorf("%+v: %s, and the socket has ended with %v", c, got, s.ended())
			}
		}
		if _, status := w.dial(streams.RealtimePath, "Origin", "https://example.com"); status != http.StatusForbidden {
			w.Errorf("a page of the internet gets %d", status)
		}
		w.want(403, "", "POST", streams.RealtimePath, meta("handshake", "", ""), "Cookie", cookie)
		w.want(200, "", "POST", streams.RealtimePath, meta("handshake", "", ""), "Cookie", cookie, login.ProofHeader, proof)

		for range 64 {
			w.dial(streams.RealtimePath)
		}
		if _, status := w.dial(streams.RealtimePath); status != http.StatusServiceUnavailable {
			w.Errorf("one stranger too many gets %d", status)
		}
		pass(12 * time.Second)
		if _, status := w.dial(streams.RealtimePath); status != http.StatusSwitchingProtocols {
			w.Errorf("strangers have kept their places: %d", status)
		}
	})
}
