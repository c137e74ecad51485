package fleetview

import (
	"slices"
	"strings"
	"testing"

	"dormouse/node/api"
	"dormouse/node/ui/web/words"
)

func TestTitleOfAlarmGroup(t *testing.T) {
	for want, g := range map[string]api.AlarmGroup{
		"Hot":                           {Type: "too_hot", Text: "Hot", Count: 3},
		"Door open":                     {Type: "door_open", Text: " ", Count: 1},
		"Too hot":                       {Type: "too_hot", Text: "It is 31", Count: 3, TextsDiffer: true},
		"Mapping failed: /3/0/9":        {Type: "c8y_LWM2MMappingFailed_/3/0/9", Text: "x", Count: 3, TextsDiffer: true},
		"Alarm rule “leak”, instance 1": {Type: "dormouse_Rule_leak_1", Text: "leak: Water use is 10 l.", Count: 2},
		"leak: Water use is 9.":         {Type: "dormouse_Rule_leak", Text: "leak: Water use is 9.", Count: 1},
		"Campaign 7 paused":             {Type: "dormouse_CampaignPaused_7", Text: "Campaign 7, Spring: The campaign was paused.", Count: 1},
	} {
		if got, _ := alarmGroupTitle(&g); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

func TestNamesOfAlarmTypes(t *testing.T) {
	for kind, want := range map[string]string{
		"c8y_UnavailabilityAlarm":   "Unavailability alarm",
		"c8y_LWM2MSendRejected":     "Send rejected",
		"dormouse_CampaignPaused_7": "Campaign 7 paused",
		"dormouse_Rule_leak":        "Alarm rule “leak”",
		"c8y_LWM2MNoMappingFound":   "No mapping found",
		"too_hot":                   "too_hot",
		"c8y_":                      "c8y_",
	} {
		if got := AlarmTypeName(kind); got != want {
			t.Errorf("%s: %q, want %q", kind, got, want)
		}
	}
}

func TestSummaryCountsTheAlarmsThatItDoesNotList(t *testing.T) {
	all := api.AlarmGroups{Total: 17} // one alarm is in a group that the API has not listed
	for _, kind := range "abcdefgh" {
		all.Groups = append(all.Groups, api.AlarmGroup{Type: string(kind), Severity: "MAJOR", Count: 2})
	}
	s := SummarizeAlarms(&all, words.Clock{})
	if len(s.Rows) != MaxAlarmGroups || s.More != "5 more alarms" || s.Rows[0].Address != "/ui/alarms?severity=MAJOR&type=a" {
		t.Errorf("%+v", s)
	}
}

func TestLinkOfATypeThatNoFilterCanName(t *testing.T) {
	for _, kind := range []string{"a,b", " a"} {
		row := AlarmGroupRow(&api.AlarmGroup{Type: kind, Severity: "MAJOR", Count: 2}, "", words.Clock{})
		if row.Address != "/ui/alarms?severity=MAJOR" || row.Button != "Show major alarms" {
			t.Errorf("%q: %+v", kind, row)
		}
	}
}

func TestRowCountsTheAcknowledgedAlarms(t *testing.T) {
	for active, want := range []string{". 2 are acknowledged.", ". 1 is acknowledged.", "since 00:00."} {
		group := api.AlarmGroup{Type: "a", Severity: "MAJOR", Count: 2, Active: int64(active)}
		row := AlarmGroupRow(&group, "", words.Clock{})
		if !strings.HasSuffix(row.Text, want) {
			t.Errorf("%d active: %q, want %q", active, row.Text, want)
		}
	}
}

func TestNoAlarmAboutSilenceDisappears(t *testing.T) {
	all := api.AlarmGroups{Total: 5, Groups: []api.AlarmGroup{
		{Type: "c8y_UnavailabilityAlarm", Severity: "MAJOR", Count: 2}, {Type: "dormouse_CampaignPaused_7", Count: 1},
		{Type: "dormouse_CampaignPaused_70", Count: 1}, {Type: "leak", Count: 1},
	}}
	rowsOf := func(states map[string]int64) []ProblemRow {
		return DeviceProblemRows(&api.Census{By: map[string]map[string]int64{"state": states}})
	}
	rows := rowsOf(map[string]int64{"lost": 3, "late": 1})
	rest := MergeAlarms(&all, rows, 7)
	if rest.Total != 2 || !slices.Equal(rest.Groups, all.Groups[2:]) {
		t.Errorf("with lost devices and campaign 7, %+v remains", rest)
	}
	own := AlarmGroupRow(&all.Groups[0], "", words.Clock{})
	links := rows[0].Alarms
	if len(links) != 1 || links[0].Name != "2 major alarms about silence" || links[0].Address != own.Address || rows[1].Alarms != nil {
		t.Errorf("the rows are %+v", rows)
	}
	rest = MergeAlarms(&all, rowsOf(map[string]int64{"late": 1}))
	if rest.Total != 5 || !slices.Equal(rest.Groups, all.Groups) {
		t.Errorf("without lost devices and campaigns, %+v remains", rest)
	}
}
