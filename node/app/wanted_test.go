package app_test

import (
	"fmt"
	"net/http"
	"slices"
	"testing"

	"dormouse/codec/lwm2m"
	"dormouse/node/api"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
)

// A resource that a device type wants observed is so with the next registration, without any
// operation, and what the device notifies of is measured.
func TestObservedByItself(t *testing.T) {
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	observeTemperatures(t, n)
	d := must[*apptest.Device](t)(apptest.NewDevice(n.CoAP()[0], "kettle"))
	t.Cleanup(func() { check(t, d.Close()) })
	d.Set(temperature, lwm2m.Float(20))
	check(t, d.Register())
	awaitObserved(t, d)
	d.Set(temperature, lwm2m.Float(21))
	check(t, d.Notify(temperature))
	if all, err := measured(n.api); err != nil || !slices.Equal(all, []int{20, 21}) {
		t.Errorf("measured are %v, %v", all, err)
	}
}

// A device that is already registered is observed from its next Update on.
func TestObservedAtTheNextUpdate(t *testing.T) {
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	d := must[*apptest.Device](t)(apptest.NewDevice(n.CoAP()[0], "kettle"))
	t.Cleanup(func() { check(t, d.Close()) })
	d.Set(temperature, lwm2m.Float(20))
	check(t, d.Register())
	observeTemperatures(t, n)
	update(t, d)
	awaitObserved(t, d)
}

func observeTemperatures(t *testing.T, n node) {
	t.Helper()
	define(t, n.api)
	must[apptest.Reply](t)(n.api.Expect(http.StatusOK, http.MethodPut, api.ProtocolsPath+"/3303/resources/5700",
		`{"measurement":{"type":"c8y_Temperature","series":"c8y_Temperature.T","unit":"C"},"autoObserve":true}`))
}

func awaitObserved(t *testing.T, d *apptest.Device) {
	t.Helper()
	check(t, apptest.Eventually(func() error {
		if d.Token(temperature) == nil {
			return fmt.Errorf("%s is not observed", temperature)
		}
		return nil
	}))
}
