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
	pages["connector"] = page{show: showConnector, actions: map[string]formAction{"run": changeAction(runConnectorCommand), "cancel": changeAction(cancelConnectorOperation)}}
	settingsTabs.add(menuItem{order: 30, name: "Connector device", address: "connector", needs: access.OperationRead})
	searchItems.add(menuItem{order: 160, name: "Connector device", address: "connector", needs: access.OperationRead, keywords: "migrate invalidate cleanup"})
}

// connectorPage shows the tenant's connector device, which runs imports and maintenance: a form for
// commands, and its operations.
type connectorPage struct {
	Sentence, ID string
	Help         [][]string // pairs of a command and its description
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

// showConnector lists one page of the connector device's operations, and offers a form for
// commands.
func showConnector(v *visit) (_ view, err error) {
	p := &connectorPage{Sentence: "The connector device has no operations in progress", Tabs: v.sectionTabs(settingsTabs)}
	p.Help = slices.Collect(slices.Chunk(commandLines(connector.HelpText()), 2))
	if p.ID, err = v.connectorID(); err != nil {
		return view{}, err
	}
	list, pager, err := getPagedList[operation](v, platform.OperationsPath, url.Values{"deviceId": {p.ID}, "revert": {"true"}}, platform.Operations)
	p.Pager = pager
	if pager.First != "" {
		p.Sentence = "Older operations of the connector device"
	}
	for i := range list {
		p.Rows = append(p.Rows, newConnectorRow(v, &list[i]))
		if !list[i].Ended() {
			p.Sentence = "The connector device has operations in progress"
		}
	}
	if v.can(access.OperationCreate | access.DeviceAdmin) {
		p.Run = v.newChangeForm("run", "Run", "main", idempotencyInput(), input{Name: "text", Label: "Commands, one per line", Type: "textarea", Required: true})
	}
	return view{template: "connector", title: "Connector device", section: "settings", data: p}, err
}

// newConnectorRow describes an operation of the connector device. An import links to its result
// page.
func newConnectorRow(v *visit, o *operation) connectorRow {
	r := connectorRow{
		State: operationStates[o.Status], Text: clipForSentence(o.Command.Text), Address: Root + "operations/" + o.ID, Made: v.clock.Moment(o.Created),
		Says: clipText(cmp.Or(o.FailureReason, o.Command.Result), 300), Who: v.shortActor(o.Creator),
	}
	if _, err := connector.Parse(o.Command.Text); err != nil { // an operation that is no command imports a file
		r.Address = Root + importPrefix + o.ID
	}
	if o.Status == "EXECUTING" {
		r.State.Word = "Runs"
	}
	if !o.Ended() && v.can(access.OperationCreate) {
		r.Cancel = v.newChangeForm("cancel", "Cancel", "mini", hiddenInput("operation", o.ID))
	}
	return r
}

func runConnectorCommand(v *visit) (apiChange, error) {
	id, err := v.connectorID()
	return apiChange{method: http.MethodPost, path: platform.OperationsPath, next: v.URL.Path, body: map[string]any{
		"deviceId": id, "c8y_Command": map[string]string{"text": strings.Join(commandLines(v.formText("text")), "\n")},
	}}, err
}

func cancelConnectorOperation(v *visit) (apiChange, error) {
	path := platform.OperationsPath + "/" + url.PathEscape(v.formText("operation"))
	return apiChange{method: http.MethodPut, path: path, body: map[string]any{"status": "FAILED"}, next: v.URL.Path}, nil
}
