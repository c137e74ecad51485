package groupedit

import (
	"fmt"
	"strings"
	"testing"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/service/groups"
)

// sample has the group Pier below two parents, and three groups named Harbour.
var sample = Tree(groups.NewTableTree(map[ids.Object]groups.Group{
	1: {Name: "North"},
	2: {Name: "Harbour", Parents: []ids.Object{1}},
	3: {Name: "Pier", Parents: []ids.Object{2, 5}},
	4: {Name: "Süd", Parents: []ids.Object{3}},
	5: {Name: "South"},
	6: {Name: "Harbour", Parents: []ids.Object{5}},
	7: {Name: "1"},
	8: {Name: "South", Parents: []ids.Object{1}},
}).Table(groups.TableQuery{Depth: groups.AllLevels, Size: 50}, nil).Groups)

func TestFind(t *testing.T) {
	for text, want := range map[string]string{
		"North": "1", " north ": "1", "/North / Harbour/": "2", "south/harbour": "6", "Pier": "3", "Harbour/Pier": "3",
		"Su\u0308d": "4", "South": "5", "North/South": "8", "6": "6", "1": "7",
		"Harbour": "2 groups match “Harbour”. Specify the full path or the ID: North/Harbour (ID 2), South/Harbour (ID 6).",
		"our":     "There is no group “our”.",
		"/":       "There is no group “/”.",
	} {
		group, err := sample.Find(text)
		if got := group.ID; err == nil && got != want || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %s, %v; want %s", text, got, err, want)
		}
	}
}

func TestChanges(t *testing.T) {
	group := func(id string) groups.Location {
		g, _ := sample.ByID(id)
		return g
	}
	describe := func(requests []Request, err error) string {
		if err != nil {
			return err.Error()
		}
		var steps []string
		for _, r := range requests {
			step := fmt.Sprint(r.Method, " ", strings.TrimPrefix(r.Path, platform.ObjectsPath+"/"), " ", string(platform.Encode(r.Body)))
			steps = append(steps, strings.TrimSuffix(step, " null"))
		}
		return strings.Join(steps, "; ") + "."
	}
	for _, c := range []struct{ name, got, want string }{
		{"rename", describe(sample.Rename(group("2"), " Docks ")), `PUT 2 {"name":"Docks"}.`},
		{"rename like a sibling", describe(sample.Rename(group("3"), "Harbour")), "“South/Harbour” already exists"},
		{"rename with a slash", describe(sample.Rename(group("2"), "a/b")), "contain a slash"},
		{"move", describe(sample.Move(group("3"), group("1"))),
			`POST 1/childAssets {"managedObject":{"id":"3"}}; PUT 3 {"type":"c8y_DeviceSubgroup"}; ` +
				"DELETE 2/childAssets/3; DELETE 5/childAssets/3."},
		{"move to the present parent", describe(sample.Move(group("2"), group("1"))), `PUT 2 {"type":"c8y_DeviceSubgroup"}.`},
		{"move to the top", describe(sample.Move(group("2"), groups.Location{})),
			`PUT 2 {"type":"c8y_DeviceGroup"}; DELETE 1/childAssets/2.`},
		{"move into itself", describe(sample.Move(group("1"), group("1"))), "cannot be moved into itself"},
		{"move below itself", describe(sample.Move(group("5"), group("4"))), "cannot be moved into itself"},
		{"move beside a namesake", describe(sample.Move(group("2"), group("5"))), "“South/Harbour” already exists"},
		{"remove", describe(sample.Remove(group("5"))), `PUT 6 {"type":"c8y_DeviceGroup"}; DELETE 5?cascade=false.`},
		{"remove above a namesake of a topmost group", describe(sample.Remove(group("1"))), "its subgroup “South” would"},
	} {
		if !strings.Contains(c.got, c.want) {
			t.Errorf("%s: %s\nwant %s", c.name, c.got, c.want)
		}
	}
}
