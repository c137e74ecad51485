package cli

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/actors/changelog"
	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/internal/util/cmdtree"
	"dormouse/node/client"
	"dormouse/node/service/dataout/subscriptions"
)

// subscriptionsCommand holds the flags of `dormouse subscriptions`.
type subscriptionsCommand struct {
	*invocation
	target         targetFlags
	forward        forwardFlags
	kinds, devices []string
	filter         string
	rateLimit      int
	delete         bool
}

func init() { register(declareSubscriptions) }

func declareSubscriptions(inv *invocation) command {
	s := &subscriptionsCommand{invocation: inv}
	definitionFlags := func(f *flagSet) {
		f.StringSliceVar(&s.kinds, "kinds", nil, "the comma-separated `KINDS` of changes to send: "+strings.Join(changelog.AllKinds.Names(), ", "))
		f.StringVar(&s.filter, "filter", "", "send only messages that meet this `CONDITION`, such as \"severity eq 'MAJOR'\"")
		s.forward.declare(f)
		f.StringArrayVar(&s.devices, "device", nil, "select this `DEVICE`, by endpoint name or ID; may be repeated")
		f.IntVar(&s.rateLimit, "rate-limit", 0, "send at most `N` messages per second; 0 means no limit")
		s.target.declare(f)
	}
	return command{
		Use: "subscriptions", Short: "forward data to webhooks, brokers and databases", Topic: cmdtree.Devices,
		Long: `A subscription forwards changes, such as new measurements and alarms, to another system, which is called its target.
Each change is delivered at least once, and the changes of each device are delivered in order. See docs/data-out.md for details.
The flags --select, --group and --device together make up the selection of devices, and replace an earlier one.
To remove the selection, pass --select '*'.

  dormouse subscriptions add plant https://example.com/hook --kinds measurements,alarms
  dormouse subscriptions add bus mqtts://broker.example.com --kinds values --set user=dormouse --set-file password=-`,
		Verbs: []command{
			{Use: "list", Short: "list the subscriptions with their state and lag", Run: s.list},
			{Use: "add NAME [URL]", Short: "add a subscription; for a webhook, a signing secret is generated and printed once, unless " +
				"you provide your own", Run: s.add, Flags: definitionFlags},
			{Use: "show NAME", Short: "show a subscription, its status and its most recent messages", Run: s.show},
			{Use: "change NAME [URL]", Short: "change a subscription; if you change the target to a different server, you must provide " +
				"the target's secrets again", Run: s.change, Flags: definitionFlags},
			{Use: "pause NAME", Short: "pause the delivery of a subscription; new changes wait in the " +
				"server's change log", Run: func() error { return s.act((*client.Client).PauseSubscription, "paused") }},
			{Use: "resume NAME", Short: "resume the delivery of a subscription from the point " +
				"where it stopped", Run: func() error { return s.act((*client.Client).ResumeSubscription, "resumed") }},
			{Use: "rewind NAME TIME", Short: "restart the delivery with the changes since TIME, which is a timestamp such as " +
				"2026-01-31T12:00:00Z, a relative time such as 30m, or the word now", Run: s.rewind},
			{Use: "test NAME [URL]", Short: "send a test message to a subscription's target; pass a URL or flags to test different " +
				"target settings without saving them", Run: s.test, Flags: s.target.declare},
			{Use: "dead-letters NAME", Short: "list the messages that the subscription's target has rejected " +
				"(dead letters)", Run: s.deadLetters, Flags: func(f *flagSet) {
				f.BoolVar(&s.json, "json", false, "print each dead letter as a line of JSON, including the rejected message")
				f.BoolVar(&s.delete, "delete", false, "delete all dead letters instead of listing them")
			}},
			{Use: "remove NAME", Short: "remove a subscription, together with its rejected messages " +
				"(dead letters)", Run: func() error { return s.act((*client.Client).DeleteSubscription, "removed") }},
		},
	}
}

func (s *subscriptionsCommand) name() string { return s.arguments[0] }

func (s *subscriptionsCommand) path(below string) string {
	return subscriptions.Path + "/" + url.PathEscape(s.name()) + below
}

// act runs a subcommand, such as pause, whose API call needs only the subscription's name. If the call
// succeeds, act prints a confirmation that ends with the argument outcome, such as "paused".
func (s *subscriptionsCommand) act(call func(*client.Client, context.Context, string) error, outcome string) error {
	if err := call(s.api.client(), context.Background(), s.name()); err != nil {
		return s.api.explain(err)
	}
	return s.say("The subscription %s is %s.", shown(s.name()), outcome)
}

func describeTarget(target map[string]any) string {
	return fmt.Sprint(cmp.Or(target["url"], target["type"]))
}

