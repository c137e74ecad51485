package devices

import (
	"net/url"
	"slices"
	"strings"

	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/api/preferences"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
	"dormouse/node/view"
)

// columnsForm lets a user choose the columns of the device list.
type columnsForm struct {
	Back        string // link to the list as it was
	Standard    []web.Choice
	Attributes  []web.Choice
	Objects     []objectChoices
	Find        string // the name or path that the user looks for
	NoneFound   bool
	More        bool   // not all resources are listed
	Unavailable string // why no resources can be chosen
}

// objectChoices are the resources of one object.
type objectChoices struct {
	Title   string
	Choices []web.Choice
}

// columnsOfForm is like columnsInAddress, but returns the user's own columns if the address has none.
func columnsOfForm(v *web.Visit) (list view.Columns, chosen bool, err error) {
	own := strings.Join(v.Preferences.DeviceColumns, ",")
	list, err = view.ParseColumns(own) // the API does not validate stored names
	if own == "" || err != nil || v.URL.Query().Has("columns") {
		return columnsInAddress(v)
	}
	return list, true, nil
}

// showColumnsForm offers the standard columns and a list of resources: those already chosen, and those that the
// listed devices have values for or that match the name that the user searches for.
func showColumnsForm(v *web.Visit) (web.View, error) {
	columns, _, err := columnsOfForm(v)
	if err != nil {
		return web.View{}, err
	}
	chosen := columns.Names()
	typed := v.URL.Query().Get("q")
	if v.PostForm.Has("do") {
		chosen = v.PostForm["column"]
	}
	f := columnsForm{Back: withColumns(web.DevicesURL(typed), v.URL.Query().Get("columns")), Find: v.FormText("find")}
	for _, c := range view.StandardColumns {
		f.Standard = append(f.Standard, web.Choice{
			Value: c.Name, Name: c.Title, Chosen: slices.Contains(chosen, c.Name),
		})
	}
	if f.Attributes, err = offerAttributes(v, chosen); err != nil {
		return web.View{}, err
	}
	if v.CanInScope(access.DataRead) {
		err = f.offerResources(v, typed, chosen)
	} else {
		f.Unavailable = "You cannot add columns for resource values, because you do not have permission to read " +
			"device data."
	}
	return web.View{Template: "device-columns", Title: "Columns of the device list", Section: "devices", Data: f}, err
}

// offerResources lists the resources, grouped by object. The list includes the resources that are already chosen.
func (f *columnsForm) offerResources(v *web.Visit, typed string, chosen []string) error {
	var offered api.Resources
	if err := v.Get(api.ResourcesPath, url.Values{"q": {typed}, "resourceName": {f.Find}}, &offered); err != nil {
		return err
	}
	list := offered.Resources
	for _, name := range append(slices.Clone(chosen), f.Find) {
		path, isResource := search.ParseResource(name)
		if !isResource || slices.ContainsFunc(list, func(r api.Resource) bool { return r.Path == path.String() }) ||
			len(list) > 2*api.MaxResources {
			continue
		}
		described, err := describeResource(v, path.String())
		if err != nil && web.AsError(err).Status >= 500 {
			return err
		}
		list = append(list, described...) // empty for a resource that holds a secret
	}
	_, isPath := search.ParseResource(f.Find)
	f.More = offered.More
	f.NoneFound = len(offered.Resources) == 0 && f.Find != "" && !isPath
	for _, r := range list {
		object, _, _ := strings.Cut(r.Path[1:], "/")
		title := strings.TrimSpace(r.Object + " /" + object)
		i := slices.IndexFunc(f.Objects, func(o objectChoices) bool { return o.Title == title })
		if i < 0 {
			i = len(f.Objects)
			f.Objects = append(f.Objects, objectChoices{Title: title})
		}
		f.Objects[i].Choices = append(f.Objects[i].Choices, web.Choice{
			Value: r.Path, Name: r.Name, Chosen: slices.Contains(chosen, r.Path),
		})
	}
	return nil
}

// describeResource asks the API for the name of a resource. It fails if the resource cannot be a column.
func describeResource(v *web.Visit, path string) ([]api.Resource, error) {
	found, err := fleetview.FindDevicesWith(v, mustParseColumns(path), "", "", 1)
	return found.Resources, err
}

// saveColumns stores the selected columns as the user's preference, and redirects to the list with these columns. A
// resource path in the search field counts as selected. Columns that were already chosen keep their order.
func saveColumns(v *web.Visit) (string, error) {
	ticked := v.PostForm["column"]
	if _, isPath := search.ParseResource(v.FormText("find")); isPath {
		ticked = append(slices.Clone(ticked), v.FormText("find"))
	}
	before, wasChosen, _ := columnsOfForm(v) // if the previous columns are invalid, there is no order to keep
	if wasChosen {
		ticked = append(slices.DeleteFunc(before.Names(), func(name string) bool {
			return !slices.Contains(ticked, name)
		}), ticked...)
	}
	columns, err := view.ParseColumns(strings.Join(ticked, ","))
	if err != nil {
		return "", web.InvalidInput("%s.", err)
	}
	// The API rejects columns for resources that hold secrets.
	if _, err := fleetview.FindDevicesWith(v, columns, "", "", 1); err != nil {
		return "", err
	}
	return storeColumns(v, strings.Split(columnsParameter(columns), ","))
}

func resetColumns(v *web.Visit) (string, error) { return storeColumns(v, []string{}) }

// storeColumns saves the columns in the user's preferences, and returns the URL of the list with these columns.
func storeColumns(v *web.Visit, names []string) (address string, err error) {
	err = v.ChangePreferences(preferences.Change{DeviceColumns: &names})
	return withColumns(web.DevicesURL(v.URL.Query().Get("q")), strings.Join(names, ",")), err
}
