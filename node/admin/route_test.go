package admin

import (
	"dormouse/node/api/access/accesstest"
	"dormouse/node/service/fleet/fleettest"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"
)

type lampPlace struct {
	Room string `json:"room"`
}

type lamp struct {
	*lampPlace
	ID      int64          `json:"id,string"`
	Watts   []float64      `json:"watts,omitempty"`
	Since   time.Time      `json:"since,omitzero"`
	Counts  map[string]int `json:"counts"`
	Picture []byte         `json:"picture,omitempty"`
	Secret  string         `json:"-"`
}

func lampRoute() route {
	list := func(http.ResponseWriter, *http.Request) (answer, error) { return jsonAnswer("", lamp{}, nil) }
	return route{id: "listLamps", method: "GET", path: "/lamps", serve: authenticated(list), scope: denied, area: "lamps", summary: "List lamps",
		parameters: []parameter{{name: "room", schema: tree{"type": "string"}, filter: true}},
		answer:     schemaOf[lamp]("Lamp", notes{"watts": "By hour."}).enum("room", "hall attic")}
}

func handlerWith(t *testing.T, routes ...route) http.Handler {
	set := RouteSet{func(*site) []route { return routes }}
	return NewHandler(Options{Access: accesstest.Everybody{}, Backend: fleettest.New(t).Backend, Routes: []RouteSet{set}})
}

// One declaration gives a feature its route, the checks of its parameters, and its description.
func TestRouteSetOfANewFeature(t *testing.T) {
	h := handlerWith(t, lampRoute())
	get := func(path string) *httptest.ResponseRecorder {
		w := httptest.NewRecorder()
		h.ServeHTTP(w, httptest.NewRequest("GET", "http://localhost"+path, nil))
		return w
	}
	for path, want := range map[string]int{"/lamps?room=hall": 200, "/lamps?Room=hall": 400, "/inventory/managedObjects?room=hall": 400} {
		if w := get(path); w.Code != want {
			t.Errorf("%s: %d %s, want %d", path, w.Code, w.Body, want)
		}
	}
	var document struct {
		Paths      map[string]map[string]struct{ OperationID string }
		Components struct{ Schemas map[string]json.RawMessage }
	}
	if err := json.Unmarshal(get(DocumentPath).Body.Bytes(), &document); err != nil {
		t.Fatal(err)
	}
	const want = `{"properties":{"counts":{"additionalProperties":{"type":"integer"},"type":"object"},"id":{"type":"string"},` +
		`"picture":{"contentEncoding":"base64","type":"string"},"room":{"enum":["hall","attic"],"type":"string"},` +
		`"since":{"format":"date-time","type":"string"},` +
		`"watts":{"description":"By hour.","items":{"format":"double","type":"number"},"type":"array"}},"required":["id","counts"],"type":"object"}`
	if got := string(document.Components.Schemas["Lamp"]); got != want || document.Paths["/lamps"]["get"].OperationID != "listLamps" {
		t.Errorf("the document has %v and\n%s, want\n%s", document.Paths["/lamps"], got, want)
	}
}

func TestFaultyDeclarationsPanic(t *testing.T) {
	unguarded, slow := lampRoute(), lampRoute()
	unguarded.serve, slow.method, slow.limit = guarded{}, "PUT", noTimeout
	for want, declare := range map[string]func(){
		"needs an id, a summary, an area and a handler":                  func() { handlerWith(t, unguarded) },
		"is declared twice":                                              func() { handlerWith(t, lampRoute(), lampRoute()) },
		"the same area and limit as the other routes with the same path": func() { handlerWith(t, lampRoute(), slow) },
		"has no field volts":                                             func() { schemaOf[lamp]("Lamp", notes{"volts": "Gone."}) },
		"has no schema Lamp":                                             func() { components{}.use(shared("Lamp")) },
		"two schemas are called Lamp":                                    func() { components{"Lamp": tree{}}.use(lampRoute().answer) },
	} {
		func() {
			defer func() {
				if got := fmt.Sprint(recover()); !strings.HasSuffix(got, want) {
					t.Errorf("the panic is %q, want %q", got, want)
				}
			}()
			declare()
		}()
	}
}
