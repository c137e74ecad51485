package app_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/app/apptest"
	"dormouse/node/service/consumption"
)

// addHalfHourMeter adds a meter that has reported 10 litres at the end of each of the first half hours of 25 October
// 2026 in Berlin. That day has 50 half hours.
func (c caller) addHalfHourMeter(name string, readings int) (id string) {
	c.t.Helper()
	id = c.post(platform.RegistrationsPath, `{"endpointId":%q,"securityMode":"NO_SEC"}`, name)
	var list []string
	for i := range readings {
		at := time.Date(2026, 10, 24, 22, 30*(i+1), 0, 0, time.UTC).Format(time.RFC3339)
		list = append(list, fmt.Sprintf(`{"source":{"id":%q},"time":%q,"type":"water","W":{"use":{"value":10,"unit":"l"}}}`, id, at))
	}
	if readings > 0 {
		c.do(http.MethodPost, platform.MeasurementsPath, `{"measurements":[`+strings.Join(list, ",")+`]}`)
	}
	return id
}

// North contains n1, g and the subgroup Harbour with n2. South contains n2 and s1.
func TestConsumptionOnThreeNodes(t *testing.T) {
	suite.Integration(t)
	t.Parallel() // it waits more than it works
	a, b, third := threeWithDevice(t)
	a.settled()
	c := caller{t, a.api}
	c.post(platform.RetentionPath, `{"maximumAge":3650}`)
	for _, m := range []*mate{b, third} {
		m.answers(platform.RetentionPath, http.StatusOK, `"maximumAge":3650`)
	}
	n1, n2 := c.addHalfHourMeter("n1", 50), c.addHalfHourMeter("n2", 48)
	s1, g := c.addHalfHourMeter("s1", 7), c.addHalfHourMeter("g", 0)
	north, south := c.addGroup("North", n1, g, c.addGroup("Harbour", n2)), c.addGroup("South", n2, s1)
	c.do(http.MethodPut, platform.ObjectsPath+"/"+n1, `{"dormouse_Attributes":{"customer":"004711"}}`)

	const day = "?series=W.use&unit=l&kind=interval&interval=30m&period=day&dateFrom=2026-10-25&dateTo=2026-10-26&timeZone=Europe/Berlin"
	const northTotal = `"period":"2026-10-25","value":980,"unallocated":0,"devices":3,"complete":1,"incomplete":1,"missing":1}`
	for _, m := range []*mate{a, b, third} {
		m.answers(consumption.Path+day+"&q=group:North", http.StatusOK, `"totals":[{`+northTotal)
		m.answers(consumption.Path+day+"&by=group", http.StatusOK, `"name":"North",`+northTotal)
		m.answers(consumption.Path+day+"&by=group", http.StatusOK, `"totals":[{"period":"2026-10-25","value":1050,`)
		m.answers(consumption.Path+day+"&by=group&parent="+north, http.StatusOK, `"name":"Harbour","period":"2026-10-25","value":480,`)
		m.answers(consumption.ExportPath+day, http.StatusOK, ",n1,2026-10-25,500,l,0,50,50,,004711\r\n"+n2+",n2,2026-10-25,480,l,0,48,50,gap,\r\n")
	}
	wantText(t, b.tell(strings.Fields("consumption --group North --kind interval --since 2026-10-25 --until 2026-10-26 --period day --zone Europe/Berlin")...),
		"n2      2026-10-25  480 l  -            48 of 50  gap")

	// A user who is limited to North learns nothing about South, and nothing about s1.
	c.post("/user/management/users", `{"userName":"ann","password":"a word that nobody guesses","accessRoles":["reader"],"deviceGroups":[%q]}`, north)
	ann := b.api.As("management/ann", "a word that nobody guesses")
	for address, want := range map[string]string{
		consumption.Path + day: `"totals":[{` + northTotal, consumption.Path + day + "&by=group": `"totals":[{` + northTotal,
		consumption.ExportPath + day + "&by=group": ",North,2026-10-25,980,", consumption.ExportPath + day: ",n2,",
		consumption.SeriesPath: `{"devices":3,"sampled":3,"series":[{"series":"W.use","unit":"l",` +
			`"doubt":"The readings do not show clearly whether they are running totals.","interval":"30m","devices":2}]}`,
	} {
		check(t, apptest.Eventually(func() error { // the node may not know the user yet
			reply, err := ann.Expect(http.StatusOK, http.MethodGet, address, "")
			if body := string(reply.Body); err == nil && (!strings.Contains(body, want) || strings.Contains(body, "South") || strings.Contains(body, s1)) {
				t.Errorf("%s: %s", address, body)
			}
			return err
		}))
	}
	for _, address := range []string{
		consumption.Path + day + "&by=group&parent=" + south, consumption.Path + day + "&source=" + s1,
		consumption.ExportPath + day + "&source=" + s1, consumption.SeriesPath + "?source=" + s1,
	} {
		caller{t, ann}.expectStatus(http.StatusNotFound, http.MethodGet, address, "")
	}

	// The meter s2 takes over after the last reading of s1, so South gets 7 readings from one and 43 from the other.
	c.addHalfHourMeter("s2", 50)
	for _, m := range []*mate{a, b, third} {
		m.tell(strings.Fields("devices replace s1 s2 --at 2026-10-25T01:30:00Z --confirm drop-consumption")...)
		m.answers(consumption.Path+day+"&by=group", http.StatusOK,
			`"name":"South","period":"2026-10-25","value":980,"unallocated":0,"devices":3,"complete":1,"incomplete":2,"missing":0}`)
		if queued := m.tell("ask", "--group", "South", "--no-wait", "read /3"); strings.Contains(queued, "s1") || !strings.Contains(queued, "s2") {
			t.Errorf("the group's command must go to the new meter instead of the old one:\n%s", queued)
		}
		m.answers(consumption.Path+day, http.StatusOK, `"flags":["installed","excluded"]`)
		m.answers(platform.DevicesPath+"?q=s1", http.StatusOK, `"replacedAt":"2026-10-25T01:30:00Z"`)
		m.tell("devices", "undo-replace", "s1")
		m.answers(consumption.Path+day+"&by=group", http.StatusOK, `"name":"South","period":"2026-10-25","value":550,`)
	}
}
