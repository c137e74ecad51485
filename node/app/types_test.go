package app_test

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/api"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
)

// define uploads the definition of Temperature, and makes measurements of its value.
func define(t *testing.T, caller *apptest.API) {
	t.Helper()
	file := model.AppendDDF(nil, []*model.Object{model.Core().Object(temperature.Object(), lwm2m.V1_0)})
	must[apptest.Reply](t)(caller.Expect(http.StatusCreated, http.MethodPost, api.ProtocolsPath, string(file)))
	must[apptest.Reply](t)(caller.Expect(http.StatusOK, http.MethodPut, api.ProtocolsPath+"/3303/resources/5700",
		`{"measurement":{"type":"c8y_Temperature","series":"c8y_Temperature.T","unit":"C"},"validation":[]}`))
}

// measured are the temperatures that a node lists, in their order.
func measured(api *apptest.API) (all []int, err error) {
	err = api.Each(platform.MeasurementsPath+"?pageSize=2000&type=c8y_Temperature", platform.MeasurementsList, func(item []byte) error {
		m, err := platform.ParseMeasurement(item)
		if err != nil {
			return err
		}
		var v int
		_, err = fmt.Sscan(m.Values[0].String(), &v)
		all = append(all, v)
		return err
	})
	slices.Sort(all)
	return all, err
}

// TestDeviceTypes: a device that has registered says values, an object is defined, and its
// next values are measurements, at once. The node is killed amid them: none is missing, none
// is there twice.
func TestDeviceTypes(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	data := t.TempDir()
	p := must[*process](t)(launch(t, data))
	addresses := p.addresses()
	api := apptest.NewAPI(p.http)
	defer api.Close()
	d := device(t, p.coap, "boiler")
	say := func(v int) error {
		code, err := d.Send(lwm2m.Node{Path: temperature, Value: lwm2m.Float(float64(v))})
		if err == nil && code != coap.Changed {
			err = fmt.Errorf("Send of %d: %s", v, code)
		}
		return err
	}
	check(t, say(1000)) // nobody knows what it is
	define(t, api)
	check(t, say(0))
	check(t, apptest.Eventually(func() error {
		begun := time.Now()
		if all, err := measured(api); err != nil || !slices.Equal(all, []int{0}) {
			t.Fatalf("measured %v: %v", all, err) // the first look must show it
		}
		return noLaterThan(time.Second, begun)
	}))
	const most = 150
	done, half := make(chan error, 1), make(chan struct{})
	go func() {
		for v := 1; v < most; v++ {
			if v == most/2 {
				close(half)
			}
			if err := say(v); err != nil {
				done <- err
				return
			}
		}
		done <- nil
	}()
	select {
	case <-half:
	case err := <-done:
		t.Fatal(err)
	}
	check(t, p.kill())
	p = relaunch(t, data, addresses)
	check(t, <-done)
	all, err := measured(api)
	check(t, err)
	want := make([]int, most)
	for i := range want {
		want[i] = i
	}
	if !slices.Equal(all, want) {
		t.Errorf("%d measurements, want %d: %v", len(all), most, all)
	}
	check(t, p.stop())
}

// TestDeviceTypesOfCluster: what is defined at one node holds at the others, for their
// devices and for what they answer.
func TestDeviceTypesOfCluster(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	first := start(t, memberOf(t.TempDir(), "a"), app.Options{})
	nodes := []node{first}
	for _, name := range []string{"b", "c"} {
		nodes = append(nodes, start(t, memberOf(t.TempDir(), name, first.ClusterAddress().String()), app.Options{}))
	}
	var devices []*apptest.Device
	awaitBalance(t, nodes)
	for i, n := range nodes {
		devices = append(devices, n.device(t, fmt.Sprint("boiler-", i)))
	}
	define(t, nodes[1].api)
	for _, n := range nodes { // any of them may lead the shard of a device
		check(t, apptest.Eventually(func() error {
			r, err := n.api.Expect(http.StatusOK, http.MethodGet, api.ProtocolsPath+"/3303", "")
			if err == nil && !strings.Contains(string(r.Body), "c8y_Temperature") {
				err = errors.New("it is not mapped yet")
			}
			return err
		}))
	}
	for i, d := range devices {
		if code := must[coap.Code](t)(d.Send(lwm2m.Node{Path: temperature, Value: lwm2m.Float(float64(i))})); code != coap.Changed {
			t.Fatal(code)
		}
	}
	for i, n := range nodes {
		check(t, apptest.Eventually(func() error {
			all, err := measured(n.api)
			if err == nil && !slices.Equal(all, []int{0, 1, 2}) {
				err = fmt.Errorf("node %d answers %v", i, all)
			}
			return err
		}))
	}
}
