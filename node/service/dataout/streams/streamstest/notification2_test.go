package streamstest_test

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/coder/websocket"

	"dormouse/actors/changelog"
	"dormouse/codec/wire"
	"dormouse/node/api/access"
	"dormouse/node/service/dataout/streams"
)

const (
	subscriptions = streams.SubscriptionsPath
	allAlarms     = `{"context":"tenant","subscription":"s","subscriptionFilter":{"apis":["alarms"]}}`
)

func (w *world) makeToken(user string) string {
	w.Helper()
	var made struct{ Token string }
	w.check(json.Unmarshal([]byte(w.want(200, user, "POST", streams.TokenPath, `{"subscriber":"c","subscription":"s","expiresInMinutes":600}`)), &made))
	return made.Token
}

// consume connects with a token, which must be answered with the status.
func (w *world) consume(token string, want int) *socket {
	w.Helper()
	s, status := w.dial(streams.ConsumerPath + "/?token=" + token)
	if status != want {
		w.Fatalf("a consumer gets %d, want %d", status, want)
	}
	return s
}

// frames returns the new frames by header, action and type, and their IDs.
func (s *socket) frames() (sum string, ackIDs []string) {
	var words []string
	for _, frame := range s.take() {
		var data struct{ Type string }
		lines := strings.Split(frame, "\n")
		s.w.check(json.Unmarshal([]byte(lines[4]), &data))
		words, ackIDs = append(words, lines[1]+" "+lines[2]+" "+data.Type), append(ackIDs, lines[0])
	}
	return strings.ReplaceAll(strings.Join(words, "; "), "/acme/alarms/1 CREATE ", ""), ackIDs
}

func (s *socket) wantFrames(want string) []string {
	s.w.Helper()
	got, ackIDs := s.frames()
	s.w.equal(got, want)
	return ackIDs
}

func TestConsumerGetsWhatItHasNotAcknowledged(t *testing.T) {
	inWorld(t, func(w *world) {
		w.want(201, "acme/ann", "POST", subscriptions, allAlarms)
		token := w.makeToken("acme/ann")
		claims, _ := base64.RawURLEncoding.DecodeString(strings.Split(token, ".")[1])
		w.contains(string(claims), `"sub":"c"`, `"topic":"acme/relnotif/s"`, fmt.Sprintf(`"exp":%d`, time.Now().Unix()+36000))
		w.raise("acme", 1, "before the first connection")

		s := w.consume(token, 101)
		w.consume(w.makeToken("acme/bob"), http.StatusConflict)
		w.raise("acme", 1, "a", "b", "c")
		first := s.wantFrames("a; b; c")
		s.say(first[0])
		s.say(first[2])
		s.say("no ID")
		s.conn.Close(websocket.StatusNormalClosure, "")

		pass(5 * time.Hour)
		w.raise("acme", 1, "d")
		w.restart()
		s = w.consume(token, 101)
		again := s.wantFrames("b; c; d")
		w.equal(again[0], first[1])
		for _, id := range again {
			s.say(id)
		}
		w.raise("acme", 1, slices.Repeat([]string{"x"}, 1002)...)
		_, ackIDs := s.frames()
		w.equal(fmt.Sprint(len(ackIDs)), "1000")
		s.say(ackIDs[500])
		s.wantFrames("x")

		s.say("unsubscribe_subscriber")
		if s.ended() == nil || w.store.Count(wire.ClassReader) != 0 {
			w.Fatal("the subscriber has not ended")
		}
		s = w.consume(token, 101)
		s.wantFrames("")
		w.want(422, "other/ann", "POST", streams.UnsubscribePath+"?token="+token, "")
		w.contains(w.want(200, "acme/bob", "POST", streams.UnsubscribePath+"?token="+token, ""), "DONE")
		if pass(2 * time.Second); s.ended() == nil || w.store.Count(wire.ClassReader) != 0 {
			w.Fatal("the subscriber has not ended")
		}
	})
}

func TestConsumerFollowsItsSubscriptions(t *testing.T) {
	inWorld(t, func(w *world) {
		token := w.makeToken("acme/ann")
		s := w.consume(token, 101)
		w.want(201, "acme/ann", "POST", subscriptions, allAlarms)
		w.raise("acme", 1, "a")
		pass(2 * time.Second)
		pending := s.wantFrames("a")

		w.want(201, "acme/ann", "POST", subscriptions, `{"context":"mo","source":{"id":"1"},"subscription":"s","subscriptionFilter":{"typeFilter":"'b' or 'c'"}}`)
		w.raise("acme", 1, "b") // both subscriptions want it
		w.remove("acme", 1, changelog.Measurements, "c")
		w.remove("acme", 1, changelog.Measurements, "d")
		w.remove("acme", 5, changelog.Measurements, "c")
		for _, id := range append(pending, s.wantFrames("b; /acme/measurements/1 DELETE c")...) {
			s.say(id)
		}
		s.conn.Close(websocket.StatusNormalClosure, "")

		w.want(204, "acme/ann", "DELETE", subscriptions+"?source=1", "")
		w.want(201, "acme/ann", "POST", subscriptions, `{"context":"mo","source":{"id":"2"},"subscription":"s","subscriptionFilter":{"apis":["events"]}}`)
		w.remove("acme", 2, changelog.Events, "e")
		w.consume(token, 101).wantFrames("/acme/events/2 DELETE e")

		w.want(204, "acme/ann", "DELETE", subscriptions+"?source=2", "")
		w.want(204, "acme/ann", "DELETE", subscriptions+"?context=tenant", "")
		w.equal(fmt.Sprint(w.store.Count(wire.ClassReader)), "0")
	})
}

