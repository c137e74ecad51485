package app

import (
	"context"
	"errors"
	"io"

	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/node/admin"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
	"dormouse/node/service/consumption"
	"dormouse/node/service/dataout/mail"
	"dormouse/node/view"
)

// newReports creates the service that sends reports by email, and returns it with its entry in the list of services.
// The service's records are definitions in the system group, which are deleted together with their tenant.
func (a *App) newReports() serviceEntry {
	message, _ := a.mailServer() // openSubscriptions has checked the server's files
	s := mail.NewReports(mail.ReportOptions{
		Group: a.access.System(), Mail: message, BaseURL: a.config.PublicURL,
		Tenants: a.allTenants, Suspended: a.tenants.Suspended, Selections: a.selections,
		Exporters: map[string]mail.ReportExporter{
			mail.TypeConsumption: mail.ConsumptionExporter{
				Path:       consumption.ExportPath,
				CheckQuery: consumption.CheckReportQuery,
				CheckDevice: func(ctx context.Context, tenant string, id ids.Object) error {
					_, err := a.fleet.In(access.Stored(tenant)).Object(ctx, id)
					return err
				},
				CheckGroup: func(ctx context.Context, tenant string, id ids.Object) error {
					_, err := a.fleet.In(access.Stored(tenant)).GroupWithSubgroups(ctx, id)
					return err
				},
				WriteFile: func(ctx context.Context, w io.Writer, e mail.ReportExport) (string, error) {
					summary, err := a.consumption(e.Tenant).WriteReport(ctx, w, e.Query, e.Devices, e.From, e.To, e.Zone, e.Format, e.MayWait)
					if errors.Is(err, consumption.ErrAwaited) {
						err = mail.ErrAwaited
					}
					return summary, err
				},
			},
			mail.TypeAlarms: mail.AlarmExporter{
				Source:      func(tenant string) mail.AlarmSource { return a.reported(tenant) },
				Devices:     func(tenant string) api.DeviceSelector { return a.fleet.In(access.Stored(tenant)) },
				FormatLevel: func() format.Level { return a.env.FormatLevel() },
				WithSubgroups: func(ctx context.Context, tenant string, group ids.Object) ([]ids.Object, error) {
					return a.fleet.In(access.Stored(tenant)).GroupWithSubgroups(ctx, group)
				},
				WriteTable: func(ctx context.Context, w io.Writer, s mail.AlarmSource, f api.AlarmFilter, e mail.ReportExport) error {
					return a.door.Pacer.Run(ctx, owner.ExportWork, func(ctx context.Context) error {
						return view.WriteAlarmReport(ctx, w, s, f, e)
					})
				},
			},
		},
	})
	return serviceEntry{Name: "reports by email", Methods: s, Run: s.Run, Routes: admin.ScheduledReportRoutes(s)}
}
