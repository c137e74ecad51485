package doctor

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"dormouse/node/backend"
)

// Subscription is how one subscription of a tenant is doing.
type Subscription struct {
	Tenant, Name   string
	State          string        // active, failing, paused or suspended
	Reason         string        // the last error, or why it is paused
	Warning        string        // about its session for commands
	Lag            time.Duration // the age of the oldest change that waits
	Left           time.Duration // how long the log still keeps that change; 0 if it has dropped it
	Partial        bool          // some shards did not answer
	PausedByServer bool          // no person has chosen its pause, as after a restore or HTTP 410
}

const (
	// maxLag is also the threshold of the alert DormouseSubscriptionLags.
	maxLag = 5 * time.Minute
	// minLosingLag spares a subscription that keeps up, however little the log holds.
	minLosingLag = time.Minute
	// maxSubscriptionFindings bounds those that name a subscription.
	maxSubscriptionFindings = 10
)

// isLosing reports that the oldest change is dropped, or has waited for half of the time that the log keeps it.
func (s *Subscription) isLosing() bool { return s.Left == 0 || s.Lag >= max(s.Left, minLosingLag) }

// checkSubscriptions names those first that lose data soonest. Without subscriptions it says nothing.
func (e *exam) checkSubscriptions() string {
	troubled := slices.DeleteFunc(slices.Clone(e.Subscriptions), func(s Subscription) bool {
		return !s.isLosing() && s.State != "failing" && !s.PausedByServer && (s.Lag < maxLag || s.State == "suspended")
	})
	slices.SortFunc(troubled, func(a, b Subscription) int {
		return cmp.Or(cmp.Compare(a.Left-a.Lag, b.Left-b.Lag), cmp.Compare(a.Tenant, b.Tenant), cmp.Compare(a.Name, b.Name))
	})
	for _, s := range troubled[:min(len(troubled), maxSubscriptionFindings)] {
		severity, code, sentence, cure := s.judge()
		e.add(severity, code, sentence, cure)
	}
	named, more := min(len(troubled), maxSubscriptionFindings), max(len(troubled)-maxSubscriptionFindings, 0)
	for _, s := range e.Subscriptions {
		switch {
		case s.Warning == "":
		case named == maxSubscriptionFindings:
			more++
		default:
			named++
			e.add(warning, "subscription_session", fmt.Sprintf("The subscription %s of the tenant %s takes commands by MQTT. %s", s.Name, s.Tenant, s.Warning),
				"Publish lost commands again with their requestId. Let the broker keep sessions for 12 hours, also through its restarts.")
		}
	}
	if more > 0 {
		e.add(warning, "more_subscriptions", fmt.Sprintf("Further subscriptions fail or lag: %d.", more), "Mend those above, and run doctor again.")
	}
	if e.SubscriptionsUnread || slices.ContainsFunc(e.Subscriptions, func(s Subscription) bool { return s.Partial }) {
		e.add(unchecked, "not_asked", "Subscriptions were not checked in full: some shards did not answer in time.", "Run doctor again when all nodes answer.")
	}
	if len(e.Subscriptions) == 0 {
		return ""
	}
	return "No subscription fails, or is " + span(maxLag) + " behind."
}

// judge words the finding about a subscription that is in trouble. It quotes the reason, because
// another server has written it.
func (s *Subscription) judge() (severity backend.Severity, code, sentence, cure string) {
	sentence = fmt.Sprintf("The subscription %s of the tenant %s ", s.Name, s.Tenant)
	command := func(verb string) string {
		return fmt.Sprintf("as an administrator of %s, run dormouse subscriptions %s %s", s.Tenant, verb, s.Name)
	}
	switch s.State {
	case "failing":
		code, sentence = "subscription_failing", sentence+fmt.Sprintf("fails: %.300q.", s.Reason)
		cure = "Mend the target or the subscription; the node tries again by itself. To check it " + command("test") + "."
	case "paused":
		code, sentence = "subscription_paused", sentence+fmt.Sprintf("is paused: %.300q.", s.Reason)
		cure = "Remove it if nobody needs it. Otherwise, " + command("resume") + "."
	case "suspended":
		sentence += "waits, because its tenant is suspended."
		cure = "End the suspension, if the tenant is to get these changes."
	default:
		code, sentence = "subscription_lagging", sentence+"is behind."
		cure = "Make the target faster, raise the subscription's rateLimit, or let it send less. To see its trend " + command("show") + "."
	}
	if s.Lag >= time.Second { // none waits if only its commands fail
		sentence += " Its oldest change has waited for " + span(s.Lag) + "."
	}
	if !s.isLosing() {
		return warning, code, sentence, cure
	}
	loss := " The log drops it in about " + span(s.Left) + "."
	if s.Left == 0 {
		loss = " The log has dropped it."
	}
	return fault, "subscription_losing", sentence + loss,
		cure + " To gain time, raise --changes-size and --changes-keep-unread at all nodes."
}
