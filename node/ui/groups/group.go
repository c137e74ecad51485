package groups

import (
	"net/url"

	"dormouse/codec/ids"
	"dormouse/node/api/access"
	"dormouse/node/service/groups"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// groupPage shows the state of one group and of its subgroups, its devices, and the forms that change the group.
type groupPage struct {
	Group            groupRow
	Sentence, Detail string
	Above            []web.Link // beginning at the top
	Tree             tree
	Devices          deviceList
	Actions          []deviceAction

	Map, Alarms, Consumption string // links; "" if the user may not open the page
	Forms                    []foldedForm
	CanRemove                bool
}

// foldedForm is a form that is collapsed until the user opens it, or until posting it has failed.
type foldedForm struct {
	Title string
	Open  bool
	Form  *web.ChangeForm
}

// groupID returns the ID in the page's URL, or an error with the status 404 if it is not a valid ID.
func groupID(v *web.Visit) (string, error) {
	id, err := ids.ParseObject(v.PathValue("group"))
	if err != nil || id == 0 {
		return "", groups.NoGroup(v.PathValue("group"))
	}
	return id.String(), nil
}

func showGroup(v *web.Visit) (web.View, error) {
	id, err := groupID(v)
	if err != nil {
		return web.View{}, err
	}
	table, err := loadTable(v, id)
	if err != nil {
		return web.View{}, err
	}
	g := table.Parent
	inGroup := web.GroupFilter(id)
	p := groupPage{
		Group: newRow(g, v.CanInScope(access.DataRead)), Sentence: g.Name, Detail: describeGroup(g),
		Tree: newTree(v, &table), Map: web.MapURL("q", inGroup),
		Devices: loadDeviceList(v, inGroup), Actions: deviceActions(v, inGroup),
	}
	for _, above := range table.Ancestors {
		p.Above = append(p.Above, web.Link{Name: above.Name, Address: web.GroupURL(above.ID)})
	}
	if v.CanInScope(access.DataRead) {
		p.Alarms = fleetview.AlarmFilter{Group: id}.Address("")
	}
	if v.Offers(web.MenuItem{Address: "consumption", Needs: web.DataPermissions}) {
		p.Consumption = web.WithQuery(web.Root+"consumption", url.Values{"q": {inGroup}})
	}
	if canChangeGroups(v) {
		p.Forms = groupForms(v, g.Name)
		p.CanRemove = v.Can(removesGroups)
	}
	return web.View{Template: "group", Title: g.Path, Section: "groups", Data: p}, nil
}

// describeGroup summarizes the counts of a group, as in "3 devices, 1 late or lost. 2 open alarms."
func describeGroup(g *groups.TableRow) string {
	if g.Devices == 0 {
		return "This group has no devices."
	}
	text := words.Count(g.Devices, "device")
	if silent := g.States["late"] + g.States["lost"]; silent > 0 {
		text += ", " + words.Number(silent) + " late or lost"
	}
	if n := g.States["notResponding"]; n > 0 {
		text += ", " + words.Number(n) + " not responding"
	}
	var alarms int64
	for _, n := range g.Alarms {
		alarms += n
	}
	if alarms == 0 {
		return text + ". No open alarms."
	}
	return text + ". " + words.Count(alarms, "open alarm") + "."
}

func groupForms(v *web.Visit, name string) []foldedForm {
	fold := func(do, title string, in web.Input) foldedForm {
		in.Required = true
		newForm := web.NewChangeForm
		if in.Value != "" { // the field shows what is stored
			newForm = web.NewEditForm
		}
		return foldedForm{title, v.PostForm.Get("do") == do, newForm(v, do, title, "main", in)}
	}
	const devicesHint = "One endpoint name or ID on each line. The devices stay in their other groups."
	return []foldedForm{
		fold("assign", "Assign devices",
			web.Input{Name: "devices", Label: "Devices to assign", Type: "textarea", Hint: devicesHint}),
		fold("unassign", "Unassign devices",
			web.Input{Name: "devices", Label: "Devices to unassign", Type: "textarea", Hint: devicesHint}),
		fold("add", "Add a subgroup", web.Input{Name: "name", Label: "Name of the subgroup", Field: "path"}),
		fold("rename", "Rename", web.Input{
			Name: "name", Label: "New name", Value: name,
			Hint: "Alarm rules, saved views and other stored filters follow the new name.",
		}),
	}
}
