package mail

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
)

// maxAttachment is the size, in bytes, above which an email has a link instead of the file.
const maxAttachment = 10 << 20

var mediaTypes = map[string]string{
	CSV:   "text/csv; charset=utf-8",
	Excel: "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet",
}

// email holds all that is needed to write the email for one period of a report.
type email struct {
	report *definition
	period period
	query  string // the report's query with the current names of its groups
	id     string // see Message.ID
	link   string // from which the file can be downloaded; only a path if the node has no public URL
	// file is nil if the email has only the link, and whyNoFile then completes "is not attached, because".
	file      *Attachment
	whyNoFile string
	summary   string // see ReportExporter.Write
	skipped   string // the earlier periods for which no scheduled email was sent, or ""
}

// scheduledID returns the part before the "@" of the Message-ID of a scheduled email. It is the same in every attempt
// and on every node, so that mail programs can recognize a repetition.
func scheduledID(d *definition, p period) string {
	return "report." + strconv.FormatUint(d.Record.ID, 36) + "." + p.label
}

// skippedPeriods names the periods between the last one that was sent and p. It returns "" if there are none.
func skippedPeriods(when schedule, lastSent string, p period) string {
	first, ok := when.parse(lastSent, 1)
	if !ok || !first.from.Before(p.from) {
		return ""
	}
	if last, _ := when.parse(p.label, -1); last.label != first.label {
		return first.label + " to " + last.label
	}
	return first.label
}

// limitedBuffer collects a file of up to maxAttachment bytes.
type limitedBuffer struct {
	content  []byte
	exceeded bool
	discards bool // further bytes are dropped instead of rejected
}

func (b *limitedBuffer) Write(data []byte) (int, error) {
	b.exceeded = b.exceeded || len(b.content)+len(data) > maxAttachment
	if b.exceeded {
		if b.discards {
			return len(data), nil
		}
		return 0, errors.New("the file is too large for an attachment")
	}
	b.content = append(b.content, data...)
	return len(data), nil
}

// prepare exports one period of a report. It stops exporting as soon as the file is too large to be attached, except
// for consumption, whose summary needs all devices. If that export fails later, the email has only the link.
func (s *Reports) prepare(ctx context.Context, d *definition, when schedule, p period, mayWait bool) (*email, error) {
	names := s.Binder(ctx, d.Tenant)
	if err := checkGroups(names, &d.Record); err != nil {
		return nil, err
	}
	r := &d.Record
	exporter := s.o.Exporters[d.Record.Type]
	export := ReportExport{Tenant: d.Tenant, Query: r.Query, Every: r.Every, From: p.from, To: p.to, Zone: when.zone, Format: r.Format}
	export.MayWait = mayWait
	export.Devices = r.selection().Search().ForAction(r.IncludeUnknown)
	linked := export
	linked.Query = r.linkedQuery(names)
	if !s.o.Selections.StoresBindings() { // no device has a line, and other nodes may not know that key
		export.Devices = r.selection().WithText(FilterOf(r.Query)).Search()
	}
	e := &email{report: d, period: p, query: r.shownQuery(names.Show), link: strings.TrimSuffix(s.o.BaseURL, "/") + exporter.Link(linked)}
	file := limitedBuffer{discards: r.Type == TypeConsumption}
	var err error
	e.summary, err = exporter.Write(ctx, &file, export)
	switch {
	case errors.Is(err, ErrAwaited):
		return nil, err
	case file.exceeded:
		e.whyNoFile = fmt.Sprintf("it is larger than %d MiB", maxAttachment>>20)
	case err != nil:
		return nil, err
	default:
		name := d.Name + "-" + p.label + "." + r.Format
		e.file = &Attachment{Name: name, MediaType: mediaTypes[r.Format], Content: file.content}
	}
	return e, nil
}

// deliver sends an email. If the SMTP server rejects the content, as servers with a lower size limit do, deliver
// removes the file from e and sends the link instead.
func (s *Reports) deliver(ctx context.Context, e *email, to []string) (Receipt, error) {
	receipt, err := s.o.Mail.Send(ctx, to, e.compose())
	if e.file == nil || !IsContentRejected(err) {
		return receipt, err
	}
	warning := err.Error() + ", so the email was sent with a link instead of the file"
	e.file = nil
	e.whyNoFile = "the mail server has rejected it"
	receipt, err = s.o.Mail.Send(ctx, to, e.compose())
	receipt.Problem = strings.TrimSuffix(warning+"; "+receipt.Problem, "; ")
	return receipt, err
}

// compose writes the email. Its headers contain only validated names and fixed words.
func (e *email) compose() *Message {
	d := e.report
	r := &e.report.Record
	title := "Consumption"
	if r.Type == TypeAlarms {
		title = "Alarms"
	}
	const timeLayout = "2006-01-02 15:04"
	var b strings.Builder
	fmt.Fprintf(&b, "%s in %s\n\n", title, e.period.label)
	fmt.Fprintf(&b, "From:      %s\nTo:        %s\nTime zone: %s\n",
		e.period.from.Format(timeLayout), e.period.to.Format(timeLayout), e.period.from.Location())
	if r.Query != "" {
		fmt.Fprintf(&b, "Selection: %s\n", OneLine(e.query, 500))
	}
	if e.summary != "" {
		b.WriteString("\n" + e.summary)
	}
	switch {
	case e.file != nil:
		fmt.Fprintf(&b, "\nThe report is attached as %s.\n", e.file.Name)
	case strings.HasPrefix(e.link, "/"):
		fmt.Fprintf(&b, "\nThe report is not attached, because %s.\n"+
			"To download it, sign in to dormouse and add this path to the server's address:\n%s\n", e.whyNoFile, e.link)
	default:
		fmt.Fprintf(&b, "\nThe report is not attached, because %s.\nSign in to dormouse to download it:\n%s\n", e.whyNoFile, e.link)
	}
	if e.skipped != "" {
		fmt.Fprintf(&b, "\nNo scheduled email was sent for %s. An administrator can send earlier periods on request.\n", e.skipped)
	}
	fmt.Fprintf(&b, "\nYou are receiving this email because of the report %s in the tenant %s, which is sent every %s.\n",
		d.Name, d.Tenant, r.Every)
	return &Message{
		ID: e.id, Subject: fmt.Sprintf("[dormouse %s] %s: %s in %s", d.Tenant, d.Name, title, e.period.label),
		Body: b.String(), Attachment: e.file,
	}
}
