package virtual

import "dormouse/bench/device/secure"

// packedAway stands for a session that lies in Fleet.packed.
var packedAway = new(secure.Link)

// sessionOf is the session of a device that has one, ready for use.
func (f *Fleet) sessionOf(d *device) *secure.Link {
	if d.session == packedAway {
		d.session = f.packed[d.index].Link()
	}
	return d.session
}

// packSession gives back the memory of a session that is not in use.
func (f *Fleet) packSession(d *device) {
	if f.packed == nil {
		f.packed = make([]secure.Packed, len(f.devices))
	}
	if d.session == packedAway || d.session.Pack(&f.packed[d.index]) {
		d.session = packedAway
	} else {
		d.session.Sleep()
	}
}
