package datamodel

import (
	"errors"
	"fmt"
	"net/http"
	"time"

	"dormouse/node/app/apptest"
)

// This file has the steps that change who has an object, and those that stop the node.

// pickDevice returns a registered device. If need be, a tenant adds it first.
func (w *world) pickDevice() *object { return w.ensureAdded(pick(w, w.objects[:3]...)) }

// pickObject returns any object that exists. If need be, a tenant adds it first.
func (w *world) pickObject() *object {
	o := pick(w, w.objects...)
	if o.released {
		return o
	}
	return w.ensureAdded(o)
}

func (w *world) ensureAdded(o *object) *object {
	// The choices are made in any case: the rest of the step then stays the same while
	// a scenario shrinks.
	t, useDeviceTime := pick(w, w.tenants...), !w.oneIn(3)
	if o.tenant == nil || o.released {
		w.addObject(o, t, useDeviceTime)
	}
	return o
}

func (w *world) addObject(o *object, t *tenant, useDeviceTime bool) {
	w.serial++
	name := fmt.Sprintf("%s-%d", o.label, w.serial)
	if !o.isDevice {
		w.logf("%s adds the object %s", t.name, o.label)
		o.add(t, w.create(t, inventoryPath, fields{"name": name, "c8y_IsDevice": fields{}}), name, false)
		w.labels = append(w.labels, o.id, o.label)
		return
	}
	w.logf("%s adds the device %s, enableResourceLevelTimestamp=%v", t.name, o.label, useDeviceTime)
	id := w.create(t, agentPath+"/deviceRegistration", fields{
		"endpointId": o.label, "name": name, "securityMode": "NO_SEC", "enableResourceLevelTimestamp": useDeviceTime,
	})
	d, returns := w.devices[o], o.tenant == t
	o.add(t, id, name, useDeviceTime)
	w.labels = append(w.labels, o.id, o.label)
	d.sent = nil
	defer t.noteRegistration(id, time.Now())
	w.check(d.register(o.label))
	if returns {
		// The node restores observations before it runs this. The device refuses all of them.
		w.runCommand(t, id, "read "+path{resource: unmapped}.resourcePath())
	}
}

func (t *tenant) noteRegistration(source string, since time.Time) {
	t.registrations[source] = append(t.registrations[source], span{since.UnixMilli(), time.Now().UnixMilli()})
}

// change is a request that alters who has an object, with its effect on the model.
type change struct {
	text    string
	request func() (apptest.Reply, error)
	apply   func()
	from    *tenant // has the object before the change, and not after it
	object  *object
}

func (w *world) newMove() change {
	o := w.pickDevice()
	to := pick(w, w.tenants...)
	for to == o.tenant {
		to = pick(w, w.tenants...)
	}
	from := o.tenant
	return change{
		text: fmt.Sprintf("%s moves from %s to %s", o.label, from.name, to.name), from: from, object: o,
		request: func() (apptest.Reply, error) {
			return w.request(from, http.MethodPost, agentPath+"/devices/"+o.id+"/move", fields{"tenant": to.name})
		},
		apply: func() {
			o.move(to)
			w.resolveOpenAlarms(to, o)
			w.devices[o].forgetObservations()
		},
	}
}

// resolveOpenAlarms clears one of two open alarms of a type, if a move has brought one to a
// tenant that had kept another. The node says which of them stays open.
func (w *world) resolveOpenAlarms(t *tenant, o *object) {
	f := filter{kind: alarms, source: o.id, resolved: "false"}
	for _, moved := range t.selected(f) {
		kept := t.openAlarm(o.id, moved.typ)
		if kept == moved {
			continue
		}
		f.typ = moved.typ
		if open := w.readList(t, alarms, f.path(), 2, false); len(open) > 0 && moved.accepts(open[0]) && open[0].id != kept.id {
			kept.status = cleared
		} else {
			moved.status = cleared
		}
	}
}

