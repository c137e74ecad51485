package doctor

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/node/api"
)

func TestSubscriptions(t *testing.T) {
	one := func(state, reason string, lag, left time.Duration) []Subscription {
		return []Subscription{{Tenant: "acme", Name: "plant", State: state, Reason: reason, Lag: lag, Left: left}}
	}
	var many []Subscription
	for i := range 12 {
		many = append(many, Subscription{Tenant: "acme", Name: fmt.Sprint("s", i), State: "failing", Left: day})
	}
	many[11].Lag, many[11].Left = day, time.Hour
	for name, tc := range map[string]struct {
		list   []Subscription
		unread bool
		want   []string
	}{
		"none":                    {},
		"well":                    {list: one("active", "an old error", time.Second, 3*day)},
		"a small log":             {list: one("active", "", 20*time.Second, 4*time.Second)},
		"paused, and none waits":  {list: one("paused", "ann has paused it", 0, 3*day)},
		"its tenant is suspended": {list: one("suspended", "", time.Hour, 3*day)},
		"failing": {list: one("failing", "503 \x1b[2J", 9*time.Second, 3*day),
			want: []string{`warning subscription_failing|plant of the tenant acme|"503 \x1b[2J"|9 s|dormouse subscriptions test plant`}},
		"lagging":              {list: one("active", "", 14*time.Minute, 3*day), want: []string{"warning subscription_lagging|14 minutes|rateLimit"}},
		"paused by its target": {list: []Subscription{{Name: "plant", State: "paused", Reason: "410 Gone", PausedByServer: true, Left: day}}, want: []string{"warning subscription_paused|410 Gone|subscriptions resume plant"}},
		"paused":               {list: one("paused", "restored", time.Hour, 3*day), want: []string{"warning subscription_paused|restored|subscriptions resume plant"}},
		"losing soon": {list: one("paused", "restored", 2*day, day),
			want: []string{"fault subscription_losing|2 days|in about 1 day|subscriptions resume plant|--changes-size"}},
		"losing now": {list: one("suspended", "", 5*time.Second, 0), want: []string{"fault subscription_losing|has already been deleted from the change log|End the tenant's suspension"}},
		"a lost session": {list: []Subscription{{Name: "plant", State: "active", Left: day, Warning: "It is lost."}},
			want: []string{"warning subscription_session|plant|It is lost.|requestId"}},
		"a shard is silent": {list: []Subscription{{State: "active", Left: day, Partial: true}}, want: []string{"unchecked not_asked"}},
		"unread":            {unread: true, want: []string{"unchecked not_asked"}},
		"many": {list: many, want: slices.Concat([]string{"fault subscription_losing|s11 "},
			slices.Repeat([]string{"warning subscription_failing"}, 9), []string{"warning more_subscriptions|: 2."})},
	} {
		t.Run(name, func(t *testing.T) {
			facts := healthy("a", "b", "c")
			facts.Subscriptions, facts.SubscriptionsUnread = tc.list, tc.unread
			d := Diagnose(facts)
			expectFindings(t, d, tc.want...)
			ok := slices.ContainsFunc(d.Checked, func(c api.Check) bool { return c.Topic == topicSubscriptions })
			if ok != (tc.list != nil && tc.want == nil) {
				t.Errorf("subscriptions are called well: %v", ok)
			}
		})
	}
}

func TestUnencryptedSubscriptionsAreNamed(t *testing.T) {
	f := healthy("a", "b", "c")
	f.Subscriptions = []Subscription{
		{Tenant: "north", Name: "billing", State: "active", Left: time.Hour, Unencrypted: true},
		{Tenant: "north", Name: "archive", State: "active", Left: time.Hour},
	}
	got := Diagnose(f).Findings
	if len(got) != 1 || !strings.Contains(fmt.Sprint(got), "without TLS: billing of the tenant north.") {
		t.Errorf("the findings are %v", got)
	}
}
