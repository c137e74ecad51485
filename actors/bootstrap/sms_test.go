package bootstrap

import (
	"fmt"
	"strings"
	"testing"

	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
)

func TestBootstrapWritesWhatAnSMSTriggerNeeds(t *testing.T) {
	for name, c := range map[string]struct {
		habits
		binding    string
		hasTrigger bool
	}{"1.1": {zephyr, "U", true}, "pack": {anjay, "U", true}, "1.0": {old, "UQS", false}} {
		config := basic()
		config.Servers[0].SMSNumber = "49171000"
		_, d := play(t, config, c.habits, nil)
		var numbers []string
		for path, value := range d.stored {
			if path.Object() == objectSecurity && path.Resource() == 9 {
				numbers = append(numbers, fmt.Sprint(value.Text(), " in mode ", d.stored[path.Prefix(2).Child(6)].Int()))
			}
		}
		trigger, binding := d.stored[lwm2m.NewPath(1, 0, 21)], d.stored[lwm2m.NewPath(1, 0, 7)]
		hasTrigger := trigger.String() == lwm2m.Boolean(true).String()
		if fmt.Sprint(numbers) != "[49171000 in mode 3]" || binding.Text() != c.binding || hasTrigger != c.hasTrigger {
			t.Errorf("%s: the device has the numbers %v, the binding %v and the trigger %v", name, numbers, binding, trigger)
		}
	}
}

func TestADeviceWithoutSMSStillGetsItsAccount(t *testing.T) {
	for _, code := range []coap.Code{coap.BadRequest, coap.NotFound, coap.NotImplemented} {
		config := queueConfig()
		config.ReadBack = false
		config.Servers[0].SMSNumber = "49171000"
		h := newHand(t, config)
		h.begin(1, "pct=110")
		h.answer(coap.Content, "</0/0>")
		for range 20 {
			if h.last == nil {
				break
			}
			payload := string(h.last.Payload)
			if strings.Contains(payload, "49171000") || strings.Contains(payload, `21"`) {
				h.answer(code, "")
			} else {
				h.answer(coap.Changed, "")
			}
		}
		const want = "2 instances written, 1 requests rejected; the device rejected the resources for SMS"
		if got := fmt.Sprint(h.all); !strings.Contains(got, want) {
			t.Errorf("after %v, the notices are %s", code, got)
		}
		if config.Servers[0].SMSNumber == "" {
			t.Error("the session has changed the configuration that it was given")
		}
	}
}

func TestWithoutASenderTheDeviceKeepsItsSMSNumber(t *testing.T) {
	for name, h := range map[string]habits{"1.1": zephyr, "pack": anjay, "1.0": old} {
		config := basic()
		config.Servers[0].KeepsSMSNumber = true
		account := lwm2m.NewPath(objectSecurity, 1-h.account)
		h.merges = true
		_, d := play(t, config, h, func(_ *node, d *device) {
			d.stored[account.Child(0)] = lwm2m.String("coap://factory")
			d.stored[account.Child(9)] = lwm2m.String("49171000")
			d.stored[account.Child(10)] = lwm2m.Integer(7)
		})
		uri, number := d.stored[account.Child(0)], d.stored[account.Child(9)]
		if uri.Text() != config.Servers[0].URI || number.Text() != "49171000" {
			t.Errorf("%s: the account has the URI %v and the number %v", name, uri, number)
		}
		_, hasTrigger := d.stored[lwm2m.NewPath(1, 0, 21)]
		if !hasTrigger && d.stored[lwm2m.NewPath(1, 0, 7)].Text() != "UQS" {
			t.Errorf("%s: the device accepts no trigger", name)
		}
	}
}
