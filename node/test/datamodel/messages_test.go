package datamodel

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"
)

// This file has the steps in which devices report values, and those that change mappings.

// mappingChoices are the mappings that each resource can have. Management begins with the first.
var mappingChoices = map[int][]mapping{
	temperature: {
		{typ: "heat", series: "heat.T", unit: "C"},
		{typ: "heat", series: "heat.T", unit: "K"},
		{typ: "climate", series: "air.T", unit: "C", event: "measured"},
		{typ: "heat", series: "heat.T{instance}", unit: "C"},
		{},
	},
	phases: {{typ: "power", series: "power.L", unit: "W"}, {typ: "load", series: "heat.L", unit: "W"}, {}},
	door:   {{event: "door"}, {event: "gate"}, {}},
	pressure: {
		{alarm: "pressure", severity: "MAJOR", hasRule: true},
		{alarm: "pressure", severity: "MINOR", hasRule: true, typ: "heat", series: "pipe.P", unit: "bar"},
	},
	errorCodes: {{alarm: "errors", severity: "WARNING", hasRule: true}},
	smoke:      {{alarm: "smoke", severity: "CRITICAL"}, {alarm: "smoke", severity: "MAJOR"}},
	water:      {{alarm: "water", severity: "MINOR"}},
}

func (to mapping) json() string {
	body := fields{}
	if to.series != "" {
		body["measurement"] = fields{"type": to.typ, "series": to.series, "unit": to.unit}
	}
	if to.event != "" {
		body["event"] = fields{"type": to.event, "text": to.event}
	}
	if to.alarm != "" {
		alarm := fields{"type": to.alarm, "text": to.alarm, "severity": to.severity, "status": active}
		if to.hasRule {
			alarm["when"] = fields{"type": "number", "rule": "greater", "value": threshold}
		}
		body["alarm"] = alarm
	}
	return toJSON(body)
}

// defineObject uploads the object and its first mappings to management.
func (w *world) defineObject() {
	var items strings.Builder
	for resource := temperature; resource <= unmapped; resource++ {
		instances := "Single"
		if isMultiple(resource) {
			instances = "Multiple"
		}
		fmt.Fprintf(&items, `<Item ID="%d"><Name>R%[1]d</Name><Operations>R</Operations><MultipleInstances>%s</MultipleInstances>`+
			`<Mandatory>Optional</Mandatory><Type>Float</Type></Item>`, resource, instances)
	}
	definition := fmt.Sprintf(`<LWM2M><Object><Name>Boiler</Name><ObjectID>%d</ObjectID><MultipleInstances>Multiple</MultipleInstances>`+
		`<Mandatory>Optional</Mandatory><Resources>%s</Resources></Object></LWM2M>`, objectID, &items)
	reply, err := w.request(w.tenants[0], http.MethodPost, agentPath+"/deviceProtocols", definition, "Content-Type", "application/xml")
	if w.check(err); reply.Status >= 300 {
		w.failf("uploading the definition: %s", reply.Body)
	}
	for resource, choices := range mappingChoices {
		w.setMapping(w.tenants[0], resource, choices[0])
	}
}

func mappingPath(resource int) string {
	return fmt.Sprintf("%s/deviceProtocols/%d/resources/%d", agentPath, objectID, resource)
}

func (w *world) setMapping(t *tenant, resource int, to mapping) {
	w.call(t, http.MethodPut, mappingPath(resource), to.json())
	t.mappings[resource] = to
}

func (w *world) changeMapping() {
	t, resource := pick(w, w.tenants...), pick(w, temperature, temperature, phases, door, pressure, smoke)
	if _, own := t.mappings[resource]; own && t.name != management && w.oneIn(2) {
		w.logf("%s removes its mapping of resource %d", t.name, resource)
		w.call(t, http.MethodDelete, mappingPath(resource), nil)
		delete(t.mappings, resource)
		return
	}
	to := pick(w, mappingChoices[resource]...)
	w.logf("%s maps resource %d to %s", t.name, resource, to.json())
	w.setMapping(t, resource, to)
}

