package dataout

import (
	"net/http"
	"net/url"
	"strconv"
	"time"

	"dormouse/internal/util/human"
	"dormouse/node/api/access"
	"dormouse/node/client"
	"dormouse/node/service/dataout/subscriptions"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

const (
	// testFormTimeout is longer than the API waits for the target of a test message.
	testFormTimeout = 50 * time.Second
	// newestDeadLetters is how many dead letters the page of a subscription shows.
	newestDeadLetters = 5
	// maxShownMessage is how many characters of a message a page shows. It keeps a page with 50 messages
	// within the size budget for pages.
	maxShownMessage = 1300
)

// subscriptionPage shows the status of one subscription and the messages that it has sent.
type subscriptionPage struct {
	subscriptionRow
	Paused, Failing bool
	PauseReason     string
	Warning         string
	Delivered       string
	Gaps, Dead      int64
	Losing          bool   // the change log has dropped undelivered changes
	Left            string // how much longer the log keeps the oldest undelivered change
	LosingSoon      bool
	RateLimit       string
	TakesCommands   bool

	Refusal     string // why the user may not see messages
	Messages    []sentRow
	DeadLetters []sentRow

	Test      *testOutcome
	Rewind    *web.ChangeForm
	RewoundTo string
}

// sentRow is a delivered message or a dead letter.
type sentRow struct {
	ID, Kind, Reason string
	At               words.Moment
	Device           web.Link
	Text             string // "" if the node did not keep it
	Whole            string // API URL of the complete message, if Text is truncated
}

// testOutcome is the result of sending a test message.
type testOutcome struct {
	Delivered       bool
	Sentence, Error string
	Message         string
}

func subscription(v *web.Visit) (s client.Subscription, err error) {
	err = v.Get(subscriptionPath(v.PathValue("name")), nil, &s)
	return s, err
}

func showSubscription(v *web.Visit) (web.View, error) {
	v.SetRefreshPause(statusRefreshPause)
	s, err := subscription(v)
	if err != nil {
		return web.View{}, err
	}
	p := newSubscriptionPage(&s, v.Clock)
	p.Test = postedTest(v)
	p.Rewind = web.NewChangeForm(v, "rewind", "Go back", "", web.Input{
		Name: "time", Label: "Time", Type: "datetime-local", Required: true,
		Hint: "In the time zone " + v.Clock.Zone.String() +
			". Changes from this time on are sent again with their original IDs. " +
			"If older changes are still undelivered, you are asked before they are skipped.",
	})
	if to, err := time.Parse(time.RFC3339, v.URL.Query().Get("rewound")); err == nil && v.Method != http.MethodPost {
		p.RewoundTo = v.Clock.Stamp(to)
	}
	p.Messages, err = sentRows(v, subscriptionPath(s.Name)+"/messages", "messages", nil)
	if err == nil && p.Dead > 0 {
		p.DeadLetters, err = sentRows(v, subscriptionPath(s.Name)+"/deadLetters", "deadLetters", url.Values{
			"pageSize": {strconv.Itoa(newestDeadLetters)},
		})
	}
	if client.StatusCode(err) == http.StatusForbidden {
		p.Refusal = web.AsError(err).Message
		err = nil
	}
	return web.View{Template: "subscription", Title: s.Name, Section: "out", Data: p}, err
}

func newSubscriptionPage(s *client.Subscription, clock words.Clock) subscriptionPage {
	status := s.Status
	left := time.Duration(status.HoursLeft * float64(time.Hour))
	p := subscriptionPage{
		subscriptionRow: newSubscriptionRow(s, clock),
		Paused:          s.Paused,
		Failing:         status.State == "failing",
		PauseReason:     status.PauseReason,
		Warning:         status.Warning,
		Delivered:       words.Count(int64(status.Delivered), "message"),
		Gaps:            int64(status.Gaps),
		Dead:            int64(status.DeadLetters),
		Left:            "about " + human.Duration(left),
		TakesCommands:   s.Target["commands"] == true,
		// The oldest undelivered change has used up at least half of the log's retention time.
		LosingSoon: lagOf(status) >= max(left, time.Minute),
		Losing:     left == 0,
	}
	if s.RateLimit > 0 {
		p.RateLimit = words.Count(int64(s.RateLimit), "message") + " a second"
	}
	return p
}

func sentRows(v *web.Visit, path, member string, query url.Values) ([]sentRow, error) {
	list, _, err := web.GetListPage[client.SentMessage](v, path, member, query)
	return newSentRows(list, path+"?"+query.Encode(), v.Clock), err
}

// newSentRows converts messages into table rows. source is the API URL from which the messages were listed.
func newSentRows(list []client.SentMessage, source string, clock words.Clock) (rows []sentRow) {
	for _, m := range list {
		whole := words.IndentJSON(m.Message)
		row := sentRow{
			ID:     m.ID,
			Kind:   web.OptionLabel(kindOptions, m.Kind),
			Reason: human.Clip(m.Reason, maxShownMessage),
			At:     clock.Moment(m.Time),
			Text:   human.Clip(whole, maxShownMessage),
		}
		if row.Text != whole {
			row.Whole = source
		}
		if m.Endpoint != "" { // only LwM2M devices have a page
			row.Device.Name = m.Endpoint
			row.Device.Address = web.DeviceURL(url.PathEscape(m.DeviceID), "")
		}
		rows = append(rows, row)
	}
	return rows
}

func postToSubscription(below string) web.FormAction {
	return func(v *web.Visit) (string, error) {
		name := v.PathValue("name")
		return subscriptionAddress(name), v.Do(http.MethodPost, subscriptionPath(name)+below, nil, nil)
	}
}

func rewindSubscription(v *web.Visit) (web.APIChange, error) {
	to, ok := web.ParseFormTime(v.FormText("time"), v.Clock.Zone)
	switch {
	case !ok:
		return web.APIChange{}, web.InvalidInput(
			"“%s” is not a valid time. Use the format 2027-03-01T14:30.", v.FormText("time"))
	case to.After(v.Clock.Now):
		return web.APIChange{}, web.InvalidInput(
			"The time must not be in the future. The current time in %s is %s.", v.Clock.Zone,
			v.Clock.Stamp(v.Clock.Now))
	}
	name := v.PathValue("name")
	exact := to.UTC().Format(time.RFC3339)
	return web.APIChange{
		Method: http.MethodPost, Path: subscriptionPath(name) + "/rewind", Body: subscriptions.Rewind{Time: exact},
		Next: subscriptionAddress(name) + "?rewound=" + url.QueryEscape(exact),
	}, nil
}

func testSubscription(v *web.Visit) (string, error) {
	return "", testTarget(v, v.PathValue("name"), nil)
}

// testTarget sends a test message to target, or to the subscription's saved target if target is nil. If the
// API attempted the delivery, successfully or not, testTarget stores the outcome for the page and returns
// web.ErrShowFormAgain.
func testTarget(v *web.Visit, name string, target map[string]any) error {
	result, err := v.API().TestSubscription(v.Context(), name, target)
	if err != nil {
		return err
	}
	took := human.Duration(time.Duration(result.Duration) * time.Millisecond)
	outcome := &testOutcome{
		result.Delivered, "Delivery of the test message failed after " + took, result.Error,
		words.IndentJSON(result.Message),
	}
	v.FormResult = outcome
	if result.Delivered {
		outcome.Sentence = "The target accepted the test message in " + took
	}
	return web.ErrShowFormAgain
}

func confirmSubscriptionDeletion(v *web.Visit) (web.View, error) {
	s, err := subscription(v)
	if err != nil {
		return web.View{}, err
	}
	effect := "No more data is sent to " + describeTarget(s.Target) +
		". Undelivered changes are discarded, and the subscription's secrets " +
		"and dead letters are deleted. To stop delivery temporarily, pause the subscription instead."
	return web.ConfirmationView(v, access.TenantAdmin, "out", web.Confirmation{
		Plan:     web.PreviewPlan(v, http.MethodDelete, subscriptionPath(s.Name)),
		Question: "Delete the subscription " + s.Name + "?",
		Effect:   effect,
		Button:   "Delete it",
		Command:  v.CliCommand("subscriptions remove " + web.ShellWord(s.Name)),
		Back:     web.Link{Name: s.Name, Address: subscriptionAddress(s.Name)},
	})
}

func deleteSubscription(v *web.Visit) (string, error) {
	return web.Root + "out", v.API().DeleteSubscription(v.Context(), v.PathValue("name"))
}

type deadLettersPage struct {
	Sentence     string
	Subscription web.Link
	Rows         []sentRow
	Pager        web.Pager
}

func showDeadLetters(v *web.Visit) (web.View, error) {
	v.SetRefreshPause(web.MaxRefreshPause) // the page has no live updates
	s, err := subscription(v)
	if err != nil {
		return web.View{}, err
	}
	path := subscriptionPath(s.Name) + "/deadLetters"
	list, pager, err := web.LoadPagedList[client.SentMessage](v, path, nil, "deadLetters")
	query := url.Values{"pageSize": {strconv.Itoa(web.PageSize)}, "cursor": v.URL.Query()["after"]}
	source := path + "?" + query.Encode()
	p := deadLettersPage{
		"No dead letters", web.Link{Name: s.Name, Address: subscriptionAddress(s.Name)},
		newSentRows(list, source, v.Clock), pager,
	}
	if n := max(s.Status.DeadLetters, len(list)); n > 0 {
		p.Sentence = words.Count(int64(n), "dead letter")
	}
	return web.View{Template: "dead-letters", Title: "Dead letters of " + s.Name, Section: "out", Data: p}, err
}

func confirmDeadLetterDeletion(v *web.Visit) (web.View, error) {
	s, err := subscription(v)
	if err != nil {
		return web.View{}, err
	}
	return web.ConfirmationView(v, access.TenantAdmin, "out", web.Confirmation{
		Question: "Delete the dead letters of " + s.Name + "?",
		Button:   "Delete them",
		Effect: "The subscription has " + words.Count(int64(s.Status.DeadLetters), "dead letter") +
			". The original measurements, events and alarms are not deleted.",
		Command: web.CurlCommand(v, http.MethodDelete, subscriptionPath(s.Name)+"/deadLetters", nil),
		Back:    web.Link{Name: "Dead letters", Address: subscriptionAddress(s.Name) + "/dead"},
	})
}

func deleteDeadLetters(v *web.Visit) (string, error) {
	name := v.PathValue("name")
	return subscriptionAddress(name), v.API().DeleteDeadLetters(v.Context(), name)
}

// postedTest returns the outcome of the test message that the posted form has sent, or nil.
func postedTest(v *web.Visit) *testOutcome {
	outcome, _ := v.FormResult.(*testOutcome)
	return outcome
}
