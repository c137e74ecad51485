package admin

import (
	"net/http"

	"dormouse/node/api/access"
	"dormouse/node/ops/clock"
)

const confirmationExample = `{"time":"2027-01-15"}`

// ClockRoutes returns the API routes that show and confirm the time that maintenance follows.
func ClockRoutes(service clock.API) RouteSet {
	show := func(http.ResponseWriter, *http.Request) (answer, error) { return jsonAnswer("", service.Status(), nil) }
	confirm := func(w http.ResponseWriter, r *http.Request, c clock.Confirmation) (answer, error) {
		if err := service.Confirm(r.Context(), c); err != nil {
			return answer{}, err
		}
		return show(w, r)
	}
	return RouteSet{func(*site) []route {
		return inArea("cluster", []route{
			{id: "getClock", method: "GET", path: clock.Path, serve: need(access.Backup, show), scope: denied, // a backup checks the clock
				summary: "Show this node's clock, and the maintenance time by which it deletes old data", answer: clockSchema},
			{id: "confirmClock", method: "POST", path: clock.ConfirmPath, serve: operate(withJSON(confirm)), scope: denied,
				summary: "Confirm that this node's clock is right. All nodes then delete the data that has expired by that time",
				body:    confirmationSchema, example: confirmationExample, answer: clockSchema, audit: "clock.confirmed"},
		})
	}}
}

var (
	clockSchema = schemaOf[clock.Status]("Clock", notes{
		"time":              "The node's wall clock.",
		"maintenanceTime":   "The time against which the age of data is measured.",
		"differenceSeconds": "How far the wall clock is ahead of the time that the node trusts. It is negative if the wall clock is behind.",
		"trusted":           "Whether the difference is at most one hour.",
	})
	confirmationSchema = schemaOf[clock.Confirmation]("ClockConfirmation", notes{
		"time": "Today's date as YYYY-MM-DD, or the current time as in RFC 3339. It must agree with the node's clock.",
	})
)
