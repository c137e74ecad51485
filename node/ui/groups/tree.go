package groups

import (
	"net/url"
	"strconv"
	"strings"
	"time"

	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/groups"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

const (
	// maxRows limits the groups on one page. A page shows as many whole levels of the tree as fit.
	maxRows = 200
	// maxIndent limits the levels by which a row is indented, so that its name still fits on a phone.
	maxIndent = 8
	// pausePerLoad is the pause between two refreshes of a page, as a multiple of the time that loading it took.
	pausePerLoad = 20
	// noticeableAge is the age beyond which a page shows when its counts were computed.
	noticeableAge = 10 * time.Second
)

// groupRow is a group with its counts, each of which links to the list that it counts.
type groupRow struct {
	ID, Name, Address string
	Indent            int
	Hidden            string // the number of subgroups, if the page does not list them
	Devices           web.Link
	States, Alarms    []web.StateCount
}

// tree is the part of a page that shows a table of groups.
type tree struct {
	Heading     string // "" if the table needs none
	Rows        []groupRow
	Missing     []string     // notes on devices that the counts leave out
	AsOf        words.Moment // set if the counts are noticeably old
	Next, First string       // links to other pages of the table, or ""
}

// loadTable reads the groups below a parent, or below the top for "", with their counts.
func loadTable(v *web.Visit, parent string) (table groups.Table, err error) {
	query := web.NonEmptyQuery("parent", parent, "cursor", v.URL.Query().Get("after"))
	query.Set("depth", "auto")
	query.Set("pageSize", strconv.Itoa(maxRows))
	begun := time.Now()
	err = v.Get(groups.TablePath, query, &table)
	splitReplaced(v, &table)
	v.SetRefreshPause(pausePerLoad * time.Since(begun)) // a refresh may scan all devices
	return table, err
}

// splitReplaced counts the replaced devices of each row apart from the suspended ones.
func splitReplaced(v *web.Visit, table *groups.Table) {
	var replaced api.Census
	split := func(row *groups.TableRow) {
		if replaced.By == nil {
			replaced = fleetview.CountReplaced(v, search.Search{}, row.States)
		}
		row.States = fleetview.SplitReplaced(row.States, replaced.By[search.GroupIDKey][row.ID])
	}
	if table.Parent != nil {
		split(table.Parent)
	}
	for i := range table.Groups {
		split(&table.Groups[i])
	}
}

// newTree builds the rows of a table, and the notes and links around them.
func newTree(v *web.Visit, table *groups.Table) tree {
	t := tree{Rows: newRows(table.Groups, v.CanInScope(access.DataRead)), Missing: fleetview.DescribeGaps(table.Gaps)}
	if !table.AsOf.IsZero() && v.Clock.Now.Sub(table.AsOf) > noticeableAge {
		t.AsOf = v.Clock.Moment(table.AsOf)
	}
	if table.Parent != nil {
		t.Heading = "Subgroups"
	}
	if table.Cursor != "" {
		t.Next = web.WithQuery(v.URL.Path, url.Values{"after": {table.Cursor}})
	}
	if v.URL.Query().Has("after") {
		t.First = v.URL.Path
	}
	return t
}

func newRows(groups []groups.TableRow, canReadAlarms bool) (rows []groupRow) {
	for i := range groups {
		g := &groups[i]
		row := newRow(g, canReadAlarms)
		if isExpanded := i+1 < len(groups) && groups[i+1].Level > g.Level; g.Subgroups > 0 && !isExpanded {
			row.Hidden = words.Count(int64(g.Subgroups), "subgroup")
		}
		rows = append(rows, row)
	}
	return rows
}

// newRow builds the row of a group. If the user may not read alarms, the alarm counts link to the devices that have
// such alarms.
func newRow(g *groups.TableRow, canReadAlarms bool) groupRow {
	inGroup := web.GroupFilter(g.ID)
	row := groupRow{
		ID: g.ID, Name: g.Name, Address: web.GroupURL(g.ID), Indent: min(g.Level, maxIndent),
		Devices: web.Link{Name: words.Count(g.Devices, "device"), Address: web.DevicesURL(inGroup)},
	}
	for _, state := range web.DeviceOrder {
		if n := g.States[state]; n > 0 {
			row.States = append(row.States, web.StateCount{
				Look: web.DeviceLooks[state], Count: words.Number(n), Address: web.DevicesURL(inGroup + " " + fleetview.StateFilter(g.States, state)),
			})
		}
	}
	for _, name := range search.Severities {
		if g.Alarms[name] == 0 {
			continue
		}
		severity := strings.ToUpper(name)
		address := web.DevicesURL(inGroup + " alarm:" + name)
		if canReadAlarms {
			address = fleetview.AlarmFilter{Group: g.ID, Severity: severity}.Address("")
		}
		row.Alarms = append(row.Alarms, web.StateCount{
			Look: web.SeverityLooks[severity], Count: words.Number(g.Alarms[name]), Address: address,
		})
	}
	return row
}

// groupsPage shows the tree of all groups that the user may see.
type groupsPage struct {
	Tree     tree
	Problems *problemList    // set if this is the user's start page
	Add      *web.ChangeForm // nil if the user may not change groups
}

func showGroups(v *web.Visit) (web.View, error) {
	begun := time.Now()
	table, err := loadTable(v, "")
	if err != nil {
		return web.View{}, err
	}
	p := groupsPage{Tree: newTree(v, &table)}
	if v.IsLimited() && v.CanInScope(access.DataRead) {
		p.Tree.Heading = "Your groups"
		p.Problems = loadProblems(v)
		splitReplaced(v, &table)
		v.SetRefreshPause(pausePerLoad * time.Since(begun))
	}
	if canChangeGroups(v) {
		p.Add = web.NewChangeForm(v, "add", "Add group", "main", web.Input{
			Name: "path", Label: "Name or path", Required: true,
			Hint: "A path such as North/Harbour also creates the groups above the new one.",
		})
	}
	return web.View{Template: "groups", Title: "Groups", Section: "groups", Data: p}, nil
}

// canChangeGroups reports whether the user may create and change groups, which a limited user never may.
func canChangeGroups(v *web.Visit) bool { return v.Can(access.InventoryWrite) }
