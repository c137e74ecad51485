package conformance

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/bench/device"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/api"
	"dormouse/node/config"
)

// The tests of this file run commands and bootstrap against devices with the manners of real clients.

// likes are those clients, also in the older versions for which they can be built.
var likes = []device.Options{
	{Like: device.Zephyr, Version: lwm2m.V1_1}, {Like: device.Zephyr, Version: lwm2m.V1_0},
	{Like: device.AnjayLite, Version: lwm2m.V1_2}, {Like: device.AnjayLite, Version: lwm2m.V1_1},
	{Like: device.Anjay, Version: lwm2m.V1_2}, {Like: device.Anjay, Version: lwm2m.V1_1},
	{Like: device.Wakaama, Version: lwm2m.V1_1}, {Like: device.Wakaama, Version: lwm2m.V1_0},
	{Like: device.Leshan, Version: lwm2m.V1_1},
}

// eachLike runs a test for each kind of device, at the same time.
func eachLike(t *testing.T, kinds []device.Options, test func(t *testing.T, o device.Options)) {
	t.Parallel()
	for _, o := range kinds {
		t.Run(string(o.Like)+"-"+o.Version.String(), func(t *testing.T) {
			t.Parallel()
			test(t, o)
		})
	}
}

// succeeds runs a command that the device must carry out, and returns the result of its last line.
func (c *client) succeeds(text string) line {
	c.t.Helper()
	before := len(c.asked())
	o := c.run(text)
	if o.Status != platform.Successful {
		c.t.Errorf("%.80q: %s; asked %.200q", text, o.Failure, c.asked()[before:])
		return line{}
	}
	return o.lines[len(o.lines)-1]
}

// has checks the device's own value, whatever it answers.
func (c *client) has(p string, want lwm2m.Value) {
	c.t.Helper()
	if got := c.value(p); !got.Equal(want) {
		c.t.Errorf("%s is %.80q, want %.80q", p, got, want)
	}
}

func TestLikesRead(t *testing.T) {
	suite.Integration(t)
	eachLike(t, likes, func(t *testing.T, o device.Options) {
		c := meet(t, common, o)
		for text, want := range map[string]string{
			"read /3/0/0":       `/3/0/0="Dormouse Works"`,
			"read /3/0":         "/3/0/6/1=5",
			"read /3/0/6":       "/3/0/6/0=1",
			"read /1":           "/1/0/6=false",
			"read /3303/1/5603": "/3303/1/5603=-40",
			"read /10/0/8":      `/10/0/8="12"`,
			"read /10/0/11":     `/10/0/11/0="11:0"`,
			"read /19/0":        `/19/0/3="uplink"`, // in blocks
		} {
			holds(t, c.succeeds(text), want)
		}
		c.expect("4.04", "read /3303/9")
		c.expect("4.05", "read /3/0/4")
	})
}

func TestLikesWrite(t *testing.T) {
	suite.Integration(t)
	long := strings.Repeat("0123456789abcdef", 300)
	eachLike(t, likes, func(t *testing.T, o device.Options) {
		c := meet(t, common, o)
		for _, w := range []struct {
			text, path string
			want       lwm2m.Value
		}{
			{`write /3/0/14 "+05:30"`, "/3/0/14", lwm2m.String("+05:30")},
			{"write /10/0/4 -1", "/10/0/4", lwm2m.Integer(-1)},
			{"write /1/0/6 true", "/1/0/6", lwm2m.Boolean(true)},
			{"write /10/0/8 00ff", "/10/0/8", lwm2m.Opaque([]byte{0, 0xff})},
			{"writeb /10/0/8 12", "/10/0/8", lwm2m.Opaque([]byte{0x12})},
			{"write /19/1/2 1367491215", "/19/1/2", lwm2m.Time(1367491215)},
			{`write /19/1 {"2":1367491216,"3":"both"}`, "/19/1/2", lwm2m.Time(1367491216)},
			{`write /1/0 {"2":101,"6":false}`, "/1/0/2", lwm2m.Integer(101)},
			{`write -r /16/0/0 {"0":"a","5":"b"}`, "/16/0/0/5", lwm2m.String("b")},
			{`write -r /19/1/0 {"0":"` + long + `"}`, "/19/1/0/0", lwm2m.Opaque(unhex(long))}, // in blocks
		} {
			c.succeeds(w.text)
			c.has(w.path, w.want)
		}
		c.expect("4.05", `write /3/0/0 "other"`)
	})
}

func TestLikesCreateAndDelete(t *testing.T) {
	eachLike(t, likes, func(t *testing.T, o device.Options) {
		c := meet(t, common, o)
		first, second := `create /19 {"0":{"0":"00"},"3":"first"}`, `create /19 {"0":{"0":"00"},"3":"second"}`
		c.succeeds(first)
		c.succeeds(second)
		c.succeeds(`create /19 {"id":7,"0":{"0":"00"},"3":"named"}`)
		for p, want := range map[string]string{"/19/0": "uplink", "/19/1": "downlink", "/19/2": "first", "/19/3": "second", "/19/7": "named"} {
			c.has(p+"/3", lwm2m.String(want))
		}
		c.succeeds("delete /19/2")
		c.has("/19/2/3", lwm2m.Value{})
		c.expect("4.04", "delete /19/2")
		c.awaits("the instances are listed", func(r registration) bool {
			return slices.Contains(r.Objects, "/19/3") && slices.Contains(r.Objects, "/19/7") && !slices.Contains(r.Objects, "/19/2")
		})
	})
}

