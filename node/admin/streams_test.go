package admin_test

import (
	"strings"
	"testing"

	"dormouse/internal/testkit/storetest"
	"dormouse/node/admin"
	"dormouse/node/core/system"
	"dormouse/node/service/dataout/streams"
	"dormouse/node/service/dataout/streams/streamstest"
)

// endless are the routes whose answers never end. The tests of node/service/dataout/streams cover them.
var endless = []string{
	"GET " + streams.Path, "GET " + streams.RealtimePath, "GET " + streams.AgentPath, "GET " + streams.OlderRealtimePath,
	"GET " + streams.ConsumerPath, "GET " + streams.ConsumerPath + "/{empty...}",
}

func init() {
	start := func(t *testing.T, g *system.Group) *streamstest.Node {
		return streamstest.Start(t, new(storetest.Store), g, nil)
	}
	features["StreamRoutes"] = feature{
		declared: admin.StreamRoutes(nil),
		serve:    func(t *testing.T, g *system.Group) admin.RouteSet { return admin.StreamRoutes(start(t, g).Hub) },
		populate: func(*world, string) map[string]string { return nil },
	}
	features["RealtimeRoutes"] = feature{
		declared: admin.RealtimeRoutes(nil),
		serve:    func(t *testing.T, g *system.Group) admin.RouteSet { return admin.RealtimeRoutes(start(t, g).Realtime) },
		populate: func(*world, string) map[string]string { return map[string]string{"messageType...": "handshake"} },
	}
	features["NotificationRoutes"] = feature{
		declared: admin.NotificationRoutes(nil),
		serve: func(t *testing.T, g *system.Group) admin.RouteSet {
			return admin.NotificationRoutes(start(t, g).Notifications)
		},
		populate: func(w *world, route string) map[string]string {
			if !strings.Contains(route, "/notification2/") {
				return map[string]string{"notification": "1"}
			}
			created := w.want(201, "POST", streams.SubscriptionsPath, `{"context":"tenant","subscription":"all"}`)
			fill := map[string]string{"notification": member(w.T, created.body, "id"), "DELETE " + streams.SubscriptionsPath: "context=tenant"}
			if route == "POST "+streams.UnsubscribePath {
				fill[route] = "token=" + member(w.T, w.want(200, "POST", streams.TokenPath, `{"subscriber":"a","subscription":"all"}`).body, "token")
			}
			return fill
		},
	}
	for _, path := range []string{streams.RealtimePath, streams.AgentPath, streams.OlderRealtimePath} {
		signed["POST "+path], signed["POST "+path+"/{messageType...}"] = "it only reads", "it only reads"
		openWhenFull = append(openWhenFull, "POST "+path, "POST "+path+"/{messageType...}")
	}
	signed["POST "+streams.UnsubscribePath] = "node/core/system writes the entry, and here the subscriber has never connected"
	openWhenFull = append(openWhenFull, "POST "+streams.TokenPath, "POST "+streams.UnsubscribePath)
}
