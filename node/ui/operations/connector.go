package operations

import (
	"cmp"
	"net/http"
	"net/url"
	"slices"

	"dormouse/actors/connector"
	"dormouse/codec/platform"
	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/ui/parts/operationview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// connectorPage shows the tenant's connector device, which runs imports and maintenance: a form for
// commands, and its operations.
type connectorPage struct {
	Sentence, ID string
	Help         [][]string // pairs of a command and its description
	Tabs         []web.Tab
	Rows         []connectorRow
	Pager        web.Pager
	Run          *web.ChangeForm
}

type connectorRow struct {
	State                    web.Look
	Text, Address, Says, Who string
	Made                     words.Moment
	Cancel                   *web.ChangeForm
}

func connectorID(v *web.Visit) (string, error) {
	var device platform.Source
	err := v.Get(api.ConnectorPath, nil, &device)
	return device.ID, err
}

// showConnector lists one page of the connector device's operations, and offers a form for
// commands.
func showConnector(v *web.Visit) (_ web.View, err error) {
	p := &connectorPage{
		Sentence: "The connector device has no operations in progress",
		Tabs:     v.SectionTabs(v.Site.Catalog.SettingsTabs),
	}
	p.Help = slices.Collect(slices.Chunk(web.CommandLines(connector.HelpText()), 2))
	p.ID, err = connectorID(v)
	if err != nil {
		return web.View{}, err
	}
	list, pager, err := web.LoadPagedList[operationview.Operation](v, platform.OperationsPath,
		url.Values{"deviceId": {p.ID}, "revert": {"true"}}, platform.Operations)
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
	if v.Can(access.OperationCreate | access.DeviceAdmin) {
		p.Run = web.NewChangeForm(v, "run", "Run", "main", web.Input{
			Name: "text", Label: "Commands, one per line", Type: "textarea", Required: true,
		})
	}
	return web.View{Template: "connector", Title: "Connector device", Section: "settings", Data: p}, err
}

// newConnectorRow describes an operation of the connector device. An import links to its result
// page.
func newConnectorRow(v *web.Visit, o *operationview.Operation) connectorRow {
	r := connectorRow{
		State:   web.OperationLooks[o.Status],
		Text:    words.ClipForSentence(o.Command.Text),
		Address: web.Root + "operations/" + o.ID,
		Made:    v.Clock.Moment(o.Created),
		Says:    human.Clip(cmp.Or(o.FailureReason, o.Command.Result), 300),
		Who:     v.ShortActor(o.Creator),
	}
	if _, err := connector.Parse(o.Command.Text); err != nil { // if the text is not a command, it is a file import
		r.Address = web.Root + web.ImportPrefix + o.ID
	}
	if o.Status == "EXECUTING" {
		r.State.Word = "Runs"
	}
	if !o.Ended() && v.Can(access.OperationCreate) {
		r.Cancel = web.NewChangeForm(v, "cancel", "Cancel", "mini", web.HiddenInput("operation", o.ID))
	}
	return r
}

func runConnectorCommand(v *web.Visit) (web.APIChange, error) {
	id, err := connectorID(v)
	return web.APIChange{
		Method: http.MethodPost,
		Path:   platform.OperationsPath,
		Next:   v.URL.Path,
		Body:   platform.NewOperationJSON{DeviceID: id, Command: typedCommand(v)},
	}, err
}

func cancelConnectorOperation(v *web.Visit) (web.APIChange, error) {
	path := platform.OperationsPath + "/" + url.PathEscape(v.FormText("operation"))
	return web.APIChange{
		Method: http.MethodPut, Path: path, Body: platform.OperationChangeJSON{Status: platform.Failed}, Next: v.URL.Path,
	}, nil
}
