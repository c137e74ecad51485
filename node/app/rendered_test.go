package app_test

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"dormouse/actors/changelog"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/api"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/service/dataout/feed"
)

// follower reads the messages of a tenant, which is not management.
type follower struct {
	*sale
	tenant string
	at     feed.Position
}

func (s *sale) follow(tenant string) *follower {
	at, err := s.FeedLog().Register(s.Context(), feed.Reader{Tenant: tenant, ID: 1}, changelog.AllKinds, 0)
	check(s.T, err)
	return &follower{s, tenant, at}
}

// next returns the messages of some kinds since the last call, shard by shard.
func (f *follower) next(kinds changelog.Kinds) (all []feed.Message) {
	for shard := range f.at {
		for more := true; more; {
			page, err := f.FeedLog().Read(f.Context(), f.tenant, ids.Shard(shard), f.at[shard], kinds, feed.Limits{})
			check(f.T, err)
			all, f.at[shard], more = append(all, page.Messages...), page.Next, page.More
		}
	}
	return slices.DeleteFunc(all, func(m feed.Message) bool { // the connector device is made at any time
		return m.Type == "dormouse.object.created" && bytes.Contains(m.Data, []byte("LWM2M connector"))
	})
}

// want compares the types of the next messages, and returns the data of the last one.
func (f *follower) want(kinds changelog.Kinds, types string) (data string) {
	f.Helper()
	var got []string
	for _, m := range f.next(kinds) {
		got, data = append(got, strings.TrimPrefix(m.Type, "dormouse.")), string(m.Data)
	}
	if strings.Join(got, " ") != types {
		f.Errorf("%s has the messages %v, want %s", f.tenant, got, types)
	}
	return data
}

// wantAsGET is want for all kinds, and compares the last message with the answer to a GET of its
// item. It returns the path of the item.
func (f *follower) wantAsGET(types, query string) (path string) {
	f.Helper()
	data := f.want(changelog.AllKinds, types)
	var item struct{ Self string }
	check(f.T, json.Unmarshal([]byte(data), &item))
	got := strings.ReplaceAll(f.ask(f.tenant, 200, "GET", item.Self+query, ""), f.api.Base, "")
	if strings.TrimSpace(got) != data {
		f.Errorf("%s:\nmessage %s\nGET     %s", types, data, got)
	}
	return item.Self
}

func newFollowedSale(t *testing.T) (*sale, *follower) {
	t.Parallel()
	s := &sale{T: t, node: start(t, settings(t.TempDir()), app.Options{})}
	s.addTenant(seller)
	return s, s.follow(seller)
}

const withReferences = "?withChildren=true&withParents=true&skipChildrenNames=true"

func TestMessagesAreWhatGETAnswers(t *testing.T) {
	suite.Integration(t)
	s, f := newFollowedSale(t)
	s.id = s.create(seller, registrations, `{"endpointId":"meter","securityMode":"NO_SEC","name":"Cellar \u2028<&>"}`)
	device := f.wantAsGET("device.created", withReferences)
	s.device = s.node.device(t, "meter")
	op := s.create(seller, platform.OperationsPath, `{"deviceId":"`+s.id+`","description":"x","c8y_Command":{"text":"read /3/0/0\nwrite /11/0/6 hunter2"}}`)
	s.awaitEnd(platform.OperationsPath + "/" + op)
	s.ask(seller, 200, "PUT", platform.DevicesPath+"/"+s.id+"/suspension", `{"suspended":true}`) // it is asked nothing more
	ended := f.want(changelog.Operations, "operation.created operation.updated operation.updated")
	if got := s.ask(seller, 200, "GET", platform.OperationsPath+"/"+op, ""); strings.TrimSpace(strings.ReplaceAll(got, s.api.Base, "")) != ended {
		t.Errorf("message %s\nGET     %s", ended, got)
	}
	s.ask(seller, 204, "DELETE", platform.OperationsPath+"/"+op, "")
	f.want(changelog.AllKinds, "operation.deleted")

	hall := s.create(seller, platform.ObjectsPath, `{"name":"hall","c8y_IsDevice":{}}`)
	object := f.wantAsGET("object.created", withReferences)
	s.ask(seller, 201, "POST", object+"/childAssets", `{"managedObject":{"id":"`+s.id+`"}}`)
	f.want(changelog.AllKinds, "relation.added")
	for _, source := range []string{hall, s.id} {
		s.id = source
		s.reportsAreAsGET(f)
	}
	s.ask(seller, 200, "PUT", device, `{"x":{"y":18446744073709551615}}`)
	f.wantAsGET("device.updated", withReferences)
	s.ask(seller, 200, "PUT", object, `{"type":"room"}`)
	f.wantAsGET("object.updated", withReferences)

	agent := platform.OperationsPath + "/" + s.create(seller, platform.OperationsPath, `{"deviceId":"`+hall+`","c8y_Restart":{}}`)
	s.ask(seller, 200, "PUT", agent, `{"status":"EXECUTING"}`)
	s.ask(seller, 200, "PUT", agent, `{"status":"EXECUTING"}`)
	s.ask(seller, 200, "PUT", agent, `{"status":"FAILED","failureReason":"No"}`)
	f.wantAsGET("operation.created operation.updated operation.updated", "")
	s.ask(seller, 204, "DELETE", object+"/childAssets/"+s.id, "")
	f.want(changelog.AllKinds, "relation.removed")
	s.ask(seller, 204, "DELETE", object, "")
	if got, want := f.want(changelog.AllKinds, "alarm.deleted object.deleted"), `{"id":"`+hall+`","type":"room","name":"hall"}`; got != want {
		t.Errorf("%s, want %s", got, want)
	}
	s.create(seller, platform.ObjectsPath, `{"big":"`+strings.Repeat("x", 1<<20-200)+`"}`)
	f.wantAsGET("object.created", "")
}

