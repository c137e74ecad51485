package groups

import (
	"strings"
	"testing"

	"dormouse/node/service/groups"
	"dormouse/node/ui/web/webtest"
)

var north = groups.TableRow{
	Location: groups.Location{ID: "1", Name: "<North>"}, Subgroups: 1, Devices: 3,
	States: map[string]int64{"late": 1, "asleep": 2, "lost": 0}, Alarms: map[string]int64{"major": 2, "minor": 0},
}

func TestTreeLinksEachCountToItsList(t *testing.T) {
	harbour := groups.TableRow{Location: groups.Location{ID: "2", Name: "Harbour"}, Level: 1, Subgroups: 4}
	for canReadAlarms, alarmLink := range map[bool]string{
		true: `href="/ui/alarms?group=1&amp;severity=MAJOR"`, false: `href="/ui/devices?q=groupid%3A1&#43;alarm%3Amajor"`,
	} {
		var page strings.Builder
		rows := newRows([]groups.TableRow{north, harbour}, canReadAlarms)
		if err := webtest.RenderPart(&page, "group-tree", tree{Rows: rows}); err != nil {
			t.Fatal(err)
		}
		for _, want := range []string{
			`href="/ui/groups/1">&lt;North&gt;</a></div>`, `href="/ui/devices?q=groupid%3A1">3 devices`,
			`href="/ui/devices?q=groupid%3A1&#43;state%3Alate"`, alarmLink, `<i></i><div><a class="name" href="/ui/groups/2">`,
			"4 subgroups",
		} {
			if !strings.Contains(page.String(), want) {
				t.Errorf("the tree lacks %s:\n%s", want, page.String())
			}
		}
		if strings.Contains(page.String(), "Lost") || strings.Contains(page.String(), "Minor") {
			t.Errorf("the tree shows a count of zero:\n%s", page.String())
		}
	}
}

func TestDescribeGroup(t *testing.T) {
	for want, group := range map[string]groups.TableRow{
		"3 devices, 1 late or lost. 2 open alarms.": north,
		"1 device. No open alarms.":                 {Devices: 1},
		"This group has no devices.":                {},
	} {
		if got := describeGroup(&group); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
