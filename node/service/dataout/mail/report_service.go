package mail

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"

	"dormouse/node/core/owner"
	"dormouse/node/core/system"
	"dormouse/node/service/definitions"
	"dormouse/node/service/selections"
)

// ReportMailer submits emails. It is implemented by *Server, which may be nil.
type ReportMailer interface {
	CheckRecipients(to []string) error
	Send(ctx context.Context, to []string, m *Message) (Receipt, error)
}

// ReportOptions configure a Reports service. All fields except BaseURL are required. The functions name tenants in
// their stored form (see access.Stored).
type ReportOptions struct {
	Group     *system.Group
	Mail      ReportMailer
	BaseURL   string                    // of the web interface, for links
	Exporters map[string]ReportExporter // by the type of report

	Tenants    func() ([]string, error)
	Suspended  func() map[string]bool
	Selections *selections.Registry
}

// Reports manages and sends the reports of all tenants. Its methods are safe for concurrent use.
type Reports struct {
	*definitions.Collection[record, ReportChange, Report]
	o      ReportOptions
	door   *owner.Door
	logger *slog.Logger
	runner *owner.Runner

	running   context.Context              // ends when the node stops; set by Run
	defined   atomic.Pointer[[]definition] // the reports of all tenants, at most watchEvery old
	requested sync.Map                     // has a key for each tenant for which SendNow is running
}

// NewReports returns a Reports service. It sends nothing on schedule until Run is called.
func NewReports(o ReportOptions) *Reports {
	s := &Reports{o: o}
	s.door, _ = o.Group.Door()
	s.Collection = ReportKind.Open(o.Group, o.Selections, definitions.Rules[record, ReportChange, Report]{Edit: s.edit, Check: s.checkFile, Show: s.show})
	s.logger = s.door.Logger
	if s.logger == nil {
		s.logger = slog.New(slog.DiscardHandler)
	}
	s.defined.Store(new([]definition))
	s.runner = s.door.NewRunner("cannot yet send the reports that are due", s.sendDue)
	return s
}

// Door implements owner.Service.
func (s *Reports) Door() (*owner.Door, string) { return s.door, "" }

// In implements owner.Service. It returns s itself, because one instance serves all tenants.
func (s *Reports) In(string) *Reports { return s }

// System implements system.Service.
func (s *Reports) System() *system.Group { return s.o.Group }
