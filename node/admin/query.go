package admin

import (
	"cmp"
	"math"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/internal/domain/filter"
	"dormouse/internal/util/msgcode"
	"dormouse/node/api"
)

// maxQuery bounds the parameters of one request.
const maxQuery = 64

// maxPage bounds currentPage, so that no offset overflows.
const maxPage = 1 << 31

// parameters takes typed values out of a query and keeps the first fault.
type parameters struct {
	values url.Values
	err    error
	local  *time.Location // of times without a zone, once zone was called; nil is UTC
}

func parseQuery(raw string) *parameters {
	values, err := url.ParseQuery(raw)
	p := &parameters{values: values}
	if err != nil {
		p.fault("the query string is malformed: %v", err)
	}
	if len(values) > maxQuery {
		p.fault("the query string must not have more than %d parameters", maxQuery)
	}
	return p
}

func (p *parameters) fault(format string, args ...any) {
	if p.err == nil {
		p.err = api.Refuse(api.ErrBadRequest, format, args...)
	}
}

// reject is like fault for an invalid value of the named parameter.
func (p *parameters) reject(name, format string, args ...any) {
	p.fault("%v", msgcode.RejectField(name, platform.Messagef(format, args...)))
}

// heard is told which parameters are asked for; the test of the OpenAPI document sets it.
var heard = func(name string) {}

func (p *parameters) text(name string) string {
	heard(name)
	s, err := filter.One(p.values, name)
	if p.err == nil {
		p.err = err
	}
	return s
}

// list are the values of a parameter that takes several.
func (p *parameters) list(name string) []string {
	heard(name)
	return filter.List(p.values, name)
}

// repeated returns the values of a parameter that is repeated instead of being split at commas. It is nil if all are blank.
func (p *parameters) repeated(name string) []string {
	heard(name)
	if allBlank(p.values[name]) {
		return nil
	}
	return p.values[name]
}

func (p *parameters) bool(name string) bool {
	switch s := p.text(name); strings.ToLower(s) {
	case "", "false":
	case "true":
		return true
	default:
		p.fault("%s=%s is not valid: it must be true or false", name, s)
	}
	return false
}

// integer is the value between low and high, or absent.
func (p *parameters) integer(name string, absent, low, high int64) int64 {
	s := p.text(name)
	if s == "" {
		return absent
	}
	n, err := strconv.ParseInt(s, 10, 64)
	if err != nil || n < low || n > high {
		p.fault("%s=%s is not valid: it must be an integer from %d to %d", name, s, low, high)
		return absent
	}
	return n
}

func (p *parameters) time(name string) time.Time {
	s := p.text(name)
	if s == "" {
		return time.Time{}
	}
	t, err := platform.ParseTimeIn(s, cmp.Or(p.local, time.UTC))
	if err != nil {
		p.reject(name, "%v", err)
	}
	if t.IsZero() && strings.HasSuffix(name, "To") { // the zero time would mean that there is no end
		return t.Add(time.Nanosecond)
	}
	return t
}

// zone is the one that timeZone names, nil for none. Times that are read afterwards are of this
// zone unless they name their own.
func (p *parameters) zone() *time.Location {
	name := p.text("timeZone")
	if name == "" {
		return nil
	}
	var err error
	if p.local, err = api.LoadZone(name); p.err == nil {
		p.err = err
	}
	return p.local
}

// span is the time between two parameters, the second excluded, as far as others leave it:
// the later beginning and the earlier end count.
func (p *parameters) span(from, to *time.Time, name string) {
	if t := p.time(name + "From"); t.After(*from) {
		*from = t
	}
	if t := p.time(name + "To"); !t.IsZero() && (to.IsZero() || t.Before(*to)) {
		*to = t
	}
}

// refuse faults parameters that would narrow a list and are not known here:
// passed over, they would answer with too much.
func (p *parameters) refuse(names ...string) {
	for _, name := range names {
		if len(filter.List(p.values, name)) > 0 {
			p.fault("the query parameter %s is not supported", name)
		}
	}
}

// only faults every parameter but the named ones.
func (p *parameters) only(names ...string) {
	for name := range p.values {
		if !slices.Contains(names, name) {
			p.fault("unknown query parameter %s: the request was rejected because ignoring the parameter could affect more data than intended", name)
		}
	}
}

// paging is what a request says of the page that it wants.
type paging struct {
	number                  int64
	cursor                  string
	size                    int64
	withPages, withElements bool
}

func (p *parameters) paging(size int64) paging {
	g := paging{
		number:       p.integer("currentPage", 1, 1, maxPage),
		size:         min(p.integer("pageSize", size, 1, math.MaxInt64), platform.MaxPageSize), // as the platform cuts it
		cursor:       p.text("cursor"),
		withPages:    p.bool("withTotalPages"),
		withElements: p.bool("withTotalElements"),
	}
	if len(g.cursor) > filter.MaxCursor {
		p.fault("the query parameter \"cursor\" is not a valid paging cursor for this list: omit it to start at the first page")
	}
	return g
}

func (g paging) page() api.Page {
	p := api.Page{Size: int(g.size), Cursor: g.cursor, Total: g.withPages || g.withElements, MaxBytes: maxPageBytes}
	if p.Cursor == "" {
		p.Skip = (g.number - 1) * g.size
	}
	return p
}

// ignoresCase reports whether the wildcards in a request's query match letters of any case. Below format level 9, other
// nodes would evaluate their part of the query case-sensitively.
func (s *site) ignoresCase(q *parameters) bool {
	return !q.bool("caseSensitive") && s.FormatLevel() >= format.Ninth
}

// selection is which managed objects a list is to show.
func (p *parameters) selection(anyCase bool) filter.Selection {
	s, err := filter.Language{Groups: true, AnyCase: anyCase}.Selection(p.values)
	if p.err == nil {
		p.err = err
	}
	return s
}

func (p *parameters) operationFilter() api.OperationFilter {
	f := api.OperationFilter{FragmentType: p.text("fragmentType"), From: p.time("dateFrom"), To: p.time("dateTo"), Revert: p.bool("revert")}
	for _, s := range p.list("status") {
		status, err := platform.ParseStatus(strings.ToUpper(s))
		if err != nil {
			p.fault("status=%s is not valid: it must be one of PENDING, EXECUTING, SUCCESSFUL, FAILED", s)
			break
		}
		f = f.With(status)
	}
	readID := func(name string) (id ids.Object, given bool) {
		s := p.text(name)
		id, err := ids.ParseObject(s)
		if s != "" && err != nil {
			p.fault("%s=%s is not a valid device ID", name, s)
		}
		return id, s != ""
	}
	f.Device, f.HasDevice = readID("deviceId")
	f.Agent, f.HasAgent = readID("agentId")
	switch {
	case f.HasAgent && !f.HasDevice:
		f.Device, f.HasDevice = f.Agent, true
	case f.HasAgent && f.Device == f.Agent: // deviceId excludes the child devices
		f.Agent, f.HasAgent = 0, false
	}
	return f
}

// below is the path that values are asked for, the root for all.
func (p *parameters) below() lwm2m.Path {
	s := p.text("path")
	if s == "" {
		return lwm2m.Path{}
	}
	path, err := lwm2m.ParsePath(s)
	if err != nil {
		p.fault("path=%s is not a valid LwM2M path; use a path such as /3/0", s)
	}
	return path
}
