package dataout

import (
	"cmp"
	"net/url"
	"slices"
	"strings"
	"time"

	"dormouse/internal/util/human"
	"dormouse/node/client"
	"dormouse/node/service/dataout/subscriptions"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

const (
	subscriptionsPath = subscriptions.Path
	// minLag is the age of an undelivered change at which its subscription counts as behind.
	minLag = 2 * time.Second
	// lateLag is the age of an undelivered change at which its subscription needs attention.
	lateLag = 5 * time.Minute
	// statusRefreshPause is the pause between live updates of the subscription pages. It limits the load,
	// because reading a subscription's status queries every shard.
	statusRefreshPause = 2 * time.Second
	// maxListedError is how many characters of an error the list shows.
	maxListedError = 200
)

func subscriptionAddress(name string) string { return web.Root + "out/" + url.PathEscape(name) }

func subscriptionPath(name string) string { return subscriptionsPath + "/" + url.PathEscape(name) }

// subscriptionsPage lists the tenant's subscriptions, and offers a form for each type of target.
type subscriptionsPage struct {
	Sentence    string
	Rows        []subscriptionRow
	Ready, More []targetForm // an empty list describes the types in Ready, and only names those in More
}

// subscriptionRow is a subscription with its status in words.
type subscriptionRow struct {
	ID, Name, Address     string
	Type, Where           string
	Kinds, Filter         string
	Selection, Attributes string
	State                 web.Look
	Lag                   string
	Late                  bool     // the lag needs attention
	Partial               string   // says that shards are missing from the figures
	Losses                []string // the counts of dead letters and gaps, unless they are zero
	Error                 string
	ErrorAt               words.Moment
}

func showSubscriptions(v *web.Visit) (web.View, error) {
	v.SetRefreshPause(statusRefreshPause)
	list, _, err := web.GetListPage[client.Subscription](v, subscriptionsPath, "subscriptions",
		url.Values{"pageSize": {"2000"}})
	if err != nil {
		return web.View{}, err
	}
	p := subscriptionsPage{Ready: targetForms[:3], More: targetForms[3:]}
	for i := range list {
		row := newSubscriptionRow(&list[i], v.Clock)
		row.Error = human.Clip(row.Error, maxListedError)
		p.Rows = append(p.Rows, row)
	}
	p.Sentence = summarizeSubscriptions(list)
	return web.View{Template: "subscriptions", Title: "Data forwarding", Section: "out", Data: p}, nil
}

var subscriptionStates = map[string]web.Look{
	"active":    {Icon: "s-on", Kind: "ok", Word: "Active"},
	"failing":   {Icon: "s-failed", Kind: "bad", Word: "Failing"},
	"paused":    {Icon: "s-held", Kind: "idle", Word: "Paused"},
	"suspended": {Icon: "s-held", Kind: "idle", Word: "Suspended"},
}

func newSubscriptionRow(s *client.Subscription, clock words.Clock) subscriptionRow {
	status := s.Status
	row := subscriptionRow{
		ID:         s.ID,
		Name:       s.Name,
		Address:    subscriptionAddress(s.Name),
		Type:       targetFormOf(s).Name,
		Where:      describeTarget(s.Target),
		Kinds:      describeKinds(s.Kinds),
		Filter:     s.Filter,
		Selection:  s.Selection,
		Attributes: strings.Join(s.Attributes, ", "),
		Lag:        describeLag(status),
		Late:       lagOf(status) >= lateLag,
		State: cmp.Or(subscriptionStates[status.State], web.Look{
			Icon: "s-unknown", Kind: "late", Word: status.State,
		}),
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
		row.Error = e.Message
		row.ErrorAt = clock.Moment(e.Time)
	}
	return row
}

// describeTarget returns the URL of a target, or the recipients of its mail.
func describeTarget(target map[string]any) string {
	return cmp.Or(web.FieldText(target["url"]), strings.ReplaceAll(web.FieldText(target["to"]), "\n", ", "))
}

func describeKinds(kinds []string) string {
	labels := make([]string, len(kinds))
	for i, kind := range kinds {
		labels[i] = strings.ToLower(web.OptionLabel(kindOptions, kind))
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
	case s.Trend == "falling" && s.State == "active": // otherwise the lag falls because changes expire, or are given up
		return human.Duration(lag) + " behind, catching up"
	case s.Trend == "rising":
		return human.Duration(lag) + " behind, lag increasing"
	default:
		return human.Duration(lag) + " behind"
	}
}

// summarizeSubscriptions returns the heading of the list. It counts each subscription once, under its most
// severe condition.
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
	return words.Count(total, "subscription") + ", " +
		cmp.Or(strings.Join(parts, ", "), human.OneOrMany(total, "up to date", "all up to date"))
}
