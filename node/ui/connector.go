package ui

import (
	"cmp"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"dormouse/actors/access"
	"dormouse/actors/connector"
	"dormouse/codec/platform"
	"dormouse/node/backend"
	"dormouse/node/ui/words"
)

func init() {
	pages["connector"] = page{show: showConnector, acts: map[string]act{"run": changing(askConnector), "cancel": changing(cancelAtConnector)}}
	settingsTabs.add(menuItem{order: 30, name: "Connector device", address: "connector", needs: access.OperationRead})
	searchItems.add(menuItem{order: 160, name: "Connector device", address: "connector", needs: access.OperationRead, keywords: "migrate invalidate cleanup"})
}

// connectorPage is the device that stands for the server in a tenant: its shell and its operations.
type connectorPage struct {
	Sentence, ID string
	Help         [][]string // a command, and what it does
	Tabs         []tab
	Rows         []connectorRow
	Pager        listPager
	Run          *changeForm
}

type connectorRow struct {
	State                    state
	Text, Address, Says, Who string
	Made                     words.Moment
	Cancel                   *changeForm
}

func (v *visit) connectorID() (string, error) {
	var device struct{ ID string }
	err := v.get(backend.ConnectorPath, nil, &device)
	return device.ID, err
}

func showConnector(v *visit) (_ view, err error) {
	p := &connectorPage{Sentence: "The connector device has nothing to do", Tabs: v.sectionTabs(settingsTabs)}
	p.Help = slices.Collect(slices.Chunk(commandLines(connector.HelpText()), 2))
	if p.ID, err = v.connectorID(); err != nil {
		return view{}, err
	}
	list, pager, err := listPage[operation](v, platform.OperationsPath, url.Values{"deviceId": {p.ID}, "revert": {"true"}}, platform.Operations)
	if p.Pager = pager; pager.First != "" {
		p.Sentence = "Older operations of the connector device"
	}
	for i := range list {
		if p.Rows = append(p.Rows, connectorRowOf(v, &list[i])); !list[i].Ended() {
			p.Sentence = "The connector device is at work"
		}
	}
	if v.can(access.OperationCreate | access.DeviceAdmin) {
		p.Run = v.form("run", "Run", "main", onceInput(), input{Name: "text", Label: "Commands, a line each", Type: "textarea", Required: true})
	}
	return view{template: "connector", title: "Connector device", section: "settings", data: p}, err
}

func connectorRowOf(v *visit, o *operation) connectorRow {
	r := connectorRow{
		State: fates[o.Status], Text: clipped(o.Command.Text), Address: Root + "operations/" + o.ID, Made: v.clock.Moment(o.Created),
		Says: clipText(cmp.Or(o.FailureReason, o.Command.Result), 300), Who: strings.TrimPrefix(o.Creator, v.by.Tenant+"/"),
	}
	if _, err := connector.Parse(o.Command.Text); err != nil { // what is no command is a file
		r.Address = Root + filesOf + o.ID
	}
	if o.Status == "EXECUTING" {
		r.State.Word = "Runs"
	}
	if !o.Ended() && v.can(access.OperationCreate) {
		r.Cancel = v.form("cancel", "Cancel", "mini", hiddenInput("operation", o.ID))
	}
	return r
}

func askConnector(v *visit) (apiChange, error) {
	id, err := v.connectorID()
	return apiChange{method: http.MethodPost, path: platform.OperationsPath, next: v.URL.Path, body: map[string]any{
		"deviceId": id, "c8y_Command": map[string]string{"text": strings.Join(commandLines(v.typed("text")), "\n")},
	}}, err
}

func cancelAtConnector(v *visit) (apiChange, error) {
	path := platform.OperationsPath + "/" + url.PathEscape(v.typed("operation"))
	return apiChange{method: http.MethodPut, path: path, body: map[string]any{"status": "FAILED"}, next: v.URL.Path}, nil
}
