package endpoint

import (
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/actors/dropped"
	"dormouse/codec/coap"
	"dormouse/codec/wire"
)

// The server has acknowledged the first block of a notification with the value 77, and has asked for the second block.
func TestALongNotificationIsStoredOrItsLossIsReported(t *testing.T) {
	const lost = payloadLost + "*1"
	for _, tc := range []struct{ steps, series, alarms string }{
		{"rest; restart; update", "T=1 T=77", ""},
		{"rest; overtaken; overtaken", "T=1 T=77", lost},
		{"notify " + changing, "T=1 T=10", lost},
		{"register", "T=1", lost},
		{"reject; reject; restart; update", "T=1", lost},
		{"reject; whole 77", "T=1 T=77", ""},
		{"reject; whole 78", "T=1 T=78", lost},
		{"silence", "T=1", UnavailabilityAlarm + "*1 " + lost},
		{"interrupt; whole 77", "T=1 T=77", ""},
		{"restart; update; whole 77", "T=1 T=77", ""},
		{"restart; update; whole 78", "T=1 T=78", lost},
		{"restart; notify " + changing, "T=1 T=10", lost},
		{"restart; register", "T=1", lost},
		{"restart; silence", "T=1", UnavailabilityAlarm + "*1 " + lost},
	} {
		t.Run(tc.steps, func(t *testing.T) {
			c := newClientOver(t, "UDP", observedFirst, "lwm2m=1.1")
			body := func(value string) string { return `[{"v":` + value + `,"n":"/40000/0/1"}]` }
			sendBlock := func(head string, b coap.Block, payload string) {
				m := c.parseMessage(head + " ct=110 payload=" + payload)
				m.AddBlock(coap.OptBlock2, b)
				c.sendPlain(m)
			}
			sendBlock("CON 2.05 mid=900 observe=9 token="+c.observers[changing], coap.Block{More: true}, body("77")[:16])
			c.sequence = 9
			for step := range strings.SplitSeq(tc.steps, "; ") {
				switch verb, value, _ := strings.Cut(step, " "); verb {
				case "rest":
					sendBlock("ACK 2.05 mid=$ token=$", coap.Block{Num: 1}, body("77")[16:])
				case "overtaken":
					sendBlock("CON 2.05 mid=899 observe=8 token="+c.observers[changing], coap.Block{More: true}, body("76")[:16])
				case "whole":
					c.say("ACK 2.05 mid=$ token=$ ct=110 payload=%s", body(value))
				case "reject":
					c.say("ACK 5.00 mid=$ token=$")
				case "interrupt":
					c.handle(newSession{})
					c.step("update")
				case "silence":
					c.advance(3 * time.Hour)
				default:
					c.step(step)
				}
			}
			c.want("series", tc.series)
			c.want("alarms", tc.alarms)
			if c.e.rests().any() || c.e.at.Marks[0].Incomplete != 0 {
				t.Error("the notification is still incomplete")
			}
		})
	}
}

func TestTheNotificationThatEndsAnObservationIsStoredOnce(t *testing.T) {
	c := newClientOver(t, "UDP", observedFirst, "lwm2m=1.1")
	for range 2 {
		c.say("CON 2.05 mid=900 token=%s ct=110 payload=%s", c.observers[changing], c.pack("/40000/0/1=77"))
	}
	c.want("series", "T=1 T=77")
}

func TestAGatewayThatLeavesReportsTheLongNotificationsOfItsEndDevices(t *testing.T) {
	r := newRig(t)
	for _, step := range []string{"join A", "register", "observe A", "hold"} {
		r.play(step)
	}
	first := &coap.Message{Type: coap.Confirmable, Code: coap.Content, MessageID: 900, Token: r.observers["dev0/3303/0/5700"], Payload: make([]byte, 16)}
	first.AddUint(coap.OptObserve, 900)
	first.AddBlock(coap.OptBlock2, coap.Block{More: true})
	r.receive(first)
	deregister := r.toLocation(nil)
	deregister.Code = coap.DELETE
	r.receive(deregister)
	if got := r.play("alarms"); got != "A=PayloadLost" {
		t.Errorf("the alarms are %s", got)
	}
}

// sendFirstBlock sends the first 16 bytes of a payload that continues with secondBlock.
func (c *dtlsClient) sendFirstBlock(head string) {
	m := c.parseMessage(head + ` ct=110 payload=[{"v":77,"n":"/4`)
	m.AddBlock(coap.OptBlock2, coap.Block{More: true})
	c.sendPlain(m)
}

const secondBlock = `0000/0/1"}]`

func TestAnObserveResponseThatBreaksOffIsReported(t *testing.T) {
	const lost = payloadLost + "*1"
	for _, tc := range []struct{ step, series, alarms string }{
		{"rest", "T=1 T=77", ""},
		{"reject", "T=1", lost},
		{"register", "T=1", lost},
		{"silence", "T=1", lost},
	} {
		t.Run(tc.step, func(t *testing.T) {
			c := newClientOver(t, "UDP", observedFirst, "lwm2m=1.1")
			c.step("register")
			c.sendFirstBlock("ACK 2.05 mid=$ token=$ observe=0")
			switch tc.step {
			case "rest":
				m := c.parseMessage("ACK 2.05 mid=$ token=$ ct=110 payload=" + secondBlock)
				m.AddBlock(coap.OptBlock2, coap.Block{Num: 1})
				c.sendPlain(m)
			case "reject":
				c.say("ACK 5.03 mid=$ token=$")
			case "silence":
				c.advance(5 * time.Minute)
			default:
				c.step(tc.step)
			}
			c.want("series", tc.series)
			c.want("alarms", tc.alarms)
		})
	}
}

func TestDeletingADeviceNotesItsIncompleteNotification(t *testing.T) {
	c := newClientOver(t, "UDP", observedFirst, "lwm2m=1.1")
	c.sendFirstBlock("CON 2.05 mid=900 observe=9 token=" + c.observers[changing])
	c.handle(&Remove{Reply: func([]string, error) {}})
	var lost []dropped.Work
	err := c.store.Scan(c.env.Shards.Of(c.e.id), wire.ClassMeta, nil, nil, false, func(_, record []byte) bool {
		if note, err := dropped.Parse(record); err == nil {
			lost = append(lost, note.Work)
		}
		return true
	})
	if err != nil || !slices.Equal(lost, []dropped.Work{{Notifications: 1}}) {
		t.Errorf("the notes count %+v, %v", lost, err)
	}
}
