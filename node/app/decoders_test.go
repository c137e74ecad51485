package app_test

import (
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/codec/platform"
	"dormouse/internal/domain/decoder"
	"dormouse/internal/testkit/suite"
	"dormouse/node/api"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
)

const decoderSecret = "a word that both know"

// decoding is a decoder service on loopback, which behaves as its path says.
func decoding(t *testing.T, closed *atomic.Bool) string {
	t.Helper()
	stop := make(chan struct{})
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		at, _ := strconv.ParseInt(r.Header.Get(decoder.HeaderTime), 10, 64)
		if id := r.Header.Get(decoder.HeaderID); r.Header.Get(decoder.HeaderSignature) != decoder.Sign([]byte(decoderSecret), id, time.Unix(at, 0), body) || id == "" {
			http.Error(w, "who is it?", http.StatusForbidden)
			return
		}
		switch strings.Split(r.URL.Path, "/")[1] {
		case "hang":
			select {
			case <-r.Context().Done():
			case <-stop:
			}
		case "refuse":
			_, _ = w.Write([]byte(`{"success":false}`))
		case "garbage":
			_, _ = w.Write([]byte("<html>a proxy's page</html>"))
		case "large":
			_, _ = w.Write([]byte(`{"message":"` + strings.Repeat("x", 10<<20) + `"}`))
		default:
			for closed.Load() {
				select {
				case <-r.Context().Done():
					return
				case <-stop:
					return
				case <-time.After(10 * time.Millisecond):
				}
			}
			var q struct{ Value string }
			_ = json.Unmarshal(body, &q)
			b, err := hex.DecodeString(q.Value)
			if err != nil || len(b) != 8 {
				http.Error(w, "no number", http.StatusBadRequest)
				return
			}
			fmt.Fprintf(w, `{"measurements":[{"type":"c8y_Temperature","series":"c8y_Temperature","values":[{"seriesName":"T","unit":"C","value":%g}]}]}`, math.Float64frombits(binary.BigEndian.Uint64(b)))
		}
	}))
	t.Cleanup(func() { close(stop); server.Close() })
	return server.URL
}

// decode adds decoders, and maps resources of Temperature to them.
func decode(t *testing.T, caller *apptest.API, server string, resources map[int]string) {
	t.Helper()
	file := model.AppendDDF(nil, []*model.Object{model.Core().Object(temperature.Object(), lwm2m.V1_0)})
	must[apptest.Reply](t)(caller.Expect(http.StatusCreated, http.MethodPost, api.ProtocolsPath, string(file)))
	for resource, name := range resources {
		at, mapping := fmt.Sprintf("%s/3303/resources/%d", api.ProtocolsPath, resource), fmt.Sprintf(`{"customActions":[{"decoder":%q}]}`, name)
		r := must[apptest.Reply](t)(caller.Expect(http.StatusUnprocessableEntity, http.MethodPut, at, mapping))
		if !strings.Contains(string(r.Body), name) {
			t.Errorf("a mapping with a decoder that is missing: %s", r.Body)
		}
		timeout := "500ms"
		if name == "good" || name == "refuse" || name == "large" || name == "garbage" { // they are judged by their answers, however slow the machine
			timeout = "10s"
		}
		must[apptest.Reply](t)(caller.Expect(http.StatusCreated, http.MethodPost, api.DecodersPath, fmt.Sprintf(`{"name":%q,"url":"%s/%s","secret":%q,"timeout":%q}`, name, server, url.PathEscape(name), decoderSecret, timeout)))
		must[apptest.Reply](t)(caller.Expect(http.StatusOK, http.MethodPut, at, mapping))
	}
}

