package admin_test

import (
	"strings"
	"testing"

	"dormouse/node/admin"
	"dormouse/node/core/system"
	"dormouse/node/service/campaigns/campaignstest"
	"dormouse/node/service/login"
	"dormouse/node/service/schedules"
	"dormouse/node/service/selections/selectionstest"
)

const nightlySchedule = `{"name":"nightly","command":"read /3/0/9","filter":"*","cron":"30 2 * * *"}`

func init() {
	features["ScheduleRoutes"] = feature{
		declared: admin.ScheduleRoutes(nil),
		serve: func(t *testing.T, group *system.Group) admin.RouteSet {
			bulk, _ := campaignstest.New(t).Start()
			return admin.ScheduleRoutes(schedules.New(schedules.Options{
				Selections: selectionstest.WithGroups(nil),
				Group:      group, Bulk: bulk, Users: login.New(login.Options{Group: group}),
			}))
		},
		populate: func(w *world, route string) map[string]string {
			if strings.Contains(route, schedules.Path) {
				w.want(201, "POST", schedules.Path, nightlySchedule)
			}
			return map[string]string{"schedule": "nightly"}
		},
	}
	openWhenFull = append(openWhenFull, "PUT /{schedule}", "POST /runs") // the quota applies to each operation of a run
}

func TestAScheduleIsConfirmedWhenItIsSaved(t *testing.T) {
	w, _ := inhabited(t, schedules.Path)
	one := schedules.Address("nightly")
	w.want(200, "PUT", one, w.want(200, "GET", one, "").body)
	w.want(200, "PUT", one, `{"filter":"-endpoint:misspelt"}`)
	w.want(409, "PUT", one, `{"command":"execute /3/0/4"}`)
	w.want(400, "POST", one+"/runs", `{"filter":"*"}`)
	w.want(404, "POST", schedules.RunsAddress("other"), "")
}
