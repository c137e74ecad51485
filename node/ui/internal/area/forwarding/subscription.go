package ui

import (
	"bytes"
	"cmp"
	"encoding/json"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"dormouse/actors/access"
	"dormouse/node/client"
	"dormouse/node/ui/words"
)

func init() {
	pages["out/{name}"] = page{show: showSubscription, formTimeout: testFormTimeout, actions: map[string]formAction{
		"pause": postToSubscription("/pause"), "resume": postToSubscription("/resume"),
		"rewind": changeAction(rewindSubscription), "test": testSubscription,
	}}
	pages["out/{name}/delete"] = page{show: confirmSubscriptionDeletion, actions: map[string]formAction{"confirm": deleteSubscription}}
	pages["out/{name}/dead"] = page{show: showDeadLetters}
	pages["out/{name}/dead/delete"] = page{show: confirmDeadLetterDeletion, actions: map[string]formAction{"confirm": deleteDeadLetters}}
}

const (
	// testFormTimeout is longer than the API waits for the target of a test message.
	testFormTimeout = 50 * time.Second
	// newestDeadLetters is how many dead letters the page of a subscription shows.
	newestDeadLetters = 5
	// maxShownMessage is how many characters of a message a page shows. It keeps 50 of them within
	// the weight of a page.
	maxShownMessage = 1400
)

// subscriptionPage shows how one subscription is doing, and what it has sent.
type subscriptionPage struct {
	subscriptionRow
	Paused, Failing bool
	PauseReason     string
	Warning         string
	Delivered       string
	Gaps, Dead      int64
	Losing          bool   // the log has dropped changes that wait
	Left            string // how long the log keeps the oldest change that waits
	LosingSoon      bool
	RateLimit       string
	TakesCommands   bool

	Refusal     string // why the user may not see messages
	Messages    []sentRow
	DeadLetters []sentRow

	Test      *testOutcome
	Rewind    *changeForm
	RewoundTo string
	Saved     bool
}

// sentRow is a delivered message or a dead letter.
type sentRow struct {
	ID, Kind, Reason string
	At               words.Moment
	Device           pageLink
	Text             string // "" if the node did not keep it
	Whole            string // the address of the API that has all of it, if Text is cut
}

// testOutcome is what became of a test message.
type testOutcome struct {
	Delivered       bool
	Sentence, Error string
	Message         string
}

func (v *visit) subscription() (s client.Subscription, err error) {
	err = v.get(subscriptionPath(v.PathValue("name")), nil, &s)
	return s, err
}

func showSubscription(v *visit) (view, error) {
	v.setRefreshPause(statusRefreshPause)
	s, err := v.subscription()
	if err != nil {
		return view{}, err
	}
	p := newSubscriptionPage(&s, v.clock)
	p.Test, p.Saved = v.tested, v.justSaved()
	p.Rewind = v.newChangeForm("rewind", "Go back", "", input{
		Name: "time", Label: "Time", Type: "datetime-local", Required: true,
		Hint: "In the time zone " + v.clock.Zone.String() +
			". Changes from this time on are sent again with their original IDs. Older undelivered changes are skipped.",
	})
	if to, err := time.Parse(time.RFC3339, v.URL.Query().Get("rewound")); err == nil && v.Method != http.MethodPost {
		p.RewoundTo = v.clock.Stamp(to)
	}
	p.Messages, err = v.sentRows(subscriptionPath(s.Name)+"/messages", "messages", nil)
	if err == nil && p.Dead > 0 {
		p.DeadLetters, err = v.sentRows(subscriptionPath(s.Name)+"/deadLetters", "deadLetters", url.Values{"pageSize": {strconv.Itoa(newestDeadLetters)}})
	}
	if client.StatusCode(err) == http.StatusForbidden {
		p.Refusal, err = asPageError(err).Message, nil
	}
	return view{template: "subscription", title: s.Name, section: "out", data: p}, err
}

func newSubscriptionPage(s *client.Subscription, clock words.Clock) subscriptionPage {
	status := s.Status
	left := time.Duration(status.HoursLeft * float64(time.Hour))
	p := subscriptionPage{
		subscriptionRow: newSubscriptionRow(s, clock),
		Paused:          s.Paused, Failing: status.State == "failing", PauseReason: status.PauseReason, Warning: status.Warning,
		Delivered: words.Count(int64(status.Delivered), "message"), Gaps: int64(status.Gaps), Dead: int64(status.DeadLetters),
		Left: "about " + words.Duration(left), TakesCommands: s.Target["commands"] == true,
		LosingSoon: lagOf(status) >= max(left, time.Minute), // half of the log's reach is used up
		Losing:     left == 0,
	}
	if s.RateLimit > 0 {
		p.RateLimit = words.Count(int64(s.RateLimit), "message") + " a second"
	}
	return p
}

func (v *visit) sentRows(path, member string, query url.Values) ([]sentRow, error) {
	list, _, err := getListPage[client.SentMessage](v, path, member, query)
	return newSentRows(list, path+"?"+query.Encode(), v.clock), err
}