// TestDecoders: a value becomes a measurement by way of its decoder, whatever others do that
// hang, answer garbage, or 10 MB; theirs are kept, and people are told why.
func TestDecoders(t *testing.T) {
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	var closed atomic.Bool
	decode(t, n.api, decoding(t, &closed), map[int]string{5700: "good", 5601: "hang", 5602: "garbage", 5603: "large"})
	d := n.device(t, "valve")
	var said []lwm2m.Node
	for _, resource := range []uint16{5601, 5602, 5603, 5700} {
		said = append(said, lwm2m.Node{Path: lwm2m.NewPath(3303, 0, resource), Value: lwm2m.Float(21)})
	}
	if code := must[coap.Code](t)(d.Send(said...)); code != coap.Changed {
		t.Fatal(code)
	}
	check(t, apptest.Eventually(func() error {
		all, err := measured(n.api)
		if err == nil && !slices.Equal(all, []int{21}) {
			err = fmt.Errorf("measured %v", all)
		}
		return err
	}))
	for name, why := range map[string]string{"hang": "within 500ms", "garbage": "at byte 1", "large": "longer than", "good": ""} {
		check(t, apptest.Eventually(func() error {
			r, err := n.api.Expect(http.StatusOK, http.MethodGet, api.DecodersPath+"/"+name+"/calls", "")
			var list struct{ Calls []api.DecoderCall }
			if err == nil {
				err = json.Unmarshal(r.Body, &list)
			}
			first := slices.DeleteFunc(list.Calls, func(c api.DecoderCall) bool { return why != "" && c.Attempt > 1 }) // a failed call is repeated after 10 s
			if err == nil && (len(first) != 1 || !strings.Contains(first[0].Failure, why) || first[0].Bytes != 8) {
				err = fmt.Errorf("calls of %s: %s", name, r.Body)
			}
			return err
		}))
		r := must[apptest.Reply](t)(n.api.Expect(http.StatusOK, http.MethodGet, api.DecodersPath+"/"+name, ""))
		if left := fmt.Sprintf(`"waiting":%d,"dead":0`, min(len(why), 1)); !strings.Contains(string(r.Body), left) || strings.Contains(string(r.Body), decoderSecret) {
			t.Errorf("%s, want %s", r.Body, left)
		}
	}
	if all := must[map[string]float64](t)(n.api.Metrics()); all[`dormouse_decoder_calls_total{kind="answered"}`] != 1 || all[`dormouse_decoder_calls_total{kind="failed"}`] < 3 {
		t.Errorf("%v calls failed", all[`dormouse_decoder_calls_total{kind="failed"}`])
	}
	value := hex.EncodeToString(binary.BigEndian.AppendUint64(nil, math.Float64bits(5)))
	r := must[apptest.Reply](t)(n.api.Expect(http.StatusOK, http.MethodPost, api.DecodersPath+"/good/try", `{"value":"`+value+`"}`))
	if !strings.Contains(string(r.Body), `"value":5`) {
		t.Errorf("tried: %s", r.Body)
	}
	if all, err := measured(n.api); err != nil || len(all) != 1 {
		t.Errorf("%v, %v: what is tried is not stored", all, err)
	}
	n.refused(t, http.StatusConflict, "3303/5700", http.MethodDelete, api.DecodersPath+"/good", "")
	n.refused(t, http.StatusConflict, "already", http.MethodPost, api.DecodersPath, `{"name":"good","url":"http://127.0.0.1"}`)
	n.refused(t, http.StatusUnprocessableEntity, "--decoder-targets", http.MethodPost, api.DecodersPath, `{"name":"x","url":"http://10.0.0.1"}`)
	n.refused(t, http.StatusNotFound, "", http.MethodPost, api.DecodersPath+"/good/dead", `{"id":"1"}`)
	audit := must[apptest.Reply](t)(n.api.Expect(http.StatusOK, http.MethodGet, "/audit/auditRecords?pageSize=100", ""))
	if text := string(audit.Body); !strings.Contains(text, "decoder/good") || strings.Contains(text, decoderSecret) {
		t.Errorf("the audit has %s", text)
	}
}

