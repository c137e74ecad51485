// Package alarms has the alarm lists of a device and of the fleet, and the pages of alarm rules.
package alarms

import (
	"embed"

	"dormouse/node/api/access"
	"dormouse/node/service/alarmrules"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/web"
)

//go:embed *.html
var templates embed.FS

// Area returns the pages and menu items of this package.
func Area() web.Area {
	ruleForm := web.Page{Show: showRuleForm, FormTimeout: alarmrules.PreviewTime + web.PageTimeout,
		Actions: map[string]web.FormAction{
			"preview": web.ShowFormAgain, "record": recordForRule, "save": web.StoringSelection(web.ChangeAction(saveRule), "filter"),
		}}
	actions := map[string]web.FormAction{"unshelve": endShelf}
	return web.Area{
		Templates: templates,
		Pages: map[string]web.Page{
			// Rule names cannot begin with an underscore, so "_new" cannot conflict with the page of a rule.
			"alarms/rules/_new":        ruleForm,
			"alarms/rules/{rule}/edit": ruleForm,
			"alarms/rules":             {Show: showAlarmRules, Actions: actions},
			"alarms/rules/{rule}":      {Show: showAlarmRule, Actions: actions},
			"alarms/rules/{rule}/shelve": {
				Show: showShelveForm, Actions: map[string]web.FormAction{"shelve": web.ChangeAction(shelveRule)},
			},
			"alarms/rules/{rule}/remove": web.ConfirmationPage(confirmRemoveRule, removeRule),
			"devices/{id}/alarms": {
				InScope: true, Show: deviceview.WithHeader("alarms", showAlarms), Actions: listActions(acknowledgeAlarmsOfDevice),
			},
			"alarms":      {InScope: true, Show: showFleetAlarms, Actions: listActions(setStatusOfMatchingAlarms("ACKNOWLEDGED"))},
			"alarms.csv":  {Send: sendAlarmFile("csv"), InScope: true},
			"alarms.xlsx": {Send: sendAlarmFile("xlsx"), InScope: true},
			"alarms/clear": {InScope: true, Show: confirmClearAlarms, Actions: map[string]web.FormAction{
				"confirm": web.RequireTypedCount(setStatusOfMatchingAlarms("CLEARED")),
			}},
		},
		MainMenu: web.Menu{
			{
				Order: 30, Name: "Alarms", Address: "alarms", Needs: access.DataRead, Icon: "alarm", Section: "alarms",
				OnPhone: true,
			},
		},
		SearchItems: web.Menu{
			{
				Order: 31, Name: "Alarm rules", Address: "alarms/rules", Needs: web.DataPermissions,
				Keywords: "threshold limit geofence shelve",
			},
		},
		DeviceTabs: web.Menu{
			{Order: 30, Section: "Alarms", Name: "Alarms", Address: "alarms", Needs: access.DataRead},
		},
	}
}

// listActions returns the actions of a list of alarms.
func listActions(acknowledgeAll web.FormAction) map[string]web.FormAction {
	return map[string]web.FormAction{
		"ack": setAlarmStatus("ACKNOWLEDGED"), "reopen": setAlarmStatus("ACTIVE"), "clear": setAlarmStatus("CLEARED"),
		"ackticked": setStatusOfTickedAlarms("ACKNOWLEDGED"), "clearticked": setStatusOfTickedAlarms("CLEARED"),
		"reopenticked": setStatusOfTickedAlarms("ACTIVE"), "ackall": acknowledgeAll,
	}
}
