package cli

import (
	"cmp"
	"context"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"dormouse/codec/platform"
	"dormouse/internal/domain/provision"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/view"
)

// exportSelection holds the flags that limit an export to some devices.
type exportSelection struct{ group, filter string }

func (s *exportSelection) flags(f *flagSet) {
	f.StringVar(&s.group, "group", "", "export only the devices of this `GROUP` and its subgroups")
	f.StringVar(&s.filter, "filter", "", "export only the devices that match this search `FILTER`, such as type:water")
}

func (s exportSelection) isSet() bool { return s != exportSelection{} }

// parse returns the filter that combines both flags.
func (s exportSelection) parse(inv *invocation) (parsed search.Search, err error) {
	if s.filter != "" {
		parsed, err = search.ParseStrict(s.filter)
		if err != nil {
			return parsed, wrong("--filter: %v", err)
		}
		if len(parsed.Words) == 0 {
			return parsed, wrong("--filter must contain a condition; '*' selects all devices")
		}
	}
	if s.group != "" {
		_, group, err := inv.loadGroup(s.group)
		if err != nil {
			return parsed, err
		}
		inGroup, _ := search.Parse("groupid:" + group.ID)
		parsed.Words = append(parsed.Words, inGroup.Words...)
	}
	return parsed, nil
}

// search is like parse, and also warns about doubtful terms.
func (s exportSelection) search(inv *invocation) (search.Search, error) {
	search, err := s.parse(inv)
	if err != nil || s.filter == "" {
		return search, err
	}
	var found api.Found
	query := url.Values{"q": {s.filter}, "pageSize": {"1"}, "strict": {"true"}}
	err = inv.fetch(platform.DevicesPath, query, &found)
	inv.printWarnings(found.Warnings)
	return search, err
}

// confirm lets the node reject a doubtful filter that the user has not confirmed.
func (s exportSelection) confirm(inv *invocation) error {
	if s.filter == "" {
		return nil
	}
	search, err := s.parse(inv)
	if err != nil {
		return err
	}
	query := url.Values{"q": {search.String()}, "pageSize": {"1"}, "forAction": {"true"}}
	return inv.fetch(platform.DevicesPath, query, nil)
}

// devices returns the IDs and the endpoint names of the selected devices. It fails if there are none.
func (s exportSelection) devices(inv *invocation) (ids, endpoints []string, err error) {
	parsed, err := s.search(inv)
	if err != nil {
		return nil, nil, err
	}
	parsed.Order = search.Name
	get := func(path string, query url.Values, result any) error {
		query.Set("strict", "true")
		return inv.fetch(path, query, result)
	}
	for d, err := range (view.Columns{}).All(context.Background(), get, parsed) {
		if err != nil {
			return nil, nil, err
		}
		ids = append(ids, d.ID)
		endpoints = append(endpoints, d.Endpoint)
	}
	if len(ids) == 0 {
		return nil, nil, errors.New("no device matches the selection, among those that you may see")
	}
	return ids, endpoints, nil
}

// A small group has fewer than this many members, and at most this many subgroups, at all levels together.
const smallGroupMembers, smallGroupSubgroups = 500, 20

// devicesOfSmallGroup returns the same devices as the method devices, but in no particular order. It reads only the
// group and its members, whereas a search loads all groups and tests all devices. It returns none if the selection is
// anything but a small group with an unambiguous path.
func (s exportSelection) devicesOfSmallGroup(inv *invocation) (ids, endpoints []string, err error) {
	mayBeID := strings.Trim(s.group, "0123456789 /") == ""
	if s.filter != "" || mayBeID {
		return nil, nil, nil
	}
	found, err := inv.groupsAtPath(provision.GroupNames(s.group))
	if err != nil || len(found) != 1 || found[0].Members[staticGroupFragment] == nil {
		return nil, nil, err
	}
	groups := []string{found[0].ID}
	seen := map[string]bool{}
	query := url.Values{"withParents": {"false"}, "withChildren": {"false"}}
	for i := 0; i < len(groups); i++ {
		path := platform.ObjectsPath + "/" + groups[i] + "/" + platform.ChildAssets.String()
		for reference, err := range listed[platform.ReferenceTo[listedObject]](inv.api, path, query, platform.ReferencesList, all) {
			member := &reference.Object
			switch {
			case err != nil:
				return nil, nil, err
			case seen[member.id]:
			case member.endpoint != "":
				ids = append(ids, member.id)
				endpoints = append(endpoints, member.endpoint)
			case member.isStaticGroup:
				groups = append(groups, member.id)
			}
			seen[member.id] = true
			if len(seen) >= smallGroupMembers || len(groups) > 1+smallGroupSubgroups {
				return nil, nil, nil
			}
		}
	}
	return ids, endpoints, nil
}

