package ui

import (
	"cmp"
	"net/url"
	"slices"
	"strings"
	"time"

	"dormouse/actors/access"
	"dormouse/codec/format"
	"dormouse/node/client"
	"dormouse/node/ui/words"
)

func init() {
	pages["out"] = page{show: showSubscriptions}
	mainMenu.add(menuItem{order: 65, name: "Data forwarding", address: "out", needs: access.TenantAdmin, icon: "out", section: "out"})
	searchItems.add(menuItem{order: 85, name: "Subscriptions", address: "out", needs: access.TenantAdmin, keywords: "webhook mqtt nats kafka postgresql mail"})
}

const (
	subscriptionsPath = "/service/lwm2m-agent/subscriptions"
	// minLag is the age of a waiting change from which its subscription counts as behind.
	minLag = 2 * time.Second
	// lateLag is the age from which it needs attention.
	lateLag = 5 * time.Minute
	// statusRefreshPause paces the live pages of subscriptions, because a status asks every shard.
	statusRefreshPause = 2 * time.Second
	// maxListedError is how many characters of an error the list shows.
	maxListedError = 200
)

func subscriptionAddress(name string) string { return Root + "out/" + url.PathEscape(name) }

func subscriptionPath(name string) string { return subscriptionsPath + "/" + url.PathEscape(name) }

// subscriptionsPage lists the tenant's subscriptions, and offers a form for each type of target.
type subscriptionsPage struct {
	Sentence    string
	Obstacle    string // why no subscription can be added now
	Rows        []subscriptionRow
	Ready, More []targetForm // the empty page describes Ready, and only names More
}

// subscriptionRow is a subscription with its status in words.
type subscriptionRow struct {
	ID, Name, Address string
	Type, Where       string
	Kinds, Filter     string
	State             state
	Lag               string
	Late              bool     // the lag needs attention
	Partial           string   // says that shards are missing from the figures
	Losses            []string // the counts of dead letters and gaps, unless they are zero
	Error             string
	ErrorAt           words.Moment
}

func showSubscriptions(v *visit) (view, error) {
	v.setRefreshPause(statusRefreshPause)
	list, _, err := getListPage[client.Subscription](v, subscriptionsPath, "subscriptions", url.Values{"pageSize": {"2000"}})
	if err != nil {
		return view{}, err
	}
	p := subscriptionsPage{Obstacle: v.subscriptionObstacle(), Ready: targetForms[:3], More: targetForms[3:]}
	for i := range list {
		row := newSubscriptionRow(&list[i], v.clock)
		row.Error = clipText(row.Error, maxListedError)
		p.Rows = append(p.Rows, row)
	}
	p.Sentence = summarizeSubscriptions(list)
	return view{template: "subscriptions", title: "Data forwarding", section: "out", data: p}, nil
}

// subscriptionObstacle says why the cluster cannot have subscriptions yet, or returns "".
func (v *visit) subscriptionObstacle() string {
	return v.formatObstacle(format.Third, "have subscriptions")
}

// formatObstacle says that a feature needs a format level, or returns "" if the cluster has that.
func (v *visit) formatObstacle(level format.Level, feature string) string {
	if v.site.FormatLevel != nil {
		if err := format.Require(v.site.FormatLevel(), level, feature); err != nil {
			return err.Error()
		}
	}
	return ""
}

var subscriptionStates = map[string]state{
	"active":    {Icon: "s-on", Kind: "ok", Word: "Active"},
	"failing":   {Icon: "s-failed", Kind: "bad", Word: "Failing"},
	"paused":    {Icon: "s-held", Kind: "idle", Word: "Paused"},
	"suspended": {Icon: "s-held", Kind: "idle", Word: "Suspended"},
}

func newSubscriptionRow(s *client.Subscription, clock words.Clock) subscriptionRow {
	status := s.Status
	row := subscriptionRow{
		ID: s.ID, Name: s.Name, Address: subscriptionAddress(s.Name), Type: targetFormOf(s).Name, Where: describeTarget(s.Target),
		Kinds: describeKinds(s.Kinds), Filter: s.Filter, Lag: describeLag(status), Late: lagOf(status) >= lateLag,
		State: cmp.Or(subscriptionStates[status.State], state{Icon: "s-unknown", Kind: "late", Word: status.State}),
	}
	if n := int64(status.UnreachableShards); n > 0 {
		row.Partial = words.Count(n, "shard") + " did not respond"
	}
	if status.DeadLetters > 0 {
		row.Losses = append(row.Losses, words.Count(int64(status.DeadLetters), "dead letter"))
	}
	if status.Gaps > 0 {
		row.Losses = append(row.Losses, words.Count(int64(status.Gaps), "gap"))
	}
	if e := status.LastError; e != nil {
		row.Error, row.ErrorAt = e.Message, clock.Moment(e.Time)
	}
	return row
}

// describeTarget returns the URL of a target, or the recipients of its mail.
func describeTarget(target map[string]any) string {
	return cmp.Or(formatOption(target["url"]), strings.ReplaceAll(formatOption(target["to"]), "\n", ", "))
}

func describeKinds(kinds []string) string {
	labels := make([]string, len(kinds))
	for i, kind := range kinds {
		labels[i] = strings.ToLower(optionLabel(kindOptions, kind))
	}
	return strings.Join(labels, ", ")
}

func lagOf(s *client.SubscriptionStatus) time.Duration {
	return time.Duration(s.Lag * float64(time.Second))
}

// describeLag returns the lag with its trend, such as "14 min behind, catching up".
func describeLag(s *client.SubscriptionStatus) string {
	switch lag := lagOf(s); {
	case lag < minLag && s.UnreachableShards > 0:
		return "Not known"
	case lag < minLag && s.State != "active" && lag > 0:
		return "1 s behind"
	case lag < minLag:
		return "Up to date"
	case s.Trend == "falling":
		return words.Duration(lag) + " behind, catching up"
	case s.Trend == "rising":
		return words.Duration(lag) + " behind, lag increasing"
	default:
		return words.Duration(lag) + " behind"
	}
}

// summarizeSubscriptions returns the heading of the list. It counts each subscription once, under
// its gravest condition.
func summarizeSubscriptions(list []client.Subscription) string {
	if len(list) == 0 {
		return "No data is forwarded yet"
	}
	conditions := []string{"failing", "paused", "suspended", "behind", "with unknown lag"}
	counts := make([]int64, len(conditions))
	for _, s := range list {
		condition := s.Status.State
		switch {
		case condition != "active":
		case lagOf(s.Status) >= minLag:
			condition = "behind"
		case s.Status.UnreachableShards > 0:
			condition = "with unknown lag"
		}
		if i := slices.Index(conditions, condition); i >= 0 {
			counts[i]++
		}
	}
	var parts []string
	for i, n := range counts {
		if n > 0 {
			parts = append(parts, words.Number(n)+" "+conditions[i])
		}
	}
	total := int64(len(list))
	return words.Count(total, "subscription") + ", " + cmp.Or(strings.Join(parts, ", "), oneOrMany(total, "up to date", "all up to date"))
}