// reportsAreAsGET takes a measurement, an event and an alarm through their lives. It leaves an open alarm.
func (s *sale) reportsAreAsGET(f *follower) {
	s.create(seller, platform.MeasurementsPath, s.report(`"type":"heat","heat":{"T":{"value":18446744073709551615,"unit":"\u0000","q":1}},"note":"x"`))
	s.ask(seller, 204, "DELETE", f.wantAsGET("measurement.created", ""), "")
	f.want(changelog.AllKinds, "measurement.deleted")

	s.create(seller, platform.EventsPath, s.report(`"type":"door","text":"open\n","x":[1e999999]`))
	event := f.wantAsGET("event.created", "")
	s.ask(seller, 201, "POST", event+"/binaries", "a photo", "Content-Type", "text/plain")
	f.wantAsGET("event.updated", "")
	s.ask(seller, 204, "DELETE", event, "")
	f.want(changelog.AllKinds, "event.deleted")

	smoke := s.report(`"type":"smoke","text":"Smoke","severity":"MAJOR"`)
	s.create(seller, platform.AlarmsPath, smoke)
	alarm := f.wantAsGET("alarm.created", "")
	s.create(seller, platform.AlarmsPath, smoke)
	f.wantAsGET("alarm.updated", "")
	for _, status := range []string{"ACKNOWLEDGED", "CLEARED", "ACTIVE", "CLEARED"} {
		s.ask(seller, 200, "PUT", alarm, `{"status":"`+status+`"}`)
		s.ask(seller, 200, "PUT", alarm, `{"status":"`+status+`"}`) // changes nothing
		f.wantAsGET("alarm.updated", "")
	}
	s.ask(seller, 204, "DELETE", platform.AlarmsPath+"?status=CLEARED&source="+s.id, "")
	s.create(seller, platform.AlarmsPath, smoke)
	f.wantAsGET("alarm.deleted alarm.created", "")
}

func TestMessagesOfAMove(t *testing.T) {
	t.Parallel()
	s := newSale(t)
	old, next := s.follow(seller), s.follow(buyer)
	ofDevice := func(f *follower) (types string, last feed.Message) {
		for _, m := range f.next(changelog.AllKinds) {
			if m.Device.String() == s.id {
				types, last = types+strings.TrimPrefix(m.Type, "dormouse.")+" ", m
			}
		}
		return types, last
	}
	s.move(seller, buyer)
	if got, last := ofDevice(old); got != "alarm.deleted operation.updated device.deleted " || last.Tenant != seller {
		t.Errorf("the seller has %s", got)
	}
	if got, last := ofDevice(next); got != "device.created alarm.created " || !strings.Contains(string(last.Data), s.alarm) {
		t.Errorf("the buyer has %s", got)
	}
	s.ask(buyer, 204, "DELETE", platform.ObjectsPath+"/"+s.id, "")
	if got, _ := ofDevice(next); got != "alarm.deleted registration.deregistered device.deleted " {
		t.Errorf("the buyer has %s", got)
	}
	if got, _ := ofDevice(old); got != "" {
		t.Errorf("the seller has %s", got)
	}
}

