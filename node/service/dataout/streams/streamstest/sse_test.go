package streamstest_test

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/actors/changelog"
	"dormouse/codec/ids"
	"dormouse/node/api/access"
	"dormouse/node/client"
	"dormouse/node/service/dataout/streams"
)

// events is an open stream.
type events struct {
	inbox
	io.Closer
	ids []string // all so far
}

func (w *world) open(user, query string, header ...string) *events {
	w.Helper()
	response := w.send(user, "GET", streams.Path+"?"+query, "", header...)
	if response.StatusCode != http.StatusOK {
		text, _ := io.ReadAll(response.Body)
		w.Fatalf("%s: %s", query, text)
	}
	e := &events{Closer: response.Body}
	go func() {
		for lines := bufio.NewScanner(response.Body); lines.Scan(); {
			e.put(lines.Text(), nil)
		}
		e.put("", io.EOF)
	}()
	return e
}

// news returns the type in the data of each new event, the reason of each gap, and other lines as they are.
func (e *events) news() string {
	var words []string
	for _, line := range e.take() {
		var event struct{ Data struct{ Type, Reason string } }
		switch name, value, _ := strings.Cut(line, ": "); {
		case name == "id":
			e.ids = append(e.ids, value)
		case name == "data" && json.Unmarshal([]byte(value), &event) == nil:
			words = append(words, event.Data.Type+event.Data.Reason)
		case name != "retry" && line != "":
			words = append(words, line)
		}
	}
	return strings.TrimSpace(strings.Join(words, " "))
}

func TestEventsResumeBehindEachID(t *testing.T) {
	inWorld(t, func(w *world) {
		w.raise("acme", 1, "before")
		e, foreign := w.open("acme/ann", "kinds=alarms"), w.open("other/ann", "kinds=alarms")
		if w.equal(e.news(), ""); len(e.ids) != 1 {
			w.Fatalf("a new stream has the ids %q", e.ids)
		}
		w.raise("acme", 1, "a", "b", "c")
		w.remove("acme", 1, changelog.Events, "unwanted")
		w.equal(e.news(), "a b c")
		w.equal(foreign.news(), "")

		if w.restart(); e.ended() == nil {
			w.Fatal("the stream has outlived its node")
		}
		w.raise("acme", 1, "d")
		for i, want := range []string{"a b c d", "b c d", "c d", "d"} {
			w.equal(w.open("acme/bob", "kinds=alarms", "Last-Event-ID", e.ids[i]).news(), want)
		}
		w.equal(w.open("acme/bob", "kinds=alarms&lastEventId="+e.ids[2]).news(), "c d")
		w.equal(w.open("acme/bob", "kinds=alarms&lastEventId="+e.ids[0], "Last-Event-ID", e.ids[3]).news(), "d")
		w.contains(w.want(400, "other/ann", "GET", streams.Path+"?kinds=alarms", "", "Last-Event-ID", e.ids[0]), "another tenant")
	})
}

func TestEventsRefuseWhatTheyCannotServe(t *testing.T) {
	inWorld(t, func(w *world) {
		for query, cause := range map[string]string{
			"":                            `\"kinds\" must list`,
			"kinds=alarm":                 "is not valid: it must be one of",
			"kinds=alarms&filter=type+is": "filter:",
			"kinds=alarms&filter=severity+eq+'critical'": "must be one of CRITICAL",
			"kinds=alarms&filter=kind+eq+'events'":       "can match this filter",
			"kinds=alarms&filtre=x":                      "unknown query parameter filtre",
			"kinds=alarms&device=pump":                   "is not a valid ID",
			"kinds=alarms&device=":                       "1 to 100 device IDs",
			"kinds=alarms&lastEventId=0001-2-3":          "not the id field in an event's data",
		} {
			w.contains(w.want(400, "acme/ann", "GET", streams.Path+"?"+query, ""), cause)
		}
		w.want(404, "acme/ann", "GET", streams.Path+"?kinds=alarms&device=100", "")
		w.want(401, "", "GET", streams.Path+"?kinds=alarms", "")
		_, narrow := w.tokenOfAnn(access.DataRead, false)
		w.contains(w.want(403, narrow, "GET", streams.Path+"?kinds=alarms,operations", ""), "operation:read")
		if n := w.commits.Load(); n != 0 {
			w.Fatalf("refused streams have cost %d commits", n)
		}
	})
}

