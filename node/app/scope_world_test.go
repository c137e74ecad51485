package app_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	simulated "dormouse/bench/device"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
)

// foreignMarker is part of every text that is planted in data outside Ann's scope. It is compared in lower case.
const foreignMarker = "south"

const (
	agentRoot = "/service/lwm2m-agent"
	usersPath = "/user/management/users"
	annsPath  = usersPath + "/ann"
)

// scopeWorld is a tenant with an operator, Ann, who is limited to the group North. Each device has one major alarm.
//
//	Southland ─┬─ North ── n1, the gateway g, and Harbour ── n2
//	           └─ South ── n2, s1, and the end device e of g
//
// Southland is outside Ann's scope, like South. The devices n1 and s1 are online, and n2 has never connected.
type scopeWorld struct {
	t     *testing.T
	nodes []node
	admin *apptest.API
	ann   *apptest.API
	id    map[string]string // the IDs of the groups and devices, by the names above
	alarm map[string]string // the IDs of the alarms, by device
}

// foreignEndpoint is the endpoint name of the device s1.
const foreignEndpoint = "south-s1"

func newScopeWorld(t *testing.T, nodes ...node) *scopeWorld {
	if len(nodes) == 0 {
		nodes = []node{start(t, settings(t.TempDir()), app.Options{})}
	}
	n := nodes[0]
	d := &scopeWorld{t: t, nodes: nodes, admin: n.api, id: map[string]string{}, alarm: map[string]string{}}
	for name, endpoint := range map[string]string{"n1": "n1", "s1": foreignEndpoint} {
		online := n.device(t, endpoint)
		_, err := online.Send(lwm2m.Node{Path: lwm2m.NewPath(3, 0, 3), Value: lwm2m.String("firmware of " + endpoint)})
		check(t, err)
		d.id[name] = n.object(t, online).ID.String()
	}
	d.id["n2"] = d.register("n2", "")
	d.startGateway()
	d.do(http.StatusOK, "PUT", objectPath(d.id["e"]), `{"name":"southern sensor"}`)
	for _, name := range []string{"Southland", "North", "Harbour", "South"} {
		d.id[name] = d.create(platform.ObjectsPath, `{"name":"`+name+`","type":"c8y_DeviceGroup","c8y_IsDeviceGroup":{}}`)
	}
	for group, members := range map[string]string{"Southland": "North South", "North": "n1 g Harbour", "Harbour": "n2", "South": "n2 s1 e"} {
		for member := range strings.FieldsSeq(members) {
			d.assign(d.id[group], d.id[member])
		}
	}
	for device, word := range map[string]string{"n1": "north", "n2": "north", "g": "north", "s1": foreignMarker, "e": foreignMarker} {
		d.alarm[device] = d.raise(d.id[device], word)
	}
	d.ann = d.addUser("ann", `["`+d.id["North"]+`"]`)
	return d
}

// startGateway runs the simulated gateway g with one end device until the test ends.
func (d *scopeWorld) startGateway() {
	options := simulated.FleetOptions{Address: d.nodes[0].CoAP()[0].String(), Name: "g", Grace: time.Millisecond}
	options.EndDevices = 1
	done := make(chan error)
	go func() { done <- simulated.RunFleet(d.t.Context(), options, io.Discard) }()
	d.t.Cleanup(func() { <-done })
	for name, endpoint := range map[string]string{"g": "g", "e": "g/urn:dev:g:0"} {
		check(d.t, apptest.Eventually(func() (err error) {
			d.id[name], err = d.lookUp(endpoint)
			return err
		}))
	}
}

func (d *scopeWorld) lookUp(endpoint string) (id string, err error) {
	var found struct{ ManagedObject struct{ ID string } }
	r, err := d.admin.Expect(http.StatusOK, "GET", platform.ExternalIDAddress(platform.Serial, endpoint), "")
	if err == nil {
		err = json.Unmarshal(r.Body, &found)
	}
	return found.ManagedObject.ID, err
}

func objectPath(id string) string { return platform.ObjectsPath + "/" + id }

