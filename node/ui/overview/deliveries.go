package overview

import (
	"cmp"
	"net/url"

	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/client"
	"dormouse/node/service/dataout/mail"
	"dormouse/node/service/dataout/subscriptions"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

func (p *overviewPage) readSubscriptions(v *web.Visit) error {
	list, err := web.GetShortList[client.Subscription](v, subscriptions.Path)
	var failing []string
	for _, s := range list {
		if s.Status != nil && s.Status.State == "failing" {
			failing = append(failing, s.Name)
		}
	}
	p.addFailing("subscription", "out", failing)
	return err
}

func (p *overviewPage) readReports(v *web.Visit) error {
	list, err := web.GetShortList[mail.Report](v, mail.ReportsPath)
	var failing []string
	for _, r := range list {
		if r.State == mail.ReportFailing {
			failing = append(failing, r.Name)
		}
	}
	p.addFailing("report", "reports", failing)
	return err
}

// addBlockedSchedules adds a problem for each schedule that does not do its work, and provides a headline.
func (p *overviewPage) addBlockedSchedules(blocked []api.BlockedSchedule) {
	for _, s := range blocked {
		p.failingDeliveries = words.Count(int64(len(blocked)), "schedule") + human.OneOrMany(int64(len(blocked)), " needs", " need") + " attention"
		p.Problems = append(p.Problems, fleetview.ProblemRow{
			State: web.Look{Icon: "s-failed", Kind: "bad"}, Count: "1", Title: "The schedule " + s.Name + " " + s.Effect(), Text: s.Reason,
			Button: "Show", Address: web.Root + "schedules/" + url.PathEscape(s.Name),
		})
	}
}

// addFailing adds a problem that names the subscriptions or reports that cannot deliver, and links to their page. The
// first such problem also provides a headline.
func (p *overviewPage) addFailing(noun, page string, names []string) {
	n := int64(len(names))
	if n == 0 {
		return
	}
	p.failingDeliveries = cmp.Or(p.failingDeliveries, words.Count(n, noun)+human.OneOrMany(n, " is", " are")+" failing")
	p.Problems = append(p.Problems, fleetview.ProblemRow{
		State: web.Look{Icon: "s-failed", Kind: "bad"}, Count: words.Number(n),
		Title: "Failing " + human.OneOrMany(n, noun, noun+"s"), Text: "Delivery fails for " + human.Clip(human.And(names), 200) + ".",
		Button: "Show", Address: web.Root + page,
	})
}
