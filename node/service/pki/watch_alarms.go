package pki

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

const (
	// watchEvery is the pause between two checks of all tenants' certificates.
	watchEvery = 15 * time.Second
	// recheckQuiet is how often the open alarms are re-read for a tenant that has no expiring
	// certificates.
	recheckQuiet = 10 * time.Minute
	// maxNamed is the maximum number of certificates that the text of one alarm lists.
	maxNamed = 3

	majorWithin    = 30 * day
	criticalWithin = 7 * day
)

var alarmTypes = []string{TrustedCAAlarm, OwnCAAlarm, ServerAlarm, DevicesAlarm}

// WatchAlarms is the subset of api.Telemetry that the service uses to raise and update a tenant's expiry
// alarms.
type WatchAlarms interface {
	Alarms(ctx context.Context, f api.AlarmFilter, p api.Page) (api.List[platform.Alarm], error)
	CreateAlarm(ctx context.Context, a platform.Alarm) (platform.Alarm, error)
	UpdateAlarm(ctx context.Context, id string, c platform.AlarmChange) (platform.Alarm, error)
}

// Run periodically updates each tenant's certificate expiry alarms, until ctx is cancelled. The alarms are on
// the tenant's connector device, the inventory entry that represents the server. Only the node that leads
// that device's shard updates them.
func (s *Watch) Run(ctx context.Context) {
	var quiet map[string]time.Time
	for timing.Sleep(ctx, watchEvery) {
		quiet = s.watchTenants(ctx, quiet)
	}
}

// watchTenants updates the certificate expiry alarms of each tenant that this node is responsible for. The
// map quiet records when each tenant was last found to have neither expiring certificates nor open alarms, so
// that its alarms need not be read every time. The result is the map to pass to the next call.
func (s *Watch) watchTenants(ctx context.Context, quiet map[string]time.Time) (stillQuiet map[string]time.Time) {
	env := s.o.Door.Env
	tenants, err := s.o.Tenants()
	if err != nil {
		s.o.Logger.Warn("cannot list the tenants to check for expiring certificates", "error", err)
	}
	stillQuiet = map[string]time.Time{}
	for _, tenant := range tenants {
		device := env.Key.Connector(tenant)
		if _, led := s.o.Door.Led(env.Shards.OfObject(device)); !led || ctx.Err() != nil {
			continue
		}
		list, complete, err := s.Findings(ctx, access.Named(tenant))
		if err == nil && len(list) == 0 && time.Since(quiet[tenant]) < recheckQuiet {
			stillQuiet[tenant] = quiet[tenant]
			continue
		}
		if err == nil {
			err = setAlarms(ctx, s.o.Alarms(tenant), device, list, complete)
		}
		if err == nil && len(list) == 0 && complete {
			stillQuiet[tenant] = time.Now()
		} else if err != nil && !errors.Is(err, api.ErrNotFound) && ctx.Err() == nil { // a new tenant has no connector device yet
			s.o.Logger.Warn("cannot update a tenant's alarms about expiring certificates", "tenant", access.Named(tenant), "error", err)
		}
	}
	return stillQuiet
}

// setAlarms raises, updates and clears the certificate expiry alarms on a device so that they match the
// expiring certificates in list. If the argument complete is false, some shards did not report their devices,
// so an existing alarm about device certificates is left unchanged.
func setAlarms(ctx context.Context, alarms WatchAlarms, device ids.Object, list []Finding, complete bool) error {
	open, err := alarms.Alarms(ctx, api.AlarmFilter{
		ReportFilter: api.ReportFilter{Sources: []ids.Object{device}, Types: alarmTypes},
		Statuses:     []series.Status{series.Active, series.Acknowledged},
	}, api.Page{Size: 2 * len(alarmTypes)})
	if err != nil {
		return err
	}
	for _, kind := range alarmTypes {
		text, severity := describeAlarm(kind, list)
		var failed error
		switch i := slices.IndexFunc(open.Items, func(a platform.Alarm) bool { return a.Type == kind }); {
		case i < 0 && text != "":
			_, failed = alarms.CreateAlarm(ctx, platform.Alarm{Source: device, Type: kind, Severity: severity, Status: series.Active, Time: time.Now(), Text: text})
		case i < 0 || kind == DevicesAlarm && !complete:
		case text == "":
			_, failed = alarms.UpdateAlarm(ctx, open.Items[i].ID, platform.AlarmChange{Status: series.Cleared})
		case open.Items[i].Text != text || open.Items[i].Severity != severity:
			change := platform.AlarmChange{Text: &text, Severity: severity}
			if kind != DevicesAlarm || open.Items[i].Severity != severity { // the device count changes too often to justify reactivating the alarm
				change.Status = series.Active
			}
			_, failed = alarms.UpdateAlarm(ctx, open.Items[i].ID, change)
		}
		err = errors.Join(err, failed)
	}
	return err
}

// describeAlarm returns the text and severity of the certificate expiry alarm of the given type (kind), based
// on the findings of that type. The text is empty if there are no such findings.
func describeAlarm(kind string, all []Finding) (text string, severity series.Severity) {
	list := slices.DeleteFunc(slices.Clone(all), func(f Finding) bool { return f.Type != kind })
	if len(list) == 0 {
		return "", severity
	}
	var sentences []string
	for _, f := range list[:min(len(list), maxNamed)] {
		sentences = append(sentences, f.Sentence)
	}
	if len(list) > maxNamed {
		sentences = append(sentences, fmt.Sprintf("The Certificates page lists %d more.", len(list)-maxNamed))
	}
	switch left := time.Until(list[0].End); {
	case left < criticalWithin:
		severity = series.Critical
	case left < majorWithin:
		severity = series.Major
	default:
		severity = series.Warning
	}
	return strings.Join(append(sentences, list[0].Cure), " "), severity
}
