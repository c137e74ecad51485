package admin

import (
	"cmp"
	"net/http"
	"slices"
	"strings"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api/access"
	"dormouse/node/service/groups"
	"dormouse/node/service/traffic"
)

// trafficSource returns the source of a tenant's rankings.
type trafficSource func(tenant string) traffic.Source

// TrafficRoutes returns the API route that ranks devices by their traffic.
func TrafficRoutes(of func(tenant string) traffic.Source) RouteSet {
	return RouteSet{func(*site) []route {
		return inArea("lwm2m", []route{
			{id: "rankTraffic", method: "GET", path: platform.TrafficPath, serve: need(access.InventoryRead, trafficSource(of).get), scope: filtered, selects: byQ,
				summary: "Rank the devices that match a search filter by their traffic", query: "q",
				parameters: trafficParameters, answer: trafficSchema},
		})
	}}
}

var trafficOrders = append(traffic.CounterNames(), traffic.ByID)

var trafficParameters = []parameter{
	{name: "by", schema: tree{"type": "string", "enum": trafficOrders},
		description: "The counter whose highest values come first. The default is bytes. To read all devices, use id together with after."},
	{name: "month", schema: tree{"type": "string", "enum": []string{"this", "last"}}, description: "The calendar month, in UTC. The default is this."},
	{name: "pageSize", schema: tree{"type": "integer", "minimum": 1, "maximum": traffic.MaxLimit}, description: "The number of devices. The default is 20."},
	{name: "after", schema: tree{"type": "string"}, description: "The ID of the last device of the previous page. It requires by=id."},
}

var trafficSchema = schemaOf[traffic.Ranking]("TrafficRanking", notes{
	"count":           "The number of devices that match the filter.",
	"devices.traffic": "The bytes are those of the UDP payloads or of the TCP stream, including DTLS and TLS.",
})

func (of trafficSource) get(_ http.ResponseWriter, r *http.Request) (answer, error) {
	q := parseQuery(r.URL.RawQuery)
	search := q.permittedSearch(r)
	if q.err == nil {
		search, q.err = groups.ParseSelection("Correct the filter first: ", q.text("q"))
	}
	query := q.trafficQuery()
	if q.err != nil {
		return answer{}, q.err
	}
	source, err := narrowed(r, of)
	if err != nil {
		return answer{}, err
	}
	ranking, err := source.RankTraffic(r.Context(), search, query)
	return jsonAnswer("", ranking, err)
}

func (p *parameters) trafficQuery() (q traffic.Query) {
	q.By = cmp.Or(p.text("by"), trafficOrders[0])
	if !slices.Contains(trafficOrders, q.By) {
		p.reject("by", "it must be one of %s", strings.Join(trafficOrders, ", "))
	}
	month := cmp.Or(p.text("month"), "this")
	if month != "this" && month != "last" {
		p.reject("month", "it must be this or last")
	}
	q.IsLastMonth = month == "last"
	q.Limit = int(p.integer("pageSize", 20, 1, traffic.MaxLimit))
	if text := p.text("after"); text != "" {
		var err error
		q.After, err = ids.ParseObject(text)
		if err != nil || q.By != traffic.ByID {
			p.reject("after", "it must be the ID of a device, and requires by=id")
		}
	}
	return q
}