// do sends a request as the administrator.
func (d *scopeWorld) do(status int, method, path, body string) string {
	d.t.Helper()
	return d.as(d.admin, status, method, path, body)
}

func (d *scopeWorld) as(user *apptest.API, status int, method, path, body string) string {
	d.t.Helper()
	return string(must[apptest.Reply](d.t)(user.Expect(status, method, path, body)).Body)
}

// create posts an item as the administrator, and returns the item's ID.
func (d *scopeWorld) create(path, body string) string {
	d.t.Helper()
	var item struct{ ID string }
	check(d.t, json.Unmarshal([]byte(d.do(http.StatusCreated, "POST", path, body)), &item))
	return item.ID
}

// register adds a device that never connects, and puts it into the group with the given path, unless that is "".
func (d *scopeWorld) register(endpoint, groupPath string) (id string) {
	d.t.Helper()
	body := map[string]string{"endpointId": endpoint, "securityMode": "NO_SEC"}
	if groupPath != "" {
		body["path"] = groupPath
	}
	d.do(http.StatusCreated, "POST", registrations, string(must[[]byte](d.t)(json.Marshal(body))))
	return must[string](d.t)(d.lookUp(endpoint))
}

func (d *scopeWorld) assign(group, member string) {
	d.t.Helper()
	d.do(http.StatusCreated, "POST", objectPath(group)+"/childAssets", `{"managedObject":{"id":"`+member+`"}}`)
}

// reportOf returns the body of a measurement, event or alarm of a source, with further fields.
func reportOf(source, kind, fields string) string {
	return fmt.Sprintf(`{"source":{"id":%q},"time":%q,"type":%q,%s}`, source, time.Now().Add(-time.Minute).UTC().Format(time.RFC3339), kind, fields)
}

// raise creates a major alarm whose type and text contain the word, and returns its ID.
func (d *scopeWorld) raise(source, word string) string {
	d.t.Helper()
	return d.create(platform.AlarmsPath, reportOf(source, word+"_Leak", `"severity":"MAJOR","text":"Leak in the `+word+`"`))
}

// addUser creates an operator with the given JSON value of deviceGroups, and waits until all nodes know the user.
func (d *scopeWorld) addUser(name, deviceGroups string) *apptest.API {
	d.t.Helper()
	d.do(http.StatusCreated, "POST", usersPath,
		`{"userName":"`+name+`","password":"`+annsWord+`","accessRoles":["operator"],"deviceGroups":`+deviceGroups+`}`)
	for _, n := range d.nodes {
		check(d.t, apptest.Eventually(func() error {
			_, err := n.api.Expect(http.StatusOK, "GET", usersPath+"/"+name, "")
			return err
		}))
	}
	return d.admin.As("management/"+name, annsWord)
}

// countDevices returns the number of devices that a user's search counts, once all shards have been read.
func (d *scopeWorld) countDevices(user *apptest.API) int {
	d.t.Helper()
	var census struct {
		Total, Counting int
		Missing         []any
	}
	check(d.t, apptest.Eventually(func() error {
		census.Counting, census.Missing = 0, nil
		check(d.t, json.Unmarshal([]byte(d.as(user, http.StatusOK, "GET", platform.DevicesPath+"/count", "")), &census))
		if census.Counting > 0 || census.Missing != nil {
			return fmt.Errorf("the count has gaps: %+v", census)
		}
		return nil
	}))
	return census.Total
}

// wantNothingForeign reports a response that contains the marker or the ID of a foreign object.
func (d *scopeWorld) wantNothingForeign(request, response string) {
	d.t.Helper()
	// The descriptions of bounding boxes and of latitudes contain the marker too.
	harmless := strings.NewReplacer("west,south", "", "west, south", "", "south is negative", "")
	response = harmless.Replace(strings.ToLower(response))
	for _, foreign := range []string{foreignMarker, d.id["Southland"], d.id["South"], d.id["s1"], d.id["e"]} {
		if at := strings.Index(response, foreign); at >= 0 {
			d.t.Errorf("%s reveals %s: …%s…", request, foreign, response[max(at-150, 0):min(at+100, len(response))])
		}
	}
}
