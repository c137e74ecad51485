package bulkops

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"dormouse/actors/command"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/node/backend"
	"dormouse/node/internal/campaigns/campaign"
)

// followPause raises one alarm for each pause, and clears it when the pause is over. A person who
// clears it earlier does not get it again.
func (w *judge) followPause(ctx context.Context, j *job) error {
	var paused time.Time
	if p := j.Campaign.Pause; p != nil {
		paused = p.Time
	}
	if paused.Equal(j.Alarmed) {
		return nil
	}
	alarms, source, kind := w.o.Campaigns.Alarms(w.tenant), w.env.Key.Connector(w.tenant), campaign.AlarmType+strconv.FormatInt(j.ID, 10)
	open := backend.AlarmFilter{
		ReportFilter: backend.ReportFilter{Sources: []ids.Object{source}, Types: []string{kind}},
		Statuses:     []series.Status{series.Active, series.Acknowledged},
	}
	list, err := alarms.Alarms(ctx, open, backend.Page{Size: 1})
	raised := len(list.Items) > 0 && list.Items[0].Time.Equal(paused) // by a leader that could not note it
	if err == nil && len(list.Items) > 0 && !raised {
		err = alarms.UpdateAlarms(ctx, open, series.Cleared)
	}
	if err == nil && !paused.IsZero() && !raised {
		a := platform.Alarm{Source: source, Type: kind, Severity: series.Major, Status: series.Active, Time: paused}
		name := command.BlankNote(j.Campaign.Plan.Name, j.commandText(), w.modelOf(j))
		if a.Text = fmt.Sprintf("Campaign %d, %s: %s", j.ID, name, j.Campaign.Pause.Sentence()); j.Campaign.Pause.Kind == campaign.ByPerson {
			a.Severity = series.Warning
		}
		_, err = alarms.CreateAlarm(ctx, a)
	}
	if err == nil {
		_, err = w.changeJob(ctx, w.at, w.id, func(_ time.Time, j *job) { j.Alarmed = paused })
	}
	return err
}
