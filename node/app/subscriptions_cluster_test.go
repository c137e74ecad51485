//go:build servers

package app_test

import (
	"fmt"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/node/app/apptest"
	"dormouse/node/client"
	"dormouse/node/service/dataout/subscriptions"
)

// A subscription lives through kill -9, a new seal key and a restore.
func TestSubscriptionInACluster(t *testing.T) {
	hook := new(receiver)
	server := httptest.NewServer(hook)
	defer server.Close()
	key, backups := keyFile(t, 1), t.TempDir()
	member := func(name string) *mate {
		return newMate(t, name, "--seal-key-file", key, "--outbound-targets", "127.0.0.1")
	}
	one, two, three := member("one"), member("two"), member("three")
	one.start()
	two.start(one)
	three.start(one)
	formed(t, 3, one, two, three)
	one.settled()
	const path = subscriptions.Path + "/a"
	post := func(at *mate, status int, path, body string) apptest.Reply {
		t.Helper()
		return must[apptest.Reply](t)(at.api.Expect(status, "POST", path, body))
	}
	var sources, raised []string
	for range 12 {
		sources = append(sources, post(one, 201, "/inventory/managedObjects", `{"name":"pump"}`).Header.Get("Location"))
	}
	raiseAll := func(at *mate, round string) {
		t.Helper()
		for i, source := range sources {
			text := fmt.Sprintf("%s-%d.", round, i)
			post(at, 201, "/alarm/alarms", fmt.Sprintf(`{"source":{"id":%q},"type":%q,"text":%[2]q,"severity":"MAJOR","time":%q}`,
				source[strings.LastIndex(source, "/")+1:], text, time.Now().Format(time.RFC3339)))
			raised = append(raised, text)
		}
	}
	status := func(at *mate) *client.SubscriptionStatus {
		t.Helper()
		var s client.Subscription
		check(t, at.get(path, &s))
		return s.Status
	}

	post(two, 201, subscriptions.Path, `{"name":"a","kinds":["alarms"],"target":{"type":"webhook","url":"`+server.URL+`"}}`)
	raiseAll(three, "first")
	hook.await(t, raised...)
	post(three, 200, path+"/pause", "")
	raiseAll(one, "paused")
	if s := status(two); s.State != "paused" || s.Lag == 0 || s.UnreachableShards != 0 || hook.has("paused") {
		t.Errorf("%+v", s)
	}
	one.kill()
	if s := status(two); s.State != "paused" {
		t.Errorf("while a node is down: %+v", s)
	}
	two.serves()
	post(two, 200, path+"/resume", "")
	raiseAll(three, "later")
	hook.await(t, raised...)
	for i := range sources {
		if slices.Index(hook.all(), fmt.Sprintf("paused-%d.", i)) > slices.Index(hook.all(), fmt.Sprintf("later-%d.", i)) {
			t.Errorf("out of order: %q", hook.all())
		}
	}

	restartWith := func(keys string) {
		for _, m := range []*mate{one, two, three} {
			m.kill()
		}
		check(t, os.WriteFile(key, []byte(keys), 0o600))
		one.start()
		two.start(one)
		three.start(one)
		formed(t, 3, one, two, three)
		one.settled()
	}
	restartWith(keyOf(2) + "\n" + keyOf(1))
	for _, m := range []*mate{one, two, three} {
		m.says("the old key may be removed")
	}
	restartWith(keyOf(2))
	raiseAll(one, "resealed")
	hook.await(t, raised...)

	two.tell("backup", backups)
	restored := member("restored")
	restored.tell("restore", backups, "--data", restored.data, "--seal-key-file", key)
	restored.startWith()
	restored.serves()
	if s := status(restored); s.State != "paused" || !strings.Contains(s.PauseReason, "restored") || hook.has("dormouse.gap") {
		t.Errorf("after a restore: %+v", s)
	}
	post(restored, 200, path+"/resume", "")
	hook.await(t, "dormouse.gap")
}