// tick advances the clock of a device and returns its time, or 0 if it has no clock.
func (w *world) tick(o *object) int64 {
	if !o.hasClock {
		return 0
	}
	w.devices[o].clock += second
	return w.devices[o].clock
}

// newValues makes a value for some instances of a resource, all of one time.
func (w *world) newValues(resource int, instances []int, at int64) (values []value) {
	for _, instance := range instances {
		resourceInstances := []int{0}
		if isMultiple(resource) {
			resourceInstances = w.someOfThree()
		}
		for _, i := range resourceInstances {
			v := value{path{instance, resource, i}, w.nextNumber(), at}
			if raisesAlarm(resource) && w.oneIn(2) {
				v.number += threshold
			}
			values = append(values, v)
		}
	}
	return values
}

func (w *world) someOfThree() []int { return w.rand.Perm(3)[:pick(w, 1, 1, 2, 3)] }

// newMessage makes current and older values of some resources. It leaves out what the docs
// leave open: two values of one path and time, and older values for alarms unless these have a
// rule, a single resource and the device's time.
func (w *world) newMessage(o *object, instances func() []int, resources ...int) (m message) {
	now := w.tick(o)
	for _, resource := range resources {
		// The docs do not say whose name wins where a device meets a kept history in which another
		// instance was the first. So a device that is added again begins with the same instance.
		if p, had := o.firstPaths[resource]; had && o.device.plainName[resource] != p {
			m.values = append(m.values, value{p, w.nextNumber(), now})
			continue
		}
		times := []int64{now}
		switch {
		case !o.hasClock:
		case !raisesAlarm(resource):
			times = pick(w, times, times, []int64{0}, []int64{w.pastTime()}, []int64{now - second}, []int64{w.pastTime(), now, w.pastTime()})
		case resource == pressure && o.device.useDeviceTime:
			older := now - (1+w.rand.Int64N(6))*second
			times = pick(w, times, times, []int64{older}, []int64{now, older})
		}
		for _, at := range times {
			for _, v := range w.newValues(resource, instances(), at) {
				twice := slices.ContainsFunc(m.values, func(x value) bool { return x.path == v.path && x.time == at })
				if !twice && (at == 0 || at != o.device.newest[v.path].time) {
					m.values = append(m.values, v)
				}
			}
		}
	}
	return m
}

func (w *world) showValues(values []value) string {
	var words []string
	for i, v := range values {
		if i == 12 {
			words = append(words, fmt.Sprintf("and %d more", len(values)-i))
			break
		}
		word := fmt.Sprintf("%s=%v", strings.TrimPrefix(v.path.String(), fmt.Sprint("/", objectID)), v.number)
		if v.time != 0 {
			word += "@" + w.showTime(v.time)
		}
		words = append(words, word)
	}
	return strings.Join(words, " ")
}

// deliver has transmit bring a message to the node, and then gives it to the model.
func (w *world) deliver(o *object, verb string, m message, transmit func([]value) error) {
	if len(m.values) == 0 {
		return
	}
	w.logf("%s %s %s", o.label, verb, w.showValues(m.values))
	before := time.Now().UnixMilli()
	w.check(transmit(m.values))
	w.receive(o, m, span{before, time.Now().UnixMilli()})
	w.learnEscalations(o.tenant)
	w.devices[o].sent = append(w.devices[o].sent, m)
}

// learnEscalations asks the node whether repeated values have raised the severity of open alarms.
func (w *world) learnEscalations(t *tenant) {
	for _, r := range t.records {
		by := r.mayEscalate
		if by == nil {
			continue
		}
		r.mayEscalate = nil
		path := fmt.Sprintf("%s?source=%s&type=%s&severity=%s&resolved=false", alarms.path, r.source, r.typ, by.severity)
		if len(decode[page](w, w.call(t, http.MethodGet, path, nil).Body).Alarms) > 0 {
			r.escalate(by)
		}
	}
}

func firstInstance() []int { return []int{0} }