// TestDecodersAfterKill: values that wait for a decoder survive the node, and each is
// recorded once.
func TestDecodersAfterKill(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	data := t.TempDir()
	p := must[*process](t)(launch(t, data))
	addresses := p.addresses()
	caller := apptest.NewAPI(p.http)
	defer caller.Close()
	var closed atomic.Bool
	closed.Store(true)
	decode(t, caller, decoding(t, &closed), map[int]string{5700: "gute Fühler"})
	const devices, each = 4, 10
	want := []int{}
	for i := range devices {
		d := device(t, p.coap, fmt.Sprint("valve-", i))
		for k := range each {
			want = append(want, i*each+k)
			if code := must[coap.Code](t)(d.Send(lwm2m.Node{Path: temperature, Value: lwm2m.Float(float64(i*each + k))})); code != coap.Changed {
				t.Fatal(code)
			}
		}
	}
	check(t, p.kill())
	p = relaunch(t, data, addresses)
	closed.Store(false)
	check(t, apptest.Eventually(func() error {
		r, err := caller.Expect(http.StatusOK, http.MethodGet, api.DecodersPath+"/gute%20F%C3%BChler", "")
		if err == nil && !strings.Contains(string(r.Body), `"waiting":0`) {
			err = errors.New(string(r.Body))
		}
		return err
	}))
	if all, err := measured(caller); err != nil || !slices.Equal(all, want) {
		t.Errorf("%d measurements, want %d: %v, %v", len(all), len(want), all, err)
	}
	r := must[apptest.Reply](t)(caller.Expect(http.StatusOK, http.MethodGet, platform.AlarmsPath+"?pageSize=10", ""))
	if strings.Contains(string(r.Body), "Decod") {
		t.Errorf("there are alarms: %s", r.Body)
	}
	check(t, p.stop())
}

// TestDecodersOfCluster: whoever leads the shard of a device asks the decoder, and each node
// tells of all calls and dead letters, and sends these again.
func TestDecodersOfCluster(t *testing.T) {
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
		devices = append(devices, n.device(t, fmt.Sprint("valve-", i)))
	}
	var closed atomic.Bool
	decode(t, nodes[1].api, decoding(t, &closed), map[int]string{5700: "good", 5601: "refuse"})
	for _, n := range nodes {
		check(t, apptest.Eventually(func() error {
			r, err := n.api.Expect(http.StatusOK, http.MethodGet, api.ProtocolsPath+"/3303", "")
			if err == nil && strings.Count(string(r.Body), `"decoder"`) != 2 {
				err = errors.New("it is not mapped yet")
			}
			return err
		}))
	}
	for i, d := range devices {
		code := must[coap.Code](t)(d.Send(lwm2m.Node{Path: temperature, Value: lwm2m.Float(float64(i))}, lwm2m.Node{Path: lwm2m.NewPath(3303, 0, 5601), Value: lwm2m.Float(1)}))
		if code != coap.Changed {
			t.Fatal(code)
		}
	}
	dead := api.DecodersPath + "/refuse/dead"
	for i, n := range nodes {
		check(t, apptest.Eventually(func() error {
			all, err := measured(n.api)
			if err == nil && !slices.Equal(all, []int{0, 1, 2}) {
				err = fmt.Errorf("node %d answers %v", i, all)
			}
			for path, want := range map[string]int{api.DecodersPath + "/good/calls": 3, dead + "?pageSize=2000": 3} {
				r, failed := n.api.Expect(http.StatusOK, http.MethodGet, path, "")
				if got := strings.Count(string(r.Body), `"device"`); failed == nil && got != want {
					failed = fmt.Errorf("node %d has %d at %s", i, got, path)
				}
				err = errors.Join(err, failed)
			}
			return err
		}))
	}
	r := must[apptest.Reply](t)(nodes[2].api.Expect(http.StatusOK, http.MethodPost, dead, `{}`))
	if string(r.Body) != `{"retried":3}` {
		t.Errorf("sent again: %s", r.Body)
	}
}