func (w *world) newDeletion(o *object) change {
	from := o.tenant
	return change{
		text: fmt.Sprintf("%s deletes %s", from.name, o.label), from: from, object: o, apply: o.delete,
		request: func() (apptest.Reply, error) { return w.request(from, http.MethodDelete, inventoryPath+"/"+o.id, nil) },
	}
}

func (w *world) perform(c change) {
	w.logf("%s", c.text)
	reply, err := c.request()
	if w.check(err); reply.Status >= 300 {
		w.failf("status %d: %s", reply.Status, reply.Body)
	}
	c.apply()
}

func (w *world) moveDevice() { w.perform(w.newMove()) }

func (w *world) deleteObject() { w.perform(w.newDeletion(w.pickObject())) }

// cleanUp frees the name of a device. Its data stays with its tenant, whoever takes the name.
func (w *world) cleanUp() {
	o := w.pickDevice()
	w.logf("%s cleans up %s", o.tenant.name, o.label)
	defer o.tenant.noteRegistration(o.id, time.Now())
	if o.tenant.name != management { // a new tenant gets its connector device only after some seconds
		w.call(o.tenant, http.MethodPost, agentPath+"/devices/"+o.label+"/release", nil)
	} else if !w.runCommand(o.tenant, w.connectorOf(o.tenant), "cleanupClusterTenantObjectsForEndpoint "+o.label) {
		w.failf("the cleanup failed")
	}
	o.released = true
}

// connectorOf returns the ID of a tenant's connector device, which the node makes by itself.
func (w *world) connectorOf(t *tenant) (id string) {
	w.check(apptest.Eventually(func() error {
		reply := w.call(t, http.MethodGet, inventoryPath+"?type=c8y_lwm2m_connector", nil)
		for _, o := range decode[struct{ ManagedObjects []struct{ ID string } }](w, reply.Body).ManagedObjects {
			id = o.ID
			return nil
		}
		return errors.New("there is no connector device")
	}))
	return id
}

func (w *world) createTenant(t *tenant) {
	w.create(w.tenants[0], "/tenant/tenants", fields{"id": t.name, "company": t.name})
}

// recreateTenant deletes a tenant and makes it again. The API wants its objects deleted first,
// so the data that goes with it is what cleanups have left there.
func (w *world) recreateTenant() {
	t := pick(w, w.tenants[1:]...)
	for _, o := range w.objects {
		if o.tenant == t {
			w.perform(w.newDeletion(o))
		}
	}
	w.logf("the tenant %s is deleted and made again", t.name)
	w.call(w.tenants[0], http.MethodDelete, "/tenant/tenants/"+t.name, nil)
	*t = *newTenant(t.name)
	w.createTenant(t)
}

func (w *world) pack() {
	w.logf("the node packs and deletes old data")
	w.check(w.node.pack())
}

func (w *world) restart() {
	w.logf("the node restarts")
	w.api.Close()
	w.check(w.node.stop())
	w.check(w.node.start())
}

// crash ends the node during a move or a deletion. Afterwards the change has happened
// entirely or not at all, and it has happened if it was answered.
func (w *world) crash() {
	var c change
	if w.oneIn(3) {
		c = w.newDeletion(w.pickObject())
	} else {
		c = w.newMove()
	}
	w.logf("the node crashes while %s", c.text)
	answered, err := w.node.crash(w.rand, func() bool {
		defer w.api.Close()
		reply, err := c.request()
		return err == nil && reply.Status < 300
	})
	w.check(err)
	w.check(w.node.start())
	reply := w.expect(c.from, http.MethodGet, inventoryPath+"/"+c.object.id, nil, http.StatusOK, http.StatusNotFound)
	switch {
	case reply.Status == http.StatusNotFound:
		w.logf("  (it has happened)")
		c.apply()
		w.compareTenant(c.from)
		if to := c.object.tenant; to != nil {
			// The node finishes a move by itself. Until then the new tenant may lack some data.
			w.check(apptest.Eventually(func() error { return catch(func() { w.compareTenant(to) }) }))
		}
	case answered:
		w.failf("the change was answered, and is lost")
	}
}