func describeLag(status *client.SubscriptionStatus) string {
	lag := time.Duration(status.Lag * float64(time.Second)).Round(time.Second).String()
	if status.Trend != subscriptions.Steady {
		lag += ", " + status.Trend
	}
	if status.UnreachableShards > 0 {
		return "at least " + lag
	}
	return lag
}

// describeState returns a subscription's state for display. It shows an active subscription as unknown
// if some shards did not respond.
func describeState(status *client.SubscriptionStatus) string {
	if status.State == subscriptions.Active && status.UnreachableShards > 0 {
		return fmt.Sprintf("unknown (shards not responding: %d)", status.UnreachableShards)
	}
	return status.State
}

func (s *subscriptionsCommand) list() error {
	return printTable(s.invocation, subscriptions.Path, "subscriptions", "NAME\tSTATE\tLAG\tDELIVERED\tDEAD\tGAPS\tKINDS\tTARGET\tSELECTION", all, func(o client.Subscription) []string {
		status := cmp.Or(o.Status, new(client.SubscriptionStatus))
		return []string{
			shown(o.Name), describeState(status), describeLag(status), strconv.FormatUint(status.Delivered, 10), strconv.Itoa(status.DeadLetters),
			strconv.FormatUint(status.Gaps, 10), strings.Join(o.Kinds, ","), describeTarget(o.Target), cmp.Or(o.Selection, platform.AllDevices),
		}
	})
}

// readChange builds the API request that creates or updates a subscription, from the command's flags and URL
// argument. The argument saved holds the current options of the subscription's target (such as a webhook),
// and is nil for a new subscription.
func (s *subscriptionsCommand) readChange(saved map[string]any) (c client.SubscriptionChange, err error) {
	if s.flags.Changed("kinds") && len(s.kinds) == 0 {
		return c, wrong("--kinds must not be empty")
	}
	c.Kinds = s.kinds
	if s.flags.Changed("filter") {
		c.Filter = &s.filter
	}
	if s.flags.Changed("rate-limit") {
		c.RateLimit = &s.rateLimit
	}
	if s.flags.Changed("include-unknown") {
		c.IncludeUnknown = &s.forward.includeUnknown
	}
	if s.flags.Changed("attributes") {
		c.Attributes = &s.forward.attributes
	}
	if slices.ContainsFunc([]string{"select", "group", "device"}, s.flags.Changed) {
		selection, err := s.forward.selection(s.invocation, s.devices)
		if err != nil {
			return c, err
		}
		c.Selection = new(cmp.Or(selection, platform.AllDevices))
	}
	c.Target, err = s.target.apply(s.invocation, saved, s.arguments[1:])
	return c, err
}

func (s *subscriptionsCommand) add() error {
	c, err := s.readChange(nil)
	switch {
	case err != nil:
		return err
	case c.Target == nil:
		return wrong("no target was specified: pass a URL such as https://example.com/hook")
	case c.Kinds == nil:
		return wrong("--kinds is required, for example --kinds measurements,alarms")
	}
	made, err := s.api.client().CreateSubscription(context.Background(), s.name(), c)
	return s.reportSaved(made, err, "added")
}

func (s *subscriptionsCommand) change() error {
	old, err := s.api.client().Subscription(context.Background(), s.name())
	if err != nil {
		return s.api.explain(err)
	}
	c, err := s.readChange(old.Target)
	if err == nil {
		err = s.target.checkHeadersKept(c.Target, old.Secrets)
	}
	if err != nil {
		return err
	}
	if reflect.ValueOf(c).IsZero() {
		return wrong("no change was specified: pass a new URL or at least one flag")
	}
	changed, err := s.api.client().UpdateSubscription(context.Background(), s.name(), c)
	return s.reportSaved(changed, err, "changed")
}

// reportSaved confirms that a subscription was added or changed, unless err is set. If the node has
// generated a signing secret, the secret is printed as the only text on standard output.
func (s *subscriptionsCommand) reportSaved(saved *client.Subscription, err error, outcome string) error {
	if err != nil {
		return s.api.explain(err)
	}
	s.printWarnings(saved.Warnings)
	if withholdsUnknown(saved) {
		s.printWarnings([]string{"The subscription withholds " + withheldMessages + ". To send them, add --include-unknown."})
	}
	if secret, made := saved.Target["secret"].(string); made {
		fmt.Fprintln(s.Out, printable(secret))
		return s.say("The subscription %s is %s. Its requests are signed with the printed secret. Save the secret now, because it will "+
			"not be shown again.", shown(s.name()), outcome)
	}
	return s.say("The subscription %s is %s.", shown(s.name()), outcome)
}

