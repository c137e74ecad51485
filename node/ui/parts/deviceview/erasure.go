package deviceview

import (
	"dormouse/codec/platform"
	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/ui/web"
)

// ErasureNote is a banner that says up to when a device's data is erased. The template "device-erasure" renders it.
type ErasureNote struct {
	Until        string
	IsUnfinished bool
	Discarded    string // such as "3 readings"; empty if there are none
}

// LoadErasure returns nil if nothing of the device has been erased.
func LoadErasure(v *web.Visit, d *Device) *ErasureNote {
	var e api.DeviceErasure
	_ = v.Get(platform.DeviceAddress(d.ID, api.ErasureResource), nil, &e) // on error, the page is shown without the banner
	if e.Until.IsZero() {
		return nil
	}
	note := &ErasureNote{Until: v.Clock.Stamp(e.Until), IsUnfinished: e.Unfinished}
	if e.Discarded > 0 {
		note.Discarded = human.Count(int64(e.Discarded), "reading")
	}
	return note
}
