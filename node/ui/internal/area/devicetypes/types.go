package ui

import (
	"net/url"
	"strconv"
	"time"

	"dormouse/actors/access"
	"dormouse/node/backend"
	"dormouse/node/ui/words"
)

func init() {
	pages["types"] = page{show: showTypes, actions: map[string]formAction{"look": previewTypeFiles, "create": createTypes, "record": recordFromRegistry}, maxUpload: maxTypeUpload}
	mainMenu.add(menuItem{order: 60, name: "Device types", address: "types", needs: access.ProtocolRead, icon: "types", section: "types", gap: true})
}

// typesPerPage is how many types a page of the list has.
const typesPerPage = 200

// typesPage is the list of device types.
type typesPage struct {
	Sentence, About string
	CanAdd          bool
	File            *uploadPreview // the preview of uploaded files, or nil
	Rows            []typeRow
	Registry        []offerGroup
	Next            string // address of the next page
}

// typeRow is an object in the list, shown by its newest version.
type typeRow struct {
	Older                  []pageLink // links to older versions
	Name, Address, Version string
	Object                 int
	Used                   string // how many resources have a mapping
	Idle                   bool   // no resource has a mapping
	Origin                 string
	Changed                words.Moment
}

// listedType is a device protocol as the API lists it.
type listedType struct {
	ObjectID                   int
	Version, Name, Origin      string
	ResourceCount, MappedCount int
	LastUpdated                time.Time
}

// showTypes lists one page of device types. After an upload it adds the preview of the file.
func showTypes(v *visit) (view, error) {
	query := nonEmptyQuery("pageSize", strconv.Itoa(typesPerPage), "cursor", v.URL.Query().Get("after"))
	list, cursor, err := getListPage[listedType](v, backend.ProtocolsPath, "deviceProtocols", query)
	if err != nil {
		return view{}, err
	}
	p := typesPage{CanAdd: v.can(access.ProtocolWrite), Rows: typeRows(list, v.clock)}
	if p.CanAdd {
		p.Registry = registryOffers()
	}
	if len(list) == typesPerPage && cursor != "" {
		p.Next = Root + "types?after=" + url.QueryEscape(cursor)
	}
	p.Sentence, p.About = "Device types", "A device type defines an LwM2M object, and maps its values to measurements, events and alarms."
	if v.URL.Query().Get("after") == "" && p.Next == "" {
		p.Sentence = typeListHeadline(p.Rows)
	}
	if v.PostFormValue("packed") != "" {
		p.File, err = v.previewUpload()
	}
	return view{template: "types", title: "Device types", section: "types", data: p}, err
}

// typeListHeadline says how many device types there are, and how many of them have a mapping.
func typeListHeadline(rows []typeRow) string {
	used := 0
	for i := range rows {
		if !rows[i].Idle {
			used++
		}
	}
	s := words.Count(int64(len(rows)), "device type")
	switch used {
	case 0:
		return s + ", none with mappings yet"
	case 1:
		return s + ", 1 with mappings"
	}
	return s + ", " + words.Number(int64(used)) + " with mappings"
}

// typeRows builds one row for all versions of an object that have the same origin and name. It
// skips a built-in definition that an uploaded one hides.
func typeRows(list []listedType, c words.Clock) (rows []typeRow) {
	seen := map[string]bool{}
	for _, t := range list {
		address := typeAddress(t.ObjectID, t.Version)
		if seen[address] {
			continue
		}
		seen[address] = true
		var older []pageLink
		if n := len(rows); n > 0 && rows[n-1].Object == t.ObjectID && rows[n-1].Origin == originLabel(t.Origin) && rows[n-1].Name == t.Name {
			last := rows[n-1]
			older, rows = append(last.Older, pageLink{last.Version, last.Address}), rows[:n-1]
		}
		used := words.Number(int64(t.MappedCount)) + " of " + words.Number(int64(t.ResourceCount))
		if t.MappedCount == 0 && builtInMappings[t.ObjectID] != "" {
			used = "automatic"
		}
		rows = append(rows, typeRow{
			Older: older, Used: used,
			Name: t.Name, Address: address, Version: t.Version, Object: t.ObjectID, Origin: originLabel(t.Origin), Idle: t.MappedCount == 0,
			Changed: c.Moment(t.LastUpdated),
		})
	}
	return rows
}

func typeAddress(object int, version string) string {
	return Root + "types/" + strconv.Itoa(object) + "/" + version
}

// mappingAddress returns the URL of that page with the form of one resource.
func mappingAddress(object int, version string, resource int) string {
	return typeAddress(object, version) + "?r=" + strconv.Itoa(resource)
}

// originLabel returns the label for the origin of a definition.
func originLabel(origin string) string {
	switch origin {
	case "OWN":
		return "This tenant"
	case "MANAGEMENT":
		return "Management"
	}
	return "Built in"
}