func (w *world) sendOneSensor() {
	o := w.pickDevice()
	w.deliver(o, "sends", w.newMessage(o, firstInstance, temperature, door), w.devices[o].send)
}

func (w *world) sendThermometers() {
	o := w.pickDevice()
	w.deliver(o, "sends", w.newMessage(o, w.someOfThree, temperature), w.devices[o].send)
}

func (w *world) sendSensors() {
	o := w.pickDevice()
	resources := pick(w, []int{phases}, []int{door}, []int{temperature, phases, door})
	w.deliver(o, "sends", w.newMessage(o, w.someOfThree, resources...), w.devices[o].send)
}

func (w *world) sendAlarms() {
	o := w.pickDevice()
	resources := pick(w, []int{smoke}, []int{water}, []int{smoke, water})
	w.deliver(o, "sends", w.newMessage(o, firstInstance, resources...), w.devices[o].send)
}

func (w *world) sendRuleValues() {
	o := w.pickDevice()
	resources := pick(w, []int{pressure}, []int{errorCodes}, []int{temperature, pressure, errorCodes, smoke})
	w.deliver(o, "sends", w.newMessage(o, w.someOfThree, resources...), w.devices[o].send)
}

// sendAgain repeats an earlier message as a new one, as a device does that missed the answer.
// Of the values for alarms it repeats those that newMessage may make old.
func (w *world) sendAgain() {
	o := w.pickDevice()
	d := w.devices[o]
	if len(d.sent) == 0 {
		return
	}
	values := slices.DeleteFunc(slices.Clone(pick(w, d.sent...).values), func(v value) bool {
		return raisesAlarm(v.path.resource) && (v.path.resource != pressure || v.time == 0 || !o.device.useDeviceTime)
	})
	w.deliver(o, "sends again", message{values: values}, d.send)
}

// sendBacklog uploads more measurements than a chunk of the store holds, or more events than
// one step of a move takes along. It sends two parts that overlap.
func (w *world) sendBacklog() {
	o := w.ensureAdded(pick(w, w.objects[:2]...)) // these have a clock
	if len(o.tenant.records) > 1500 {
		return
	}
	var values []value
	end, interval := min(w.pastTime(), w.start-2*hour), pick(w, second, second, 5*minute)
	if end < w.start-5*day && end > w.start-100*day {
		interval = second // it must not reach the age of a retention rule
	}
	resource := pick(w, temperature, temperature, door)
	instance := o.firstPaths[resource].instance
	for i := range 1030 + w.rand.Int64N(100) {
		values = append(values, w.newValues(resource, []int{instance}, end-i*interval)...)
	}
	if w.oneIn(2) {
		slices.Reverse(values)
	}
	cut := 10 + w.rand.IntN(len(values)-20)
	w.deliver(o, "sends", message{values: values[:cut+5]}, w.devices[o].send)
	w.compareTenant(o.tenant)
	w.deliver(o, "sends", message{values: values[cut:]}, w.devices[o].send)
}

// notify reports one resource by its observation, or in the answer that begins one.
func (w *world) notify() {
	o, instance := w.pickDevice(), w.rand.IntN(2)
	resource := pick(w, temperature, temperature, phases, pressure, errorCodes, errorCodes)
	if _, named := o.device.plainName[phases]; resource == phases && !named {
		resource = temperature // the model does not follow which of its last values a shorter list removes
	}
	m := w.newMessage(o, func() []int { return []int{instance} }, resource)
	if len(m.values) == 0 {
		return
	}
	m.complete = isMultiple(resource)
	d, observed := w.devices[o], m.values[0].path.resourcePath()
	if token := d.token(observed); token != nil {
		w.deliver(o, "notifies", m, func(values []value) error { return d.notify(token, values) })
		return
	}
	w.deliver(o, "answers an Observe with", m, func(values []value) error {
		if d.prepareAnswer(observed, values); !w.runCommand(o.tenant, o.id, "observe "+observed) {
			return fmt.Errorf("observe %s failed", observed)
		}
		return nil
	})
}