func TestEventsAreFiltered(t *testing.T) {
	inWorld(t, func(w *world) {
		e := w.open("acme/ann", "kinds=alarms&device=1,5&filter="+url.QueryEscape("type eq 'a*'"))
		w.raise("acme", 1, "a1", "b1")
		w.raise("acme", 9, "a9")
		w.raise("acme", 5, "a5")
		w.equal(e.news(), "a1 a5")
		pass(15 * time.Second)
		w.equal(e.news(), ": still here")
	})
}

func TestEventsGoOnAfterFailedReads(t *testing.T) {
	inWorld(t, func(w *world) {
		e := w.open("acme/ann", "kinds=alarms")
		e.news()
		e.Close()
		w.raise("acme", 1, "a")
		pass(30 * time.Second) // the shared pages are gone, and the lease is fresh
		w.store.FailReads(io.ErrUnexpectedEOF)
		e = w.open("acme/ann", "kinds=alarms", "Last-Event-ID", e.ids[0])
		pass(15 * time.Second)
		w.equal(e.news(), ": still here")
		w.store.FailReads(nil)
		pass(2 * time.Second)
		w.equal(e.news(), "a")
	})
}

func TestLeasesAreSharedAndEnd(t *testing.T) {
	inWorld(t, func(w *world) {
		e := w.open("acme/ann", "kinds=alarms")
		before := w.commits.Load()
		for range 5 {
			w.open("acme/bob", "kinds=alarms").Close()
		}
		if n := w.commits.Load() - before; n != 0 {
			w.Fatalf("further clients have cost %d commits", n)
		}
		pass(30 * time.Minute) // longer than a lease, and than the server's own time-outs
		e.news()
		w.raise("acme", 1, "a")
		w.equal(e.news(), "a")
		e.Close()

		pass(streams.Linger)
		w.raise("acme", 1, "b")
		e = w.open("acme/ann", "kinds=alarms", "Last-Event-ID", e.ids[len(e.ids)-1])
		w.equal(e.news(), "b")
		e.Close()

		pass(2 * streams.Linger)
		w.raise("acme", 1, "lost")
		gap := changelog.NotLogged.String()
		w.equal(w.open("acme/ann", "kinds=alarms", "Last-Event-ID", e.ids[len(e.ids)-1]).news(), strings.Join(slices.Repeat([]string{gap}, 4), " "))
	})
}

func TestEventsEndWithTheirLogin(t *testing.T) {
	for name, end := range map[string]func(w *world, id access.TokenID){
		"disabled": func(w *world, _ access.TokenID) { w.changeAnn(access.UserChange{Enabled: new(false)}) },
		"no roles": func(w *world, _ access.TokenID) { w.changeAnn(access.UserChange{Roles: new(access.Roles(0))}) },
		"new secrets": func(w *world, id access.TokenID) {
			w.changeAnn(access.UserChange{Password: new(access.Secret("another long word"))})
			w.check(w.people.RevokeToken(w.Context(), root("acme"), id))
		},
		"tenant made again": func(w *world, _ access.TokenID) {
			w.check(w.people.RemoveTenant(w.Context(), root(access.Management), "acme", 0))
			w.addTenant("acme")
			w.raise("acme", 1, "of the successor")
		},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				id, text := w.tokenOfAnn(access.DataRead, false)
				all := []*events{w.open("acme/ann", "kinds=alarms"), w.open(text, "kinds=alarms")}
				pass(time.Second)
				end(w, id)
				pass(10 * time.Second)
				for _, e := range all {
					if w.equal(e.news(), "event: end"); e.ended() == nil {
						w.Fatal("the stream goes on")
					}
				}
			})
		})
	}
}