func TestConsumerGetsTheAlarmsOfFormerChildren(t *testing.T) {
	inWorld(t, func(w *world) {
		w.want(201, "acme/ann", "POST", subscriptions, `{"context":"mo","source":{"id":"8"},"subscription":"s","subscriptionFilter":{"apis":["alarmsWithChildren"]}}`)
		token := w.makeToken("acme/ann")
		w.consume(token, 101).conn.Close(websocket.StatusNormalClosure, "")
		w.relate(4, 8)
		w.raise("acme", 1, "not yet a child")
		end := w.relate(1, 4)
		w.raise("acme", 1, "a")
		w.remove("acme", 1, changelog.Alarms, "a")
		end()
		w.raise("acme", 1, "no child any more")
		w.consume(token, 101).wantFrames("a; /acme/alarms/1 DELETE a")
	})
}

func TestConsumerEndsWithTheLastSubscription(t *testing.T) {
	inWorld(t, func(w *world) {
		for _, unacknowledged := range []int{0, 1001} {
			w.want(201, "acme/ann", "POST", subscriptions, allAlarms)
			s := w.consume(w.makeToken("acme/ann"), 101)
			w.raise("acme", 1, slices.Repeat([]string{"x"}, unacknowledged)...)
			s.take()
			w.want(204, "acme/ann", "DELETE", subscriptions+"?context=tenant", "")
			pass(2 * time.Second)
			w.contains(fmt.Sprint(s.ended()), "StatusPolicyViolation", "The last subscription")
		}
	})
}

func TestConsumerIsToldOfLosses(t *testing.T) {
	inWorld(t, func(w *world) {
		w.want(201, "acme/ann", "POST", subscriptions, allAlarms)
		w.Log.Retention.Unread = time.Minute
		token := w.makeToken("acme/ann")
		w.consume(token, 101).conn.Close(websocket.StatusNormalClosure, "")
		w.raise("acme", 1, "lost")
		w.raise("acme", 1, "lost too")
		pass(5 * time.Minute)
		w.raise("acme", 1, "a")
		w.consume(token, 101).wantFrames("/acme/gaps/1 CREATE ; a")
	})
}

func TestTokensEnd(t *testing.T) {
	for name, end := range map[string]func(w *world){
		"expired": func(*world) { pass(10 * time.Hour) },
		"user made again": func(w *world) {
			w.check(w.people.RemoveUser(w.Context(), root("acme"), "ann", 0))
			_, err := w.people.CreateUser(w.Context(), root("acme"), access.NewUser{Name: "ann", Roles: access.RoleTenantAdmin, Password: password})
			w.check(err)
		},
		"tenant made again": func(w *world) {
			w.check(w.people.RemoveTenant(w.Context(), root(access.Management), "acme", 0))
			w.addTenant("acme")
		},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				token := w.makeToken("acme/ann")
				pass(time.Second)
				end(w)
				w.consume(token, http.StatusUnauthorized)
			})
		})
	}
}

func TestNotificationRefusals(t *testing.T) {
	inWorld(t, func(w *world) {
		for members, cause := range map[string]string{
			`"context":"mo"`:                                                       "source.id",
			`"context":"tenant","source":{"id":"1"}`:                               "source must be omitted",
			`"context":"device"`:                                                   `\"mo\" or \"tenant\"`,
			`"context":"tenant","nonPersistent":true`:                              "not supported",
			`"context":"tenant","filter":{}`:                                       "Unknown field",
			`"context":"tenant","subscriptionFilter":{"apis":["measurements"]}`:    "context supports only",
			`"context":"tenant","subscriptionFilter":{"typeFilter":"'a' and 'b'"}`: "typeFilter",
		} {
			w.contains(w.want(422, "acme/ann", "POST", subscriptions, `{"subscription":"s",`+members+`}`), cause)
		}
		for _, member := range []string{`"shared":true`, `"nonPersistent":true`, `"signed":false`, `"type":"lwm2m"`, `"expiresInMinutes":0`, `"subscriber":"a/b"`} {
			w.want(422, "acme/ann", "POST", streams.TokenPath, `{"subscriber":"c","subscription":"s",`+member+`}`)
		}
		w.want(404, "acme/ann", "POST", subscriptions, `{"context":"mo","source":{"id":"100"},"subscription":"s"}`)
		w.want(404, "acme/ann", "POST", subscriptions, `{"context":"mo","source":{"id":"100","type":"pump","c8y_IsDevice":{}},"subscription":"s"}`) // a whole object is read
		w.want(201, "acme/ann", "POST", subscriptions, allAlarms)
		w.want(409, "acme/ann", "POST", subscriptions, allAlarms)
		w.want(400, "acme/ann", "DELETE", subscriptions, "")
		w.contains(w.want(200, "acme/bob", "GET", subscriptions+"?subscription=s&withTotalElements=true", ""), `"totalElements":1`)
		w.contains(w.want(200, "other/bob", "GET", subscriptions, ""), `"subscriptions":[]`)

		ours, theirs := strings.Split(w.makeToken("acme/ann"), "."), strings.Split(w.makeToken("other/ann"), ".")
		w.consume(ours[0]+"."+theirs[1]+"."+ours[2], http.StatusUnauthorized)
		w.consume("", http.StatusUnauthorized)
		s := w.consume(strings.Join(ours, "."), 101)
		w.changeAnn(access.UserChange{Roles: new(access.RoleReader)})
		if pass(11 * time.Second); websocket.CloseStatus(s.ended()) != websocket.StatusPolicyViolation {
			w.Fatalf("the socket has ended with %v", s.ended())
		}
		w.consume(strings.Join(ours, "."), http.StatusForbidden)
	})
}