const (
	// idsPerRequest is the number of device IDs that an export puts into one URL.
	idsPerRequest = 300
	// maxExportedByID is the number of selected devices above which the export of all devices is filtered instead.
	maxExportedByID = 30_000
)

// exportDevices prints the selected rows of the export of all devices.
func (s exportSelection) exportDevices(inv *invocation, keys bool) error {
	if keys {
		err := s.confirm(inv)
		if err != nil {
			return err
		}
		s.warnOfMissingKeys(inv)
	}
	if !s.isSet() {
		return inv.export(keys)
	}
	selected, endpoints, err := s.devicesOfSmallGroup(inv)
	if err == nil && selected == nil {
		selected, endpoints, err = s.devices(inv)
	}
	if err != nil {
		return err
	}
	file := deviceFile{api: inv.api.withoutTimeout(), keys: keys, wanted: map[string]bool{}, out: csv.NewWriter(inv.tableOutput())}
	file.out.Comma = ';'
	for _, name := range endpoints {
		file.wanted[provision.Guard(name)] = true
	}
	err = file.copySelected(selected)
	if err != nil {
		return err
	}
	if len(file.wanted) > 0 {
		_ = inv.say("Selected devices without a configuration of their own, such as the end devices of gateways, are not in the file: %d.", len(file.wanted))
	}
	file.out.Flush()
	return file.out.Error()
}

// deviceFile joins the selected rows of one or more exports of devices.
type deviceFile struct {
	api    *nodeAPI
	keys   bool
	wanted map[string]bool // the first cells of the rows that have not been written yet
	header []string        // nil until it has been written
	out    *csv.Writer
}

// copySelected writes the rows of the devices with the given IDs, in the order of the export of all devices.
func (f *deviceFile) copySelected(selected []string) error {
	if len(selected) > maxExportedByID {
		return f.copyRows(nil)
	}
	slices.SortFunc(selected, func(a, b string) int { return cmp.Or(cmp.Compare(len(a), len(b)), strings.Compare(a, b)) })
	for part := range slices.Chunk(selected, idsPerRequest) {
		err := f.copyRows(part)
		if statusOf(err) == http.StatusBadRequest { // during an upgrade, the node may not know the parameter ids yet
			return f.copyRows(nil)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// copyRows writes the wanted rows of one export, which has the devices with the given IDs, or all devices.
func (f *deviceFile) copyRows(only []string) error {
	query := url.Values{"keys": {strconv.FormatBool(f.keys)}}
	if only != nil {
		query.Set("ids", strings.Join(only, ","))
	}
	body, err := f.api.stream(context.Background(), http.MethodGet, bulkPath+"?"+query.Encode(), nil)
	if err != nil {
		return err
	}
	defer body.Close()
	in := csv.NewReader(body)
	in.Comma = ';'
	for isHeader := true; ; isHeader = false {
		row, err := in.Read()
		switch {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return fmt.Errorf("the export is incomplete: %w", err)
		case isHeader && f.header == nil:
			f.header = row
			_ = f.out.Write(row) // out.Error repeats a failure
		case isHeader && !slices.Equal(row, f.header):
			return errors.New("the export is incomplete, because the attributes of the devices have changed meanwhile: run the command again")
		case !isHeader && f.wanted[row[0]]:
			_ = f.out.Write(row)
			delete(f.wanted, row[0])
		}
	}
}
