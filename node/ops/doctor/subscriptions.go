package doctor

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"dormouse/internal/util/human"
	"dormouse/node/api"
)

// Subscription holds the status of one of a tenant's data forwarding subscriptions.
type Subscription struct {
	Tenant, Name   string
	State          string        // active, failing, paused or suspended
	Reason         string        // the last error, or the reason for the pause
	Warning        string        // a warning about the subscription's MQTT session for commands
	Lag            time.Duration // the age of the oldest undelivered change
	Left           time.Duration // how much longer the log keeps that change; 0 if already dropped
	Partial        bool          // some shards did not respond
	PausedByServer bool          // the server paused it, for example after a restore or HTTP 410
	Unencrypted    bool          // it delivers to another machine without TLS, and its target does not say so
}

const (
	// maxLag is the lag at which a subscription is reported as falling behind. It is also the threshold
	// of the alert DormouseSubscriptionLags.
	maxLag = 5 * time.Minute
	// minLosingLag is the minimum delivery lag at which a data forwarding subscription is reported as about
	// to lose data. Without this minimum, a subscription that keeps up could be reported merely because the
	// log of changes to forward is very short.
	minLosingLag = time.Minute
	// maxSubscriptionFindings is the maximum number of findings about individual subscriptions.
	maxSubscriptionFindings = 10
)

// isLosing reports whether the subscription is losing data or is about to. That is the case if its
// oldest undelivered change has been dropped from the log, or has waited for half of the log's
// retention time.
func (s *Subscription) isLosing() bool { return s.Left == 0 || s.Lag >= max(s.Left, minLosingLag) }

// checkSubscriptions reports subscriptions that are failing, lagging or paused by the server, starting
// with those that will lose data soonest. It returns the summary to show if there are no findings, or
// "" if there are no subscriptions.
func (e *exam) checkSubscriptions() string {
	troubled := slices.DeleteFunc(slices.Clone(e.Subscriptions), func(s Subscription) bool {
		return !s.isLosing() && s.State != "failing" && !s.PausedByServer && (s.Lag < maxLag || s.State == "suspended")
	})
	slices.SortFunc(troubled, func(a, b Subscription) int {
		return cmp.Or(cmp.Compare(a.Left-a.Lag, b.Left-b.Lag), cmp.Compare(a.Tenant, b.Tenant), cmp.Compare(a.Name, b.Name))
	})
	for _, s := range troubled[:min(len(troubled), maxSubscriptionFindings)] {
		severity, code, sentence, cure := s.describeProblem()
		e.add(severity, code, sentence, cure)
	}
	named := min(len(troubled), maxSubscriptionFindings)
	more := max(len(troubled)-maxSubscriptionFindings, 0)
	for _, s := range e.Subscriptions {
		switch {
		case s.Warning == "":
		case named == maxSubscriptionFindings:
			more++
		default:
			named++
			e.add(warning, "subscription_session", fmt.Sprintf("The subscription %s of the tenant %s receives commands over MQTT. %s", s.Name, s.Tenant, s.Warning),
				"Publish any lost commands again with their original requestId. "+
					"Configure the broker to keep sessions for 12 hours, including across restarts.")
		}
	}
	if more > 0 {
		e.add(warning, "more_subscriptions", fmt.Sprintf("Additional subscriptions that are failing or lagging: %d.", more), "Fix the subscriptions listed above, and run doctor again.")
	}
	e.checkSubscriptionEncryption()
	if e.SubscriptionsUnread || slices.ContainsFunc(e.Subscriptions, func(s Subscription) bool { return s.Partial }) {
		e.add(unchecked, "not_asked", "Subscriptions were not fully checked because some shards did not respond in time.", "Run doctor again when all nodes respond.")
	}
	if len(e.Subscriptions) == 0 {
		return ""
	}
	return "No subscription is failing or lagging by " + human.RoughDuration(maxLag) + " or more."
}

// checkSubscriptionEncryption adds one finding for the subscriptions that deliver to another machine without TLS.
func (e *exam) checkSubscriptionEncryption() {
	var names []string
	for _, s := range e.Subscriptions {
		if s.Unencrypted {
			names = append(names, s.Name+" of the tenant "+s.Tenant)
		}
	}
	if len(names) == 0 {
		return
	}
	slices.Sort(names)
	e.add(warning, "subscription_unencrypted",
		"These subscriptions send their data, and any credentials, to another machine without TLS: "+listSome(names)+".",
		"Set each target's tls to true, or give a webhook an https:// URL, and enter its credentials again. "+
			"To keep a connection unencrypted and end this warning, set tls to false.")
}

// describeProblem returns the severity, code, description and remedy to report for a data forwarding subscription that
// has a problem. The description puts the failure reason in quotes, because that text comes from another
// server.
func (s *Subscription) describeProblem() (severity api.Severity, code, sentence, cure string) {
	sentence = fmt.Sprintf("The subscription %s of the tenant %s ", s.Name, s.Tenant)
	command := func(verb string) string {
		return fmt.Sprintf("as an administrator of %s, run dormouse subscriptions %s %s", s.Tenant, verb, s.Name)
	}
	switch s.State {
	case "failing":
		code = "subscription_failing"
		sentence += fmt.Sprintf("is failing: %.300q.", s.Reason)
		cure = "Fix the target or the subscription; the node retries automatically. To test the target " + command("test") + "."
	case "paused":
		code = "subscription_paused"
		sentence += fmt.Sprintf("is paused: %.300q.", s.Reason)
		cure = "Remove the subscription if it is no longer needed. Otherwise, " + command("resume") + "."
	case "suspended":
		sentence += "is not delivering messages because its tenant is suspended."
		cure = "End the tenant's suspension if these changes should be delivered."
	default:
		code = "subscription_lagging"
		sentence += "is lagging behind."
		cure = "Speed up the target, raise the subscription's rateLimit, or narrow what the subscription sends. To see the trend " +
			command("show") + "."
	}
	if s.Lag >= time.Second { // no change is waiting if only the commands fail
		sentence += " Its oldest undelivered change has been waiting for " + human.RoughDuration(s.Lag) + "."
	}
	if !s.isLosing() {
		return warning, code, sentence, cure
	}
	loss := " That change will be deleted from the change log in about " + human.RoughDuration(s.Left) + "."
	if s.Left == 0 {
		loss = " That change has already been deleted from the change log."
	}
	return fault, "subscription_losing", sentence + loss,
		cure + " To gain time, raise --changes-size on all nodes, and --changes-keep-unread if you have set it."
}
