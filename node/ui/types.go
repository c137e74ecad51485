package ui

import (
	"net/url"
	"strconv"
	"time"

	"dormouse/actors/access"
	"dormouse/codec/model"
	"dormouse/node/backend"
	"dormouse/node/ui/words"
)

func init() {
	pages["types"] = page{show: showTypes, acts: map[string]act{"look": lookAtFile, "create": createTypes}, upload: 2 * model.MaxDDFBytes}
	mainMenu.add(menuItem{order: 60, name: "Device types", address: "types", needs: access.ProtocolRead, icon: "types", section: "types", gap: true})
}

// typesPerPage is how many types a page of the list has.
const typesPerPage = 200

// typesPage is the list of device types.
type typesPage struct {
	Sentence, About string
	CanAdd          bool
	File            *lookedAt // what would become of a file
	Rows            []typeRow
	Next            string // address of the next page
}

// typeRow is an object by its newest version.
type typeRow struct {
	Older                  []named // versions
	Name, Address, Version string
	Object                 int
	Used                   string // how many resources become something
	Idle                   bool   // none does
	Whose                  string
	Changed                words.Moment
}

// listedType is a device protocol as the API lists it.
type listedType struct {
	ObjectID                   int
	Version, Name, Origin      string
	ResourceCount, MappedCount int
	LastUpdated                time.Time
}

func showTypes(v *visit) (view, error) {
	said := url.Values{"pageSize": {strconv.Itoa(typesPerPage)}, "withTotalElements": {"true"}}
	if after := v.URL.Query().Get("after"); after != "" {
		said.Set("cursor", after)
	}
	var list struct {
		Types      []listedType `json:"deviceProtocols"`
		Next       string
		Statistics struct{ TotalElements int64 }
	}
	if err := v.get(backend.ProtocolsPath, said, &list); err != nil {
		return view{}, err
	}
	p := typesPage{CanAdd: v.can(access.ProtocolWrite), Rows: typeRows(list.Types, v.clock)}
	if next, err := url.Parse(list.Next); err == nil && len(list.Types) == typesPerPage {
		p.Next = Root + "types?after=" + url.QueryEscape(next.Query().Get("cursor"))
	}
	p.Sentence, p.About = "Device types", "What devices have, and what becomes of their values."
	if v.URL.Query().Get("after") == "" && p.Next == "" {
		p.Sentence = sentenceOfTypes(p.Rows)
	}
	if v.PostFormValue("packed") != "" {
		file, err := v.lookedAt()
		if err != nil {
			return view{}, err
		}
		p.File = file
	}
	return view{template: "types", title: "Device types", section: "types", data: p}, nil
}

// sentenceOfTypes is what the list says as a whole.
func sentenceOfTypes(rows []typeRow) string {
	used := 0
	for i := range rows {
		if !rows[i].Idle {
			used++
		}
	}
	s := words.Count(int64(len(rows)), "device type")
	switch used {
	case 0:
		return s + ", none turns values into data yet"
	case 1:
		return s + ", 1 turns values into data"
	}
	return s + ", " + words.Number(int64(used)) + " turn values into data"
}

// typeRows has a row for the versions of an object that come from the same place, and leaves
// out what is built in where an uploaded definition hides it.
func typeRows(list []listedType, c words.Clock) (rows []typeRow) {
	seen := map[string]bool{}
	for _, t := range list {
		address := typeAddress(t.ObjectID, t.Version)
		if seen[address] {
			continue
		}
		seen[address] = true
		var older []named
		if n := len(rows); n > 0 && rows[n-1].Object == t.ObjectID && rows[n-1].Whose == whose(t.Origin) && rows[n-1].Name == t.Name {
			last := rows[n-1]
			older, rows = append(last.Older, named{last.Version, last.Address}), rows[:n-1]
		}
		used := words.Number(int64(t.MappedCount)) + " of " + words.Number(int64(t.ResourceCount))
		if t.MappedCount == 0 && byItself[t.ObjectID] != "" {
			used = "by itself"
		}
		rows = append(rows, typeRow{
			Older: older, Used: used,
			Name: t.Name, Address: address, Version: t.Version, Object: t.ObjectID, Whose: whose(t.Origin), Idle: t.MappedCount == 0,
			Changed: c.Moment(t.LastUpdated),
		})
	}
	return rows
}

func typeAddress(object int, version string) string {
	return Root + "types/" + strconv.Itoa(object) + "/" + version
}

// whose is from whom a definition is.
func whose(origin string) string {
	switch origin {
	case "OWN":
		return "This tenant"
	case "MANAGEMENT":
		return "Management"
	}
	return "Built in"
}
