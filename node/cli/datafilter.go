package cli

import (
	"errors"
	"fmt"
	"iter"
	"net/url"
	"slices"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/api"
)

// dataFilter holds the flags that the commands alarms, events and measurements share.
type dataFilter struct {
	*invocation
	selected                         selection
	dataType, since, until, zoneName string
	last                             int
	json                             bool

	zone *time.Location // set by query
}

const (
	// dataFilterOnce lists the flags of the alarms, events and measurements commands that may be given
	// only once.
	dataFilterOnce = "type severity series since until zone"
	// dataFilterHelp is the help text that explains the DEVICE and TIME arguments of the alarms, events
	// and measurements commands.
	dataFilterHelp = `DEVICE is the endpoint name or the ID of a device. TIME can be relative, such as 2h (two hours ago) or 7d (seven days ago),
a date such as 2026-01-31, which means the start of that day, or a timestamp such as 2026-01-31T12:00 or 2026-01-31T12:00:00+01:00.
Times are interpreted and printed in UTC, unless you specify another time zone with --zone.`
)

// filterFlags declares the flags that select data by device, type and time. The parameter typeHelp is
// the help text of --type.
func (d *dataFilter) filterFlags(f *flagSet, typeHelp string) {
	d.selected.flags(f)
	f.StringVar(&d.dataType, "type", "", typeHelp)
	f.StringVar(&d.since, "since", "", "select only entries at or after this `TIME`")
	f.StringVar(&d.until, "until", "", "select only entries before this `TIME`")
	f.StringVar(&d.zoneName, "zone", "UTC", "interpret and print times in this time `ZONE`, such as Europe/Berlin or +05:45")
}

// listFlags declares the flags --last and --json of the list subcommand.
func (d *dataFilter) listFlags(f *flagSet) {
	f.IntVar(&d.last, "last", 50, "list only the newest `N` entries; 0 lists all entries")
	f.BoolVar(&d.json, "json", false, "print each entry as a line of JSON")
}

// deviceFromArgument uses the optional DEVICE argument as the value of --device. It returns a usage
// error if the two name different devices.
func (d *dataFilter) deviceFromArgument() error {
	if len(d.arguments) == 0 {
		return nil
	}
	if slices.ContainsFunc(d.selected.devices, func(name string) bool { return name != d.arguments[0] }) {
		return wrong("the DEVICE argument and --device name different devices: specify only one device")
	}
	d.selected.devices = d.arguments[:1]
	return nil
}

// query converts the filter flags into the query parameters of an API list. It resolves the names of devices and groups
// through the node.
func (d *dataFilter) query() (url.Values, error) {
	q, err := d.entryQuery()
	if err != nil {
		return nil, err
	}
	found, err := d.selected.lookUp(d.invocation)
	found.addTo(q, "source")
	return q, err
}

// entryQuery is query without the selection of devices.
func (d *dataFilter) entryQuery() (q url.Values, err error) {
	if d.last < 0 {
		return nil, wrong("--last must be 0 or more")
	}
	if q, err = d.timeRange(time.Now()); err != nil {
		return nil, err
	}
	if d.dataType != "" {
		// The API ignores a blank type, and would then select all types.
		if slices.ContainsFunc(strings.Split(d.dataType, ","), func(one string) bool { return strings.TrimSpace(one) == "" }) {
			return nil, wrong("--type must not be empty or contain an empty item")
		}
		q.Set("type", d.dataType)
	}
	return q, nil
}

// timeRange returns the query parameters dateFrom and dateTo for the flags --since and --until. It also
// sets d.zone from --zone.
func (d *dataFilter) timeRange(now time.Time) (q url.Values, err error) {
	if d.zone, err = api.LoadZone(d.zoneName); err != nil {
		return nil, wrong("--zone %q is not a valid time zone: specify a zone such as Europe/Berlin, UTC or +05:45", d.zoneName)
	}
	q = url.Values{}
	var previous time.Time
	for _, end := range []struct{ parameter, text string }{{"dateFrom", d.since}, {"dateTo", d.until}} {
		if end.text == "" {
			continue
		}
		t, err := parseTimeOrAge(end.text, now, d.zone)
		switch {
		case err != nil:
			return nil, err
		case t.Year() < 1970: // the API treats the zero time as no limit
			return nil, wrong("the time %q is not valid: it must not be before 1970", end.text)
		case !previous.Before(t):
			return nil, wrong("--since must be earlier than --until. A date means the start of that day, so to include a day, give the next day as --until")
		}
		previous = t
		q.Set(end.parameter, string(platform.AppendTime(nil, t)))
	}
	return q, nil
}

// formatTime formats t as RFC 3339 in the time zone selected by --zone.
func (d *dataFilter) formatTime(t time.Time) string { return t.In(d.zone).Format(time.RFC3339) }

// dataList describes an API list of items of type T, and how to print the list as a table.
type dataList[T any] struct {
	path, member string
	header       []string
	rows         func(item *T) [][]string
	empty        string // the message to print if the list is empty
	// prepare fetches what rows needs for the next items, of which there are at most pageSize. It may be nil.
	prepare func(items []withJSON[T])
}

// print prints the newest items of the list as a table or as lines of JSON. If --last has cut the list
// short, it prints a note about that.
func (l dataList[T]) print(d *dataFilter, query url.Values) (err error) {
	out := columns{out: d.Out}
	printed := 0
	if !d.json {
		err = out.row(l.header...)
	}
	items, wasCut := newest[withJSON[T]](d.api, l.path, query, l.member, d.last)
	if l.prepare != nil {
		items = readAhead(items, pageSize, l.prepare)
	}
	for item, listErr := range items {
		if err = errors.Join(err, listErr); err != nil {
			break
		}
		printed++
		if d.json {
			_, err = fmt.Fprintf(d.Out, "%s\n", item.raw)
			continue
		}
		for _, row := range l.rows(&item.value) {
			err = errors.Join(err, out.row(row...))
		}
	}
	if err == nil && printed == 0 {
		return d.say("%s", l.empty)
	}
	err = out.end(err)
	if err == nil && wasCut() {
		return d.say("The list of %s shows only the newest %d. To list all of them, use --last 0.", l.member, d.last)
	}
	return err
}

// readAhead returns the same items, but passes them to prepare first, up to count items at a time.
func readAhead[T any](items iter.Seq2[T, error], count int, prepare func([]T)) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		var held []T
		release := func() bool {
			ready := held
			held = nil
			prepare(ready)
			for _, item := range ready {
				if !yield(item, nil) {
					return false
				}
			}
			return true
		}
		for item, err := range items {
			if err != nil {
				if release() {
					yield(item, err)
				}
				return
			}
			held = append(held, item)
			if len(held) == count && !release() {
				return
			}
		}
		release()
	}
}

// newest returns an iterator over the first limit items of an API list, or over all items if limit is
// 0. After the iteration, wasCut reports whether the list had more items.
func newest[T any](a *nodeAPI, path string, query url.Values, member string, limit int) (items iter.Seq2[T, error], wasCut func() bool) {
	if limit == 0 || limit > all {
		limit = all
	}
	seen := 0
	return func(yield func(T, error) bool) {
		for item, err := range listed[T](a, path, query, member, limit+1) {
			if err == nil {
				seen++
			}
			if seen > limit || !yield(item, err) {
				return
			}
		}
	}, func() bool { return seen > limit }
}
