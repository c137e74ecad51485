package cli

import (
	"fmt"
	"strings"
	"testing"

	"dormouse/node/client"
)

func TestSubscriptionWhoseShardsDoNotAnswer(t *testing.T) {
	status := &client.SubscriptionStatus{State: "active", Trend: "steady", UnreachableShards: 16}
	if state, lag := describeState(status), describeLag(status); state != "unknown (shards not responding: 16)" || lag != "at least 0s" {
		t.Errorf("its state is %q, its lag %q", state, lag)
	}
}

func TestShowSaysThatUnknownFactsWithholdMessages(t *testing.T) {
	for selection, want := range map[string]bool{"-hw:M200": true, "hw:M200 -group:North": false, "": false} {
		s := client.Subscription{Selection: selection}
		if got := fmt.Sprint(describeSubscription(&s)); strings.Contains(got, withheldMessages) != want {
			t.Errorf("%q: %s", selection, got)
		}
	}
}
