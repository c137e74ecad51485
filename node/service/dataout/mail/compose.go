package mail

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"dormouse/internal/domain/attributes"
	"dormouse/internal/util/human"
)

// maxListedTypes is the maximum number of alarm types that an email lists. The most frequent types come
// first.
const maxListedTypes = 20

const timeLayout = "2006-01-02 15:04:05 UTC"

var severities = []string{"CRITICAL", "MAJOR", "MINOR", "WARNING"}

// Subscription holds the recipients of alarm emails, and identifies the subscription that sends them.
type Subscription struct {
	Tenant, Name string // the tenant's ID and the subscription's name, as in the API
	To           []string
}

// letter holds the subject and the body of an email, without sender or recipients.
type letter struct{ subject, body string }

// compose writes the email that reports a summary of alarms. If withNames is false, the email omits all
// text that comes from devices or users, such as device names, alarm types and alarm texts.
func (s *Server) compose(sub *Subscription, sum *summary, withNames bool) letter {
	var b strings.Builder
	if sum.isTest {
		b.WriteString("This is a test email. Emails about alarms will reach you in the same way.\n\n")
	}
	if sum.gaps > 0 {
		fmt.Fprintf(&b, "Alarms from %s to %s may be missing from these emails.\nCheck the alarm list for that period.\n\n", showTime(sum.gapFrom), showTime(sum.gapTo))
	}
	if !sum.restored.IsZero() {
		fmt.Fprintf(&b, "The server was restored from a backup at %s.\nAlarms that were raised after that backup no longer exist, and no email will report their end.\n"+
			"Alarms that were cleared after that backup are open again.\n\n", showTime(sum.restored))
	}
	if sum.total.sum() > 1 || sum.total.sum() == 1 && !withNames {
		fmt.Fprintf(&b, "%s\nfrom %s to %s.\n\n", sum.headline(), showTime(sum.first), showTime(sum.last))
		writeCounts(&b, "severity", severities, sum.bySeverity, sum.total)
		if withNames {
			writeCounts(&b, "type", sum.frequentTypes(), sum.byType, sum.total)
		}
	}
	if withNames {
		if sum.total.sum() > 1 {
			b.WriteString("The first of these alarms:\n\n")
		}
		for i := range sum.named {
			s.writeAlarm(&b, &sum.named[i], sum.attributes[sum.named[i].device])
		}
	} else {
		b.WriteString("Device names and alarm texts are omitted, because the mail server rejected the email that contained them.\n\n")
	}
	if s.BaseURL != "" {
		fmt.Fprintf(&b, "All open alarms: %s\n\n", s.link("alarms"))
	}
	fmt.Fprintf(&b, "You are receiving this email because of the subscription %s in the tenant %s.\n", sub.Name, sub.Tenant)
	fmt.Fprintf(&b, "At most one email is sent every %s. An acknowledged alarm triggers no email until it is cleared.\n", human.ExactDuration(s.Period))
	return letter{fmt.Sprintf("[dormouse %s] %s", sub.Tenant, sum.subject()), b.String()}
}

// subject returns the subject line of the summary's email. It consists only of counts and fixed words,
// and has no text from devices or users.
func (s *summary) subject() string {
	switch {
	case s.isTest:
		return "Test"
	case s.total.sum() == 0:
		return "Alarms may be missing"
	}
	subject := s.headline()
	for _, severity := range severities {
		if c := s.bySeverity[severity]; c[raised]+c[repeated] > 0 {
			subject = severity + ": " + subject
			break
		}
	}
	if s.gaps > 0 {
		subject += "; more may be missing"
	}
	return subject
}

// headline returns a short description of the summary's totals, such as "3 alarms raised, 1 cleared".
func (s *summary) headline() string {
	var parts []string
	for e, n := range s.total {
		switch {
		case n == 0:
		case len(parts) > 0:
			parts = append(parts, fmt.Sprintf("%d %s", n, eventNames[e]))
		case n == 1:
			parts = append(parts, "1 alarm "+eventNames[e])
		default:
			parts = append(parts, fmt.Sprintf("%d alarms %s", n, eventNames[e]))
		}
	}
	return strings.Join(parts, ", ")
}

func (s *summary) frequentTypes() []string {
	types := slices.SortedFunc(maps.Keys(s.byType), func(a, b string) int {
		return cmp.Or(cmp.Compare(s.byType[b].sum(), s.byType[a].sum()), cmp.Compare(a, b))
	})
	return types[:min(len(types), maxListedTypes)]
}

// writeCounts writes a table of raised, repeated and cleared alarms to an email's body. The table has one row
// for each of the keys that has counts in the map argument "of". If these rows add up to less than total, a
// final row shows the rest.
func writeCounts(b *strings.Builder, heading string, keys []string, of map[string]counts, total counts) {
	const row = "%8v %8v %8v  %s\n"
	fmt.Fprintf(b, row, eventNames[raised], eventNames[repeated], eventNames[cleared], heading)
	for _, key := range keys {
		if c, counted := of[key]; counted {
			fmt.Fprintf(b, row, c[raised], c[repeated], c[cleared], key)
			for e := range total {
				total[e] -= c[e]
			}
		}
	}
	if total.sum() > 0 {
		fmt.Fprintf(b, row, total[raised], total[repeated], total[cleared], "(all others)")
	}
	b.WriteString("\n")
}

// writeAlarm writes the details of one alarm to an email's body. Every line starts with fixed text, so
// that text from a device or a user cannot imitate another line of the email.
func (s *Server) writeAlarm(b *strings.Builder, a *alarm, ofDevice attributes.Set) {
	fmt.Fprintf(b, "%s alarm %s at %s", a.Severity, eventNames[a.event], showTime(a.time))
	if a.Count > 1 {
		fmt.Fprintf(b, ", %d times in total", a.Count)
	}
	if a.Status == "CLEARED" && a.event != cleared {
		b.WriteString(", and has since been cleared")
	}
	device := cmp.Or(a.Source.Name, a.endpoint, a.device.String())
	if a.endpoint != "" && a.endpoint != device {
		device += " (" + a.endpoint + ")"
	}
	fmt.Fprintf(b, "\n  Device: %s\n", device)
	if a.attributes != nil { // the present ones may be those of another customer
		ofDevice = *a.attributes
	}
	for name, value := range ofDevice.All() {
		fmt.Fprintf(b, "          - %s: %s\n", name, oneLine(value, attributes.MaxValue))
	}
	fmt.Fprintf(b, "  Type:   %s\n  Text:   %s\n", a.Type, a.Text)
	if a.isDeleted {
		b.WriteString("  Note:   The alarm was deleted, or its device was removed or moved. Its cause may still exist.\n")
	} else if s.BaseURL != "" {
		fmt.Fprintf(b, "  Page:   %s\n", s.link("devices/"+a.device.String()+"/alarms"))
	}
	b.WriteString("\n")
}

// link returns the absolute URL of a page of the web interface.
func (s *Server) link(page string) string { return strings.TrimSuffix(s.BaseURL, "/") + "/ui/" + page }

func showTime(t time.Time) string { return t.UTC().Format(timeLayout) }