func TestLikesExecuteAndDiscover(t *testing.T) {
	eachLike(t, likes, func(t *testing.T, o device.Options) {
		c := meet(t, common, o)
		c.succeeds("execute /1/0/8")
		c.awaitEvent(device.Updated, 1)
		c.succeeds("execute /16/0/1 0='abc'")
		c.has("/16/0/2", lwm2m.Opaque([]byte("abc")))
		c.succeeds("writeattr /3303/0/5700 pmin=5&pmax=60")
		if o := c.run("discover /3303/0"); !strings.Contains(string(o.Results), "/3303/0/5700") || !strings.Contains(string(o.Results), "pmax") {
			t.Errorf("discovered %s %s", o.Results, o.Failure)
		}
	})
}

func TestLikesComposite(t *testing.T) {
	able := slices.DeleteFunc(slices.Clone(likes), func(o device.Options) bool { return o.Version == lwm2m.V1_0 || o.Like == device.Wakaama })
	eachLike(t, able, func(t *testing.T, o device.Options) {
		c := meet(t, common, o)
		holds(t, c.succeeds("cread /3/0/0 /1/0/6"), `/3/0/0="Dormouse Works"`, "/1/0/6=false")
		c.succeeds("cwrite /1/0/6 true /19/1/2 1367491215")
		c.has("/1/0/6", lwm2m.Boolean(true))
		c.has("/19/1/2", lwm2m.Time(1367491215))
		const seven, observe = "cread /1/0/0 /1/0/1 /1/0/2 /1/0/3 /1/0/5 /1/0/6 /1/0/7", "cobserve /1/0/0 /1/0/1"
		switch o.Like {
		case device.AnjayLite:
			c.expect("5.00", seven)
			c.expect("4.05", observe)
			return
		case device.Zephyr:
			c.expectValues(seven, "/1/0/6=true", "/1/0/7=null")
		default:
			c.expectValues(seven, `/1/0/7="U"`)
		}
		c.expectValues(observe, "/1/0/1=86400")
	})
}

// Wakaama acknowledges a composite request and never answers it. Younger operations go on.
func TestCompositeWithoutAnswer(t *testing.T) {
	t.Parallel()
	n := another(t, func(c *config.Config) { c.RequestTimeout = time.Second })
	c := meet(t, n, device.Options{Like: device.Wakaama})
	op := c.submit("cread /3/0/0 /1/0/6")
	eventually(t, func() error {
		if len(c.asked()) == 0 {
			return errNotYet
		}
		return nil
	})
	c.allowTime()
	holds(t, c.succeeds("read /3/0/0"), `/3/0/0="Dormouse Works"`)
	if status := c.status(op); status == platform.Successful || !strings.HasPrefix(c.asked()[0], "FETCH") {
		t.Errorf("the composite read is %s; asked %q", status, c.asked())
	}
}

func TestLikesObserve(t *testing.T) {
	eachLike(t, likes, func(t *testing.T, o device.Options) {
		c := meet(t, common, o)
		for _, p := range []string{"/3303/0/5700", "/3303/1"} {
			c.succeeds("observe " + p)
		}
		c.pass(time.Minute)
		for _, p := range []string{"/3303/0/5700", "/3303/1/5700"} {
			eventually(t, func() error {
				if c.pass(time.Second); !c.values()[p].Value.Equal(c.value(p)) {
					return errNotYet
				}
				return nil
			})
		}
		c.succeeds("cancelobservation /3303/0/5700\ncancelobservation /3303/1")
		before := c.happened(device.Notified, "")
		if c.pass(time.Minute); before < 2 || c.happened(device.Notified, "") != before {
			t.Errorf("%d notifications, and %d after the cancellation", before, c.happened(device.Notified, "")-before)
		}
	})
}

// At pmax Leshan repeats its Observe number. Each such notification is a measurement.
func TestEqualObserveNumbersAreStored(t *testing.T) {
	t.Parallel()
	n := another(t, func(c *config.Config) { c.ReadAfterRegister = false })
	_, err := n.api.Expect(http.StatusOK, http.MethodPut, api.ProtocolsPath+"/3/resources/7", `{"measurement":{"type":"power","series":"power.U"}}`)
	check(t, err)
	c := meet(t, n, device.Options{Like: device.Leshan, Every: 24 * time.Hour})
	c.succeeds("observe /3/0/7/0 pmax=10")
	c.pass(55 * time.Second)
	c.awaitEvent(device.Notified, 5)
	eventually(t, func() error {
		var list struct{ Measurements []struct{} }
		c.get("/measurement/measurements?pageSize=2000&type=power&source="+c.id.String(), &list)
		if want := 1 + c.happened(device.Notified, ""); len(list.Measurements) != want {
			return fmt.Errorf("%d measurements, want %d", len(list.Measurements), want)
		}
		return nil
	})
}

func TestLikesBootstrap(t *testing.T) {
	suite.Integration(t)
	eachLike(t, likes, func(t *testing.T, o device.Options) {
		for name, fields := range map[string]string{
			"plain": noSec, "key": `"securityMode":"PSK_GENERATED"`, "queue": noSec + `,"bindingMode":"UQ"`,
		} {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				w := announced(t, common, o, account{secure: name == "key"}, fields)
				w.until(device.Registered, 1)
				w.reads("read /3/0/2", w.name)
				if o.Like == device.Leshan { // its Discover says 1.0, which would get UQ
					w.has("/1/0/7", lwm2m.String("U"))
				}
				if name != "plain" || o.Version == lwm2m.V1_0 {
					return
				}
				w.trigger("bootstrap")
				w.until(device.Bootstrapped, 2)
				w.until(device.Registered, 2)
				w.has("/0/0/1", lwm2m.Boolean(true))
			})
		}
	})
}
