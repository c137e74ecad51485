package app_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"dormouse/codec/coap"
	"dormouse/codec/content"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/api"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
)

// sendLong sends a payload of SenML JSON in blocks, and returns the last answer's code.
func sendLong(t *testing.T, d *apptest.Device, payload []byte) coap.Code {
	t.Helper()
	const szx, size = 6, 1024
	for i := 0; ; i++ {
		block := payload[i*size:]
		more := uint32(0)
		if len(block) > size {
			block, more = block[:size], 1
		}
		m := d.New(coap.Confirmable, coap.POST, "dp")
		m.AddUint(coap.OptContentFormat, uint32(lwm2m.FormatSenMLJSON))
		m.AddUint(coap.OptBlock1, uint32(i)<<4|more<<3|szx)
		m.Payload = block
		if a := must[*coap.Message](t)(d.Exchange(m)); more == 0 || !a.Code.IsSuccess() {
			return a.Code
		}
	}
}

// TestOddData: a clock of 1970 or 2099, five thousand resources in one message, and files that
// are no definitions. What a device says is kept, with the time that can be true.
func TestOddData(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	define(t, n.api)
	d := n.device(t, "odd")
	m := n.object(t, d).ID
	start := time.Now()
	for i, at := range []time.Time{time.Date(1970, 1, 2, 0, 0, 0, 0, time.UTC), time.Date(2099, 1, 1, 0, 0, 0, 0, time.UTC)} {
		said := fmt.Sprintf(`[{"n":"/3303/0/5700","v":%d,"bt":%d}]`, i, at.Unix())
		if code := sendLong(t, d, []byte(said)); code != coap.Changed {
			t.Errorf("a value of %v: %s", at, code)
		}
	}
	times := 0
	check(t, n.api.Each(platform.MeasurementsPath+"?type=c8y_Temperature&dateFrom=1970-01-01&dateTo=2100-01-01", platform.MeasurementsList, func(item []byte) error {
		var got struct{ Time time.Time }
		if err := json.Unmarshal(item, &got); err != nil {
			return err
		}
		if got.Time.Before(start.Add(-time.Minute)) || got.Time.After(time.Now().Add(time.Minute)) {
			t.Errorf("a measurement of %v: the server's time is the one that can be true", got.Time)
		}
		times++
		return nil
	}))
	if times != 2 {
		t.Errorf("%d measurements of clocks that are wrong, want 2", times)
	}

	var nodes []lwm2m.Node
	for i := range uint16(5000) {
		nodes = append(nodes, lwm2m.Node{Path: lwm2m.NewPath(3303, 0, i), Value: lwm2m.Integer(int64(i))})
	}
	payload := must[[]byte](t)(content.Append(nil, lwm2m.FormatSenMLJSON, lwm2m.Path{}, nodes, content.Options{}))
	if code := sendLong(t, d, payload); code != coap.Changed {
		t.Fatalf("5000 resources in %d bytes: %s", len(payload), code)
	}
	check(t, apptest.Eventually(func() error {
		all, err := n.values(m, "/3303/0")
		if err == nil && len(all) < len(nodes) {
			err = fmt.Errorf("%d values of %d are there", len(all), len(nodes))
		}
		return err
	}))

	check(t, apptest.Eventually(func() error {
		begun := time.Now()
		n.refused(t, http.StatusRequestEntityTooLarge, "", http.MethodPost, api.ProtocolsPath, "<LWM2M>"+strings.Repeat(" ", 50<<20)+"</LWM2M>")
		n.refused(t, http.StatusUnprocessableEntity, "nested", http.MethodPost, api.ProtocolsPath, "<LWM2M>"+strings.Repeat("<a>", 1_000_000))
		return noLaterThan(10*time.Second, begun)
	}))
}
