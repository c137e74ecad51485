package deviceview

import (
	"time"

	"dormouse/actors/replacement"
	"dormouse/codec/platform"
	"dormouse/node/ui/web"
)

// replacementNote is a banner that links to the other device of a replacement.
type replacementNote struct {
	IsNew bool     // this device is the new one
	Other web.Link // has no address if the other device is gone or hidden
	When  string
	State replacement.State
	Page  string // on which the user can finish or undo the replacement, or ""
}

// IsReplaced reports whether another device has taken this device's place.
func (d *Device) IsReplaced() bool { return !d.Registration.ReplacedAt.IsZero() }

// Label returns the name under which a list shows the device. It marks a replaced device, because the successor usually
// has the same name. The receiver is nil for a device that could not be read.
func (d *Device) Label(name string) string {
	if d == nil {
		return name
	}
	return LabelOf(name, &d.Registration)
}

// LabelOf is like Device.Label for the device with the given registration.
func LabelOf(name string, r *platform.Registration) string {
	if r.ReplacedAt.IsZero() {
		return name
	}
	return name + replacedMark
}

// replacedMark follows the name of a replaced device.
const replacedMark = " (replaced)"

// LoadReplacement reads the replacements in which a device takes part. For most devices, that needs no request.
func LoadReplacement(v *web.Visit, d *Device) (links replacement.View, err error) {
	if d.IsReplaced() || !d.Registration.InServiceSince.IsZero() {
		err = v.Get(platform.DeviceAddress(d.ID, replacement.Resource), nil, &links)
	}
	return links, err
}

// showReplacement adds the banners, and removes what a replaced device cannot do.
func (top *Header) showReplacement(v *web.Visit) error {
	links, err := LoadReplacement(v, top.Device)
	add := func(o *replacement.Other, oldID string) {
		note := replacementNote{
			IsNew: oldID != top.Device.ID, Other: web.Link{Name: "another device"}, When: v.Clock.Stamp(o.At), State: o.State,
		}
		if o.ID != "" {
			note.Other = web.Link{Name: o.Endpoint, Address: web.DeviceURL(o.ID, "")}
		}
		if top.CanAdmin && oldID != "" {
			note.Page = web.DeviceURL(oldID, "replace")
		}
		top.Replacements = append(top.Replacements, note)
	}
	if o := links.Replaces; o != nil {
		add(o, o.ID)
	}
	if o := links.ReplacedBy; o != nil {
		add(o, top.Device.ID)
		top.CanOperate = false
		top.Next = time.Time{}
		top.Status.State = web.ReplacedLook
		top.Status.Says = web.Phrase{Before: "Replaced, and no longer in service"}
	}
	return err
}