func (s *subscriptionsCommand) show() error {
	if s.json {
		return s.printJSON(s.api.do(http.MethodGet, s.path(""), nil))
	}
	one, err := s.api.client().Subscription(context.Background(), s.name())
	if err != nil {
		return s.api.explain(err)
	}
	if err := s.printFacts(describeSubscription(one)); err != nil {
		return err
	}
	sent, err := s.api.client().SentMessages(context.Background(), s.name())
	if err != nil {
		return s.api.explain(err)
	}
	rows := [][]string{{"SENT", "ID", "KIND", "DEVICE"}}
	for _, m := range sent {
		rows = append(rows, describeSent(&m))
	}
	return s.printSection(rows)
}

// describeSubscription returns a subscription's settings and status as label-value pairs for
// printFacts, which skips empty values.
func describeSubscription(s *client.Subscription) [][]string {
	status := cmp.Or(s.Status, new(client.SubscriptionStatus))
	var rate, lastError, unreachable, unknown string
	if s.IncludeUnknown {
		unknown = "included"
	} else if withholdsUnknown(s) {
		unknown = "withholds " + withheldMessages
	}
	if s.RateLimit > 0 {
		rate = fmt.Sprintf("%d messages per second", s.RateLimit)
	}
	if e := status.LastError; e != nil {
		lastError = e.Time.Local().Format(time.DateTime) + ": " + e.Message
	}
	if status.UnreachableShards > 0 {
		unreachable = fmt.Sprintf("%d shards, which are not included in these figures", status.UnreachableShards)
	}
	return [][]string{
		{"name", s.Name}, {"kinds", strings.Join(s.Kinds, ",")}, {"selection", s.Selection}, {"unknown facts", unknown},
		{"filter", s.Filter}, {"attributes", strings.Join(s.Attributes, ",")},
		{"target", describeTarget(s.Target)}, {"options", describeTargetOptions(s.Target)}, {"secrets", strings.Join(s.Secrets, ", ")}, {"rate limit", rate},
		{"state", describeState(status)}, {"paused because", status.PauseReason}, {"lag", describeLag(status)}, {"log left", describeLogLeft(status.HoursLeft)},
		{"delivered", fmt.Sprint(status.Delivered)}, {"dead letters", fmt.Sprint(status.DeadLetters)}, {"gaps", fmt.Sprint(status.Gaps)},
		{"warning", status.Warning}, {"last error", lastError}, {"no answer from", unreachable},
	}
}

const withheldMessages = "the messages of devices that have not reported a fact which its exclusions test"

func withholdsUnknown(s *client.Subscription) bool {
	return new(search.Selection{Text: s.Selection}.Search().ForAction(s.IncludeUnknown)).MaySpare()
}

func describeLogLeft(hours float64) string {
	switch {
	case hours == 0:
		return "none: undelivered changes have already been dropped from the change log"
	case hours < 1:
		return time.Duration(hours * float64(time.Hour)).Round(time.Second).String()
	}
	return fmt.Sprintf("%.1f hours", hours)
}

func describeSent(m *client.SentMessage) []string {
	return []string{m.Time.Local().Format(time.DateTime), m.ID, m.Kind, orNone(cmp.Or(m.Endpoint, m.DeviceID))}
}

func (s *subscriptionsCommand) rewind() (err error) {
	to := time.Now()
	if s.arguments[1] != "now" {
		if to, err = parseSince(s.arguments[1], to); err != nil {
			return err
		}
	}
	return s.act(func(c *client.Client, ctx context.Context, name string) error {
		return c.RewindSubscription(ctx, name, to)
	},
		"at "+to.Local().Format(time.DateTime))
}

// test sends a test message to the subscription's target, such as a webhook. The flags and the URL argument
// can override the target's options for this test, and are not saved.
func (s *subscriptionsCommand) test() error {
	var saved map[string]any
	old, err := s.api.client().Subscription(context.Background(), s.name())
	if err == nil {
		saved = old.Target
	} else {
		err = s.api.explain(err)
		if statusOf(err) != http.StatusNotFound {
			return err
		}
	}
	target, err := s.target.apply(s.invocation, saved, s.arguments[1:])
	if err != nil {
		return err
	}
	result, err := s.api.client().TestSubscription(context.Background(), s.name(), target)
	if err != nil {
		return s.api.explain(err)
	}
	if !result.Delivered {
		return fmt.Errorf("the test message was not delivered: %s", printable(result.Error))
	}
	return s.say("The target acknowledged the test message in %d ms.", result.Duration)
}

func (s *subscriptionsCommand) deadLetters() error {
	switch {
	case s.delete && s.json:
		return wrong("--delete cannot be combined with --json")
	case s.delete:
		return s.act((*client.Client).DeleteDeadLetters, "now cleared of all dead letters")
	case s.json:
		return s.printJSONLines(s.path("/deadLetters"), nil, "deadLetters")
	}
	return printTable(s.invocation, s.path("/deadLetters"), "deadLetters", "REFUSED\tID\tKIND\tDEVICE\tWHY", all, func(m client.SentMessage) []string {
		return append(describeSent(&m), m.Reason)
	})
}