// Secrets go in by every way, and no row of the log has one in any notation.
func TestLogOfChangesHoldsNoSecret(t *testing.T) {
	s, f := newFollowedSale(t)
	const secret = "hunter2hunter2hu"
	key, url := hex.EncodeToString([]byte(secret)), "https://ann:"+secret+"@fw.invalid/a?sig="+secret
	run := func(device, members string) {
		op := s.create(seller, platform.OperationsPath, `{"deviceId":"`+device+`",`+members+`}`)
		s.awaitEnd(platform.OperationsPath + "/" + op)
	}
	s.create(seller, registrations, `{"endpointId":"locked","securityMode":"PSK","lwm2mPskId":"locked","lwm2mPskKey":"`+key+`"}`)
	var upload struct{ ID string }
	file := bulkHeader + "good;PSK;good;" + key + ";;;\nbad;PSK;bad;" + secret + ";;;\n"
	check(t, json.Unmarshal([]byte(s.ask(seller, http.StatusAccepted, "POST", bulkPath, file)), &upload))
	s.awaitEnd(platform.OperationsPath + "/" + upload.ID)

	s.id = s.create(seller, registrations, `{"endpointId":"meter","securityMode":"NO_SEC"}`)
	s.device = s.node.device(t, "meter")
	m := s.device.Registration("meter")
	m.Payload = []byte(apptest.Objects + ",</5/0>,</11/0>,</21/0>,</23/0>,</24/0>,</33000/0>")
	_, err := s.device.Exchange(m)
	check(t, err)
	password := model.Resource{Name: "Password", Type: lwm2m.KindString, Operations: model.Read | model.Write}
	definition := model.AppendDDF(nil, []*model.Object{{ID: 33000, Name: "Login", Version: lwm2m.V1_0, LwM2MVersion: lwm2m.V1_0, Resources: []model.Resource{password}}})
	s.ask(seller, 201, "POST", api.ProtocolsPath, string(definition))
	s.ask(seller, 200, "PUT", api.ProtocolsPath+"/33000/resources/0", `{"event":{"type":"login","text":"Changed"},"measurement":{"type":"t","series":"a.b"}}`)
	s.send(lwm2m.NewPath(33000, 0, 0), lwm2m.String(secret))
	for _, p := range []lwm2m.Path{lwm2m.NewPath(11, 0, 6), lwm2m.NewPath(21, 0, 0), lwm2m.NewPath(21, 0, 1), lwm2m.NewPath(23, 0, 2), lwm2m.NewPath(24, 0, 8)} {
		v := lwm2m.String(secret)
		if model.Core().Types(nil).KindOf(p) == lwm2m.KindOpaque {
			v = lwm2m.Opaque([]byte(secret))
		}
		_, err := s.device.Send(lwm2m.Node{Path: p, Value: v}) // objects 21 and 23 are refused
		check(t, err)
	}
	s.send(lwm2m.NewPath(5, 0, 1), lwm2m.String(url))
	s.device.Set(lwm2m.NewPath(21, 0, 0), lwm2m.String(secret))
	s.device.Set(lwm2m.NewPath(0, 1, 5), lwm2m.Opaque([]byte(secret)))
	run(s.id, `"description":"sets `+secret+`","c8y_Command":{"text":"write /11/0/6 `+secret+`\nobserve /11/0/6\ncread /11/0 /3/0/0\ncread /\ncoap {\"method\":\"get\",\"uri\":\"/11/0\"}"}`)
	check(t, s.device.Notify(lwm2m.NewPath(11, 0, 6)))
	run(s.id, `"c8y_Command":{"text":"write /5/0/1 `+url+`\nread /5/0/1\ncoap {\"method\":\"get\",\"uri\":\"/0/1/5\"}\ncoap {\"method\":\"put\",\"uri\":\"/0/1/5\",\"payloadHex\":\"`+key+`\"}"}`)
	s.create(seller, platform.OperationsPath, `{"deviceId":"`+s.id+`","c8y_Firmware":{"name":"fw","version":"2","url":"`+url+`"}}`)
	s.ask(seller, 200, "PUT", platform.ObjectsPath+"/"+s.id, `{"c8y_Firmware":{"url":"`+url+`"}}`)
	agent := s.create(seller, platform.ObjectsPath, `{"c8y_IsDevice":{},"url":"`+url+`"}`)
	s.create(seller, platform.OperationsPath, `{"deviceId":"`+agent+`","c8y_Command":{"text":"write /0/1/5 `+key+`"},"c8y_Firmware":{"url":"`+url+`"}}`)
	s.create(seller, platform.EventsPath, s.report(`"type":"fw","text":"`+url+`","url":"`+url+`"`))
	s.create(seller, platform.AlarmsPath, s.report(`"type":"fw","severity":"MINOR","text":"`+url+`","url":"`+url+`"`))

	var kinds changelog.Kinds
	all := must[[]byte](t)(s.ChangeRows())
	if !bytes.Contains(all, []byte("https://********@fw.invalid/a?sig=********")) {
		t.Error("no row has the blanked URL")
	}
	for _, m := range f.next(changelog.AllKinds) {
		kinds, all = kinds|m.Kind, append(all, m.Data...)
	}
	if want := changelog.AllKinds &^ (changelog.CheckIns | changelog.Measurements); kinds&want != want {
		t.Errorf("only %s were logged", kinds)
	}
	for _, notation := range []string{secret[:7], key[:14], base64.RawURLEncoding.EncodeToString([]byte(secret[:6]))} {
		if i := bytes.Index(all, []byte(notation)); i >= 0 {
			t.Errorf("the log has %q", all[max(0, i-200):min(len(all), i+100)])
		}
	}
}

func (s *sale) awaitEnd(operation string) {
	s.Helper()
	check(s.T, apptest.Eventually(func() error {
		if got := s.ask(seller, 200, "GET", operation, ""); !strings.Contains(got, `"status":"SUCCESSFUL"`) && !strings.Contains(got, `"status":"FAILED"`) {
			return fmt.Errorf("%s", got)
		}
		return nil
	}))
}
