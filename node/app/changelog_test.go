package app_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"testing"
	"time"

	"dormouse/actors/changelog"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/suite"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/service/dataout/feed"
)

// logFollower reads the log of management at one node. It reads a shard only when Watch says so.
type logFollower struct {
	t     *testing.T
	log   *feed.Log
	kinds changelog.Kinds
	at    feed.Position
	woken chan ids.Shard
}

func followLog(t *testing.T, n node, kinds changelog.Kinds) *logFollower {
	f := &logFollower{t: t, log: n.LogOfChanges(), kinds: kinds, woken: make(chan ids.Shard, 1<<16)}
	t.Cleanup(f.log.Watch("", func(shard ids.Shard) { f.woken <- shard }))
	check(t, apptest.Eventually(func() (err error) {
		f.at, err = f.log.Register(t.Context(), feed.Reader{ID: 1, Service: changelog.Streams}, kinds, 0)
		return err
	}))
	return f
}

// next waits for so many messages.
func (f *logFollower) next(count int) (messages []feed.Message) {
	f.t.Helper()
	for timeout := time.After(30 * time.Second); len(messages) < count; {
		select {
		case shard := <-f.woken:
			page, err := f.log.Read(f.t.Context(), "", shard, f.at[shard], f.kinds, feed.Limits{Messages: 2})
			if err == nil {
				messages, f.at[shard] = append(messages, page.Messages...), page.Next
			}
			if err != nil || page.More {
				f.woken <- shard
			}
		case <-timeout:
			f.t.Fatalf("%d of %d messages have come", len(messages), count)
		}
	}
	return messages
}

func (n node) postEvent(t *testing.T, source ids.Object, text string) {
	t.Helper()
	body := fmt.Sprintf(`{"source":{"id":"%s"},"type":%[2]q,"text":%[2]q,"time":%q}`, source, text, time.Now().Format(time.RFC3339))
	check(t, apptest.Eventually(func() error { // a change of the leader may leave the outcome unknown
		stored, err := n.api.Expect(http.StatusOK, http.MethodGet, fmt.Sprintf("/event/events?source=%s&type=%s", source, text), "")
		if err == nil && bytes.Contains(stored.Body, []byte(`"events":[]`)) {
			_, err = n.api.Expect(http.StatusCreated, http.MethodPost, "/event/events", body)
		}
		return err
	}))
}

// A reader at one node gets the events of all shards in order, while their leaders change.
func TestLogOfChangesOnThreeNodes(t *testing.T) {
	suite.Integration(t)
	t.Parallel() // it waits more than it works
	first := start(t, memberOf(t.TempDir(), "a"), app.Options{})
	second := start(t, memberOf(t.TempDir(), "b", first.ClusterAddress().String()), app.Options{})
	third := start(t, memberOf(t.TempDir(), "c", first.ClusterAddress().String()), app.Options{})
	awaitBalance(t, []node{first, second, third})
	f := followLog(t, third, changelog.Events)
	var devices []ids.Object
	for i := range 12 {
		devices = append(devices, second.object(t, second.device(t, fmt.Sprint("meter-", i))).ID)
	}
	send := func(text string) {
		for _, id := range devices {
			second.postEvent(t, id, text)
		}
	}
	send("1")
	messages := f.next(len(devices))
	send("2") // is read at the next leader
	check(t, first.Stop())
	send("3")
	messages = append(messages, f.next(2*len(devices))...)
	send("4")
	messages = append(messages, f.next(len(devices))...)

	texts, last := map[ids.Object][]string{}, map[ids.Shard]string{}
	for _, m := range messages {
		var event struct{ Text string }
		if check(t, json.Unmarshal(m.Data, &event)); m.ID <= last[m.Shard] {
			t.Errorf("%s follows %s", m.ID, last[m.Shard])
		}
		texts[m.Device], last[m.Shard] = append(texts[m.Device], event.Text), m.ID
	}
	for _, id := range devices {
		if !slices.Equal(texts[id], []string{"1", "2", "3", "4"}) {
			t.Errorf("device %s has the events %q", id, texts[id])
		}
	}
	for _, n := range []node{second, third} { // each shard is elsewhere for one of them
		log, reader := n.LogOfChanges(), feed.Reader{ID: 1, Service: changelog.Streams}
		if end := must[feed.Position](t)(log.End(t.Context(), "")); !slices.Equal(end, f.at) {
			t.Errorf("the reader is at %v, and the log ends at %v", f.at, end)
		}
		check(t, log.Seek(t.Context(), reader, time.Time{}, nil))
		p := must[feed.Place](t)(log.Place(t.Context(), reader, 0))
		if page := must[feed.Page](t)(log.Read(t.Context(), "", 0, p.Cursor, p.Kinds, feed.Limits{})); page.Messages[0].Type != feed.TypeGap {
			t.Errorf("before the log began there is %+v", page)
		}
		check(t, log.SaveCursor(t.Context(), reader, 0, p.Generation, f.at[0], nil))
	}
	check(t, second.LogOfChanges().Unregister(t.Context(), feed.Reader{ID: 1, Service: changelog.Streams}))
	check(t, apptest.Eventually(func() (err error) {
		check(t, third.EachRecord(wire.ClassChange, func(key, _ []byte) { err = fmt.Errorf("the row %q is left", key) }))
		return err
	}))
}

// On a disk that takes only deletions an operation can still be deleted, and the reader learns of a gap.
func TestLogOfChangesOnAFullDisk(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	n, d := onDisk(t)
	op := n.run(t, n.object(t, n.device(t, "meter")).ID, "read /3/0")
	f := followLog(t, n, changelog.Operations)

	n.leave(t, d, fullMark/4, http.StatusServiceUnavailable, "full")
	must[apptest.Reply](t)(n.api.Expect(http.StatusNoContent, http.MethodDelete, "/devicecontrol/operations/"+op.ID.String(), ""))
	n.leave(t, d, 1<<30, http.StatusOK, "")
	must[feed.Position](t)(f.log.Register(t.Context(), feed.Reader{ID: 2, Service: changelog.Streams}, changelog.Operations, 0)) // any write will do
	if m := f.next(1)[0]; m.Type != feed.TypeGap || m.Shard != op.ID.Shard() {
		t.Errorf("in place of the deletion comes %s", m.AppendCloudEvent(nil))
	}
}