// newSentRows words messages. source is the address of the API that has listed them.
func newSentRows(list []client.SentMessage, source string, clock words.Clock) (rows []sentRow) {
	for _, m := range list {
		whole := formatMessage(m.Message)
		row := sentRow{ID: m.ID, Kind: optionLabel(kindOptions, m.Kind), Reason: clipText(m.Reason, maxShownMessage), At: clock.Moment(m.Time), Text: clipText(whole, maxShownMessage)}
		if row.Text != whole {
			row.Whole = source
		}
		if m.DeviceID != "" {
			row.Device.Name = cmp.Or(m.Endpoint, m.DeviceID)
		}
		if m.Endpoint != "" { // other objects have no page
			row.Device.Address = deviceAddress(url.PathEscape(m.DeviceID), "")
		}
		rows = append(rows, row)
	}
	return rows
}

// formatMessage indents JSON without decoding it, so members keep their order and numbers their digits.
func formatMessage(message json.RawMessage) string {
	var b bytes.Buffer
	if json.Indent(&b, message, "", "  ") != nil {
		return string(message)
	}
	return b.String()
}

func postToSubscription(below string) formAction {
	return func(v *visit) (string, error) {
		name := v.PathValue("name")
		return subscriptionAddress(name), v.do(http.MethodPost, subscriptionPath(name)+below, nil, nil)
	}
}

func rewindSubscription(v *visit) (apiChange, error) {
	to, ok := parseFormTime(v.formText("time"), v.clock.Zone)
	switch {
	case !ok:
		return apiChange{}, invalidInput("“%s” is not a valid time. Use the format 2027-03-01T14:30.", v.formText("time"))
	case to.After(v.clock.Now):
		return apiChange{}, invalidInput("The time must not be in the future. The current time in %s is %s.", v.clock.Zone, v.clock.Stamp(v.clock.Now))
	}
	name, exact := v.PathValue("name"), to.UTC().Format(time.RFC3339)
	return apiChange{
		method: http.MethodPost, path: subscriptionPath(name) + "/rewind", body: map[string]any{"time": exact},
		next: subscriptionAddress(name) + "?rewound=" + url.QueryEscape(exact),
	}, nil
}

func testSubscription(v *visit) (string, error) { return "", v.testTarget(v.PathValue("name"), nil) }

// testTarget sends a test message to a target, or for nil to the saved one. If the API has tried
// it, it keeps the outcome for the page and returns errShowFormAgain.
func (v *visit) testTarget(name string, target map[string]any) error {
	result, err := v.api().TestSubscription(v.Context(), name, target)
	if err != nil {
		return err
	}
	took := words.Duration(time.Duration(result.Duration) * time.Millisecond)
	v.tested = &testOutcome{result.Delivered, "Delivery of the test message failed after " + took, result.Error, formatMessage(result.Message)}
	if result.Delivered {
		v.tested.Sentence = "The target accepted the test message in " + took
	}
	return errShowFormAgain
}

func confirmSubscriptionDeletion(v *visit) (view, error) {
	s, err := v.subscription()
	if err != nil {
		return view{}, err
	}
	effect := "No more data is sent to " + describeTarget(s.Target) + ". Undelivered changes are discarded, and the subscription's secrets " +
		"and dead letters are deleted. To stop delivery temporarily, pause the subscription instead."
	return v.confirmationView(access.TenantAdmin, "out", confirmation{
		Question: "Delete the subscription " + s.Name + "?", Effect: effect, Button: "Delete it",
		Command: v.cliCommand("subscriptions remove " + shellWord(s.Name)), Back: pageLink{s.Name, subscriptionAddress(s.Name)},
	})
}

func deleteSubscription(v *visit) (string, error) {
	return Root + "out", v.api().DeleteSubscription(v.Context(), v.PathValue("name"))
}

type deadLettersPage struct {
	Sentence     string
	Subscription pageLink
	Rows         []sentRow
	Pager        listPager
}

func showDeadLetters(v *visit) (view, error) {
	v.setRefreshPause(maxRefreshPause) // it has no live part
	s, err := v.subscription()
	if err != nil {
		return view{}, err
	}
	path := subscriptionPath(s.Name) + "/deadLetters"
	list, pager, err := getPagedList[client.SentMessage](v, path, nil, "deadLetters")
	source := path + "?" + url.Values{"pageSize": {strconv.Itoa(pageSize)}, "cursor": v.URL.Query()["after"]}.Encode()
	p := deadLettersPage{"No dead letters", pageLink{s.Name, subscriptionAddress(s.Name)}, newSentRows(list, source, v.clock), pager}
	if n := max(s.Status.DeadLetters, len(list)); n > 0 {
		p.Sentence = words.Count(int64(n), "dead letter")
	}
	return view{template: "dead-letters", title: "Dead letters of " + s.Name, section: "out", data: p}, err
}

func confirmDeadLetterDeletion(v *visit) (view, error) {
	s, err := v.subscription()
	if err != nil {
		return view{}, err
	}
	return v.confirmationView(access.TenantAdmin, "out", confirmation{
		Question: "Delete the dead letters of " + s.Name + "?", Button: "Delete them",
		Effect: "The subscription has " + words.Count(int64(s.Status.DeadLetters), "dead letter") +
			". The original measurements, events and alarms are not deleted.",
		Command: v.curlCommand(http.MethodDelete, subscriptionPath(s.Name)+"/deadLetters", nil), Back: pageLink{"Dead letters", subscriptionAddress(s.Name) + "/dead"},
	})
}

func deleteDeadLetters(v *visit) (string, error) {
	name := v.PathValue("name")
	return subscriptionAddress(name), v.api().DeleteDeadLetters(v.Context(), name)
}