func TestStreamsAreBoundedAndSlowOnesClosed(t *testing.T) {
	inWorld(t, func(w *world) {
		for range streams.MaxOfTenant - 1 {
			w.send("acme/ann", "GET", streams.Path+"?kinds=alarms", "") // nobody reads it
		}
		e := w.open("acme/ann", "kinds=alarms")
		w.want(429, "acme/bob", "GET", streams.Path+"?kinds=alarms", "")
		w.open("other/ann", "kinds=alarms")
		w.raise("acme", 1, "a")
		w.equal(e.news(), "a")
		pass(streams.WriteTimeout + time.Second)
		w.send("acme/bob", "GET", streams.Path+"?kinds=alarms", "")
		w.open("acme/bob", "kinds=alarms")

		w.raise("acme", 1, "b")
		synctest.Wait()
		began := time.Now()
		if w.Stop(); time.Since(began) > time.Second {
			w.Fatalf("a slow client held the node for %v", time.Since(began))
		}
	})
}

func TestFollowersTakeTurnsAndSharePages(t *testing.T) {
	inWorld(t, func(w *world) {
		g, err := w.Hub.NewGrant(root("acme"), "")
		w.check(err)
		from, err := w.Hub.Begin(w.Context(), g.Identity, changelog.Alarms)
		w.check(err)
		for range 6 {
			w.raise("acme", 1, slices.Repeat([]string{"busy"}, 250)...)
		}
		w.raise("acme", 2, "rare")
		one, two := w.Hub.FollowLive(g.Identity, changelog.Alarms, from), w.Hub.FollowLive(g.Identity, changelog.Alarms, from)
		var first [2]map[ids.Shard]streams.Batch
		for i, f := range []*streams.Follower{one, two} {
			first[i] = map[ids.Shard]streams.Batch{}
			for range 2 {
				b, _, err := f.Next(w.Context(), nil)
				w.check(err)
				first[i][b.Shard] = b
			}
			if len(first[i][2].Messages) != 1 {
				w.Fatal("the busy shard had two turns")
			}
		}
		if &first[0][1].Messages[0] != &first[1][1].Messages[0] {
			w.Fatal("each follower has read the page for itself")
		}
	})
}

// Streams that share pages while all shards are written get each change once, those of a device in order.
func TestStreamsUnderConcurrentWrites(t *testing.T) {
	inWorld(t, func(w *world) {
		const each = 100
		first := w.open("acme/ann", "kinds=alarms")
		first.news()
		all := []*events{first}
		for device := range ids.Object(4) {
			go func() {
				for i := range each {
					w.raise("acme", device+1, fmt.Sprint(device, "-", i))
				}
			}()
			all = append(all, w.open("acme/bob", "kinds=alarms", "Last-Event-ID", first.ids[0]))
		}
		for _, e := range all {
			var next [4]int
			for word := range strings.FieldsSeq(e.news()) {
				device := word[0] - '0'
				w.equal(word, fmt.Sprint(device, "-", next[device]))
				next[device]++
			}
			w.equal(fmt.Sprint(next), fmt.Sprint([4]int{each, each, each, each}))
		}
	})
}

func TestClientGoesOnWithoutLoss(t *testing.T) {
	inWorld(t, func(w *world) {
		c, err := client.New(client.Config{URL: base, User: "acme/ann", Password: password, Transport: w.client.Transport})
		w.check(err)
		var got inbox
		go func() {
			o := client.StreamOptions{Kinds: []string{"alarms"}, OnState: func(err error) { got.put(fmt.Sprint(err == nil), nil) }}
			for change, err := range c.Stream(context.Background(), o) {
				var alarm struct{ Type string }
				_ = json.Unmarshal(change.Data, &alarm) // an empty type fails the test
				got.put(change.Subject+":"+alarm.Type, err)
			}
		}()
		w.equal(strings.Join(got.take(), " "), "true")
		w.restart() // before the first event
		w.raise("acme", 1, "a", "b")
		pass(5 * time.Second)
		w.equal(strings.Join(got.take(), " "), "false true 1:a 1:b")
		w.changeAnn(access.UserChange{Enabled: new(false)})
		if pass(time.Minute); client.StatusCode(got.ended()) != http.StatusUnauthorized {
			w.Fatalf("the stream has ended with %v", got.ended())
		}
	})
}
