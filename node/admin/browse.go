package admin

import (
	"encoding/json"
	"errors"
	"net/http"

	"dormouse/actors/command"
	"dormouse/codec/platform"
	"dormouse/internal/domain/devicetype"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// browseRoutes returns the API routes that list a device's LwM2M objects, list the available commands,
// and check the syntax of commands.
func (s *site) browseRoutes() []route {
	return inArea("lwm2m", []route{
		{id: "listCommands", method: "GET", path: platform.CommandsPath, serve: need(access.OperationRead, s.listCommands), scope: neutral,
			summary: "List the commands that can be sent to devices",
			answer:  listSchema("Commands", "commands", schemaOf[command.Usage]("CommandUsage", nil))},
		{id: "checkCommands", method: "POST", path: platform.CommandsPath, serve: need(access.OperationRead, withBody(s.checkCommands)), scope: neutral,
			summary: "Check the syntax of commands without sending them to a device", body: postOperationsSchema, example: `{"text":"read /3/0\nwrite /1/0/3"}`,
			answer: checkedCommandsSchema, quotaFree: true},
		{id: "listDeviceObjects", method: "GET", path: platform.DevicesPath + "/{id}/objects", serve: need(access.InventoryRead, s.listDeviceObjects), scope: filtered,
			summary: "List the LwM2M objects that a device has registered, with their definitions and " +
				"the observation status of each resource marked autoObserve",
			query: "objectId withResources", answer: shared("DeviceObjects")},
	})
}

var checkedCommandsSchema = schemaOf[api.CommandCheck]("CheckedCommands", notes{
	"lines": "The parsed commands. Empty if the text contains an error.",
	"fault": "The first error in the command text.",
})

// listDeviceObjects lists the LwM2M objects that a device has registered. It includes the resources of
// the object named by the parameter objectId, or of all objects if withResources is set.
func (s *site) listDeviceObjects(_ http.ResponseWriter, r *http.Request) (answer, error) {
	q := parseQuery(r.URL.RawQuery)
	q.only("objectId", "withResources")
	expandedID := q.integer("objectId", -1, 0, 65535)
	expandAll := q.bool("withResources")
	if q.err != nil {
		return answer{}, q.err
	}
	id, err := s.deviceNamed(r)
	if err != nil {
		return answer{}, err
	}
	found, err := s.in(r).DeviceObjects(r.Context(), id)
	if err != nil {
		return answer{}, err
	}
	shown := api.DeviceObjectsJSON{
		Objects: []devicetype.ListedJSON{}, Attributes: map[string]string{}, Marked: found.Marked,
		AutoObserved: append([]api.AutoObserved{}, found.AutoObserved...), // encodes as [] rather than null
	}
	for _, object := range found.Objects {
		shown.Objects = append(shown.Objects, object.JSON(expandAll || int64(object.Object) == expandedID))
	}
	for _, a := range found.Attributes {
		shown.Attributes[a.Path.String()] = a.Text
	}
	return answer{status: http.StatusOK, media: mediaDeviceObjects, body: platform.Encode(shown)}, nil
}

func (s *site) listCommands(http.ResponseWriter, *http.Request) (answer, error) {
	return jsonAnswer("", map[string][]command.Usage{"commands": command.Usages()}, nil)
}

// checkCommands parses a command text in the same way as createOperation, but sends nothing to a
// device. Secrets are redacted in the response.
func (s *site) checkCommands(_ http.ResponseWriter, r *http.Request, body []byte) (answer, error) {
	var asked api.CommandText
	if err := json.Unmarshal(body, &asked); err != nil || asked.Text == nil {
		return answer{}, api.Refuse(api.ErrUnprocessable, `The request body must have the form {"text":"COMMANDS"}, with one command per line.`)
	}
	err := onlyFields(body, "text")
	if err != nil {
		return answer{}, err
	}
	check := api.CommandCheck{Lines: []api.CheckedLine{}}
	registry := s.definitionsOf(callerOf(r))
	lines, err := command.Parse(*asked.Text)
	if blankedErr := command.CheckNotBlanked(*asked.Text, registry); blankedErr != nil {
		lines = nil
		err = blankedErr
	}
	for _, l := range lines {
		check.Lines = append(check.Lines, api.CheckedLine{Line: l.Number, Command: l.Verb.String(), Text: command.Blank(l.Text, registry)})
	}
	if syntax, is := errors.AsType[*command.SyntaxError](err); is {
		check.Fault = &api.SyntaxFault{Line: syntax.Line, Column: syntax.Column, Reason: command.BlankReason(syntax.Reason, *asked.Text, registry)}
	} else if err != nil {
		return answer{}, err
	}
	return jsonAnswer("", check, nil)
}
