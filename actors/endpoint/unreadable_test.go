package endpoint

import (
	"strings"
	"testing"

	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
)

func TestIllTypedValueCostsNoOther(t *testing.T) {
	r := newReporter(t, `{"1":{`+heatSeries+`},"4":{`+hotAlarm+`}}`)
	r.command("submit", "observe /40000/0")
	r.notify(1, "/40000/0/1=1 /40000/0/2=7 /40000/0/4/0=31")
	r.message(`CON 2.05 mid=# token=$obs observe=2 ct=110 payload=[{"bn":"/40000/0/","n":"1","v":90},{"n":"2","vs":"n/a"},{"n":"4/0","vb":true}]`)
	r.want("series", "T=1 T=90")
	r.want("/40000/0/2", "7")
	r.want("alarms", "c8y_LWM2MMappingFailed_/40000/0/2/40000/0/2*1 c8y_LWM2MMappingFailed_/40000/0/4/40000/0/4*1 hot/40000/0/4/0*1")

	r.message(`CON 2.05 mid=# token=$obs observe=3 ct=110 payload=[{"n":`)
	r.command("restart", "")
	if open := r.stored("alarms"); len(open) != 4 || open[0] != "c8y_LWM2MMappingFailed_/40000/0*1" {
		t.Errorf("open alarms: %q", open)
	}
	r.notify(4, "/40000/0/1=2 /40000/0/2=8 /40000/0/4/0=1")
	r.want("alarms", "")

	r.message(`CON POST mid=# token=a2 path=dp ct=110 payload=[{"n":"/40000/0/1","v":3},{"n":"/40000/0/2","vs":"n/a"}]`)
	r.want("series", "T=1 T=90 T=2")
}

func TestIllTypedValueInTLV(t *testing.T) {
	m := newMeter(t, measured)
	_, answer := m.ask("observe /3303/0", m.pack(1, m.now, 0))
	answer.AddUint(coap.OptObserve, 1)
	m.receive(answer)
	notification := &coap.Message{Type: coap.Confirmable, Code: coap.Content, MessageID: 99, Token: answer.Token}
	notification.Payload = []byte("\xe4\x16\x44\x42\xb4\x00\x00" + "\xe3\x15\xe1n/a") // 5700 = 90, and 3 bytes in 5601
	notification.AddUint(coap.OptObserve, 2)
	notification.AddUint(coap.OptContentFormat, uint32(lwm2m.FormatTLV))
	m.receive(notification)
	open, err := m.place().Alarms()
	if err != nil || m.stored().measurements != 2 || len(open) != 1 || !strings.Contains(open[0].Text, "Min Measured Value") {
		t.Errorf("%+v, alarms %v: %v", m.stored(), open, err)
	}
}

func TestIllTypedSecretIsNamedAndNotQuoted(t *testing.T) {
	m := newMeter(t, measured)
	_, answer := m.ask("observe /11/0", []byte{0x80})
	answer.AddUint(coap.OptObserve, 1)
	m.receive(answer)
	notification := &coap.Message{Type: coap.Confirmable, Code: coap.Content, MessageID: 99, Token: answer.Token, Payload: []byte(`[{"n":"/11/0/6","v":4711}]`)}
	notification.AddUint(coap.OptObserve, 2)
	notification.AddUint(coap.OptContentFormat, uint32(lwm2m.FormatSenMLJSON))
	m.receive(notification)
	open, err := m.place().Alarms()
	if err != nil || len(open) != 1 || open[0].Type != "c8y_LWM2MMappingFailed_/11/0/6" || strings.Contains(open[0].Text, "4711") {
		t.Errorf("alarms %v: %v", open, err)
	}
}
