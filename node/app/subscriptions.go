package app

import (
	"context"
	"fmt"

	"dormouse/codec/platform"
	"dormouse/node/admin"
	"dormouse/node/core/outbound"
	"dormouse/node/ops/metrics"
	"dormouse/node/service/dataout/subscriptions"
)

// openSubscriptions creates the subscription service, which forwards entries of the change log to
// external systems.
func (a *App) openSubscriptions() error {
	targets, err := a.allowedTargets("")
	if err != nil {
		return fmt.Errorf("the setting \"outbound-targets\" is not valid: %w", err)
	}
	mail, err := a.mailServer()
	if err != nil {
		return err
	}
	a.subscriptions = subscriptions.New(subscriptions.Options{
		Mail: mail, Attributes: a.fleet.AttributesOf, API: a.commandsAPI(),
		Door: a.door, Group: a.access.System(), Log: a.changes, State: a.allShards(),
		Guard: &outbound.Guard{Targets: targets}, Node: a.self.ID.String(),
		Tenants: a.allTenants, Suspended: a.tenants.Suspended, Alarms: connectorAlarms{a}, Selections: a.selections,
	})
	return nil
}

// subscriptionsEntry returns the entry for data forwarding subscriptions in the node's list of services. It
// must come before the entry of the change log, because a removed tenant's records are deleted in list order,
// and subscriptions must go before their read positions in that log.
func (a *App) subscriptionsEntry() serviceEntry {
	s := a.subscriptions
	return serviceEntry{Name: "subscriptions", Methods: s, Run: s.Run, Routes: admin.SubscriptionRoutes(s), ForgetTenant: s.ForgetTenant}
}

// connectorAlarms raises and updates alarms that concern a whole tenant rather than one device. Their
// source is the tenant's connector device, the inventory entry that represents the server.
type connectorAlarms struct{ app *App }

func (c connectorAlarms) Raise(ctx context.Context, tenant string, alarm platform.Alarm) (platform.Alarm, error) {
	alarm.Source = c.app.env.Key.Connector(tenant)
	return c.app.telemetry.In(tenant).CreateAlarm(ctx, alarm)
}

func (c connectorAlarms) Update(ctx context.Context, tenant, id string, change platform.AlarmChange) error {
	_, err := c.app.telemetry.In(tenant).UpdateAlarm(ctx, id, change)
	return err
}

func (a *App) measureSubscriptions() {
	type figures = subscriptions.Figures
	add := func(as func(string, string, []string, func() []metrics.Series), name, help string, read func(figures) float64) {
		as(name, help, []string{"tenant", "subscription"}, func() (all []metrics.Series) {
			for _, f := range a.subscriptions.Figures() {
				all = append(all, metrics.Series{Labels: []string{f.Tenant, f.Name}, Value: read(f)})
			}
			return all
		})
	}
	gauge := a.metrics.GaugeSeries
	counter := a.metrics.CounterSeries
	add(gauge, "subscription_lag_seconds", "Age of the oldest undelivered change in the shards that this node leads.", func(f figures) float64 { return f.Lag })
	add(gauge, "subscription_paused", "1 while the subscription is paused or its tenant is suspended.", func(f figures) float64 { return float64(bit(f.Paused)) })
	add(counter, "subscription_delivered_total", "Messages that the target has acknowledged.", func(f figures) float64 { return float64(f.Delivered) })
	add(counter, "subscription_failures_total", "Batches whose delivery failed and is retried.", func(f figures) float64 { return float64(f.Failures) })
	add(counter, "subscription_dead_letters_total", "Messages that were stored as dead letters.", func(f figures) float64 { return float64(f.DeadLetters) })
	add(counter, "subscription_gaps_total", "Gaps that the subscription has encountered in the change log.", func(f figures) float64 { return float64(f.Gaps) })
	a.metrics.Gauge("change_log_bytes", "Size of the change logs in the shards that this node leads.", func() float64 { return float64(a.changes.LedBytes()) })
}
