package fleet

import (
	"context"
	"io"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/provision"
	"dormouse/node/core/listing"
)

// exportChunk is how much of a file is written at a time, bytes.
const exportChunk = 64 << 10

// Export writes the devices of the view as a CSV file of registrations: those that an
// operator registered as he did, with what their managed objects say by now; those that
// came by themselves or have credentials alone with what is known of them. Keys are in it
// where they are wanted. End devices are not: their gateways bring them. The file has
// columns for attributes and positions only if some device has them. The column PATH names
// a group that the device is in now.
func (f *Fleet) Export(ctx context.Context, keys bool, w io.Writer) error {
	v := f.request()
	columns, err := v.exportColumns(ctx)
	if err != nil {
		return err
	}
	file, groups := columns.AppendHeader(nil), v.newGroupLocator()
	for _, class := range []wire.Class{wire.ClassObject, wire.ClassCredentials} {
		devices := class // of other tenants: by their index
		if !v.whose.scattered() && class == wire.ClassObject {
			devices = wire.ClassRegistration
		}
		loadLine := func(id ids.Object) ([]byte, error) {
			r, known, err := v.records(id.Endpoint())
			if err != nil {
				return nil, err
			}
			d, found, err := v.exported(id.Endpoint(), r, known, class, keys)
			if err != nil || !found {
				return nil, err
			}
			if d.Path, err = groups.exportedPath(id, d.Path); err != nil {
				return nil, err
			}
			var details provision.Details
			if known {
				details = detailsOf([]byte(r.Record.Settings.Fragments))
			}
			var remarks []string
			if known && r.Record.Replacement().IsReplaced() {
				remarks = []string{provision.ReplacedRemark}
			} else if known && r.Contact.Suspended {
				remarks = []string{provision.SuspendedRemark}
			}
			return columns.AppendMarkedCSV(nil, d, details, remarks...), nil
		}
		err := listing.EachID(ctx, v.state, listing.All, v.streamsFrom(devices, 0), loadLine, func(line []byte) (more bool, err error) {
			if file = append(file, line...); len(file) >= exportChunk {
				_, err = w.Write(file)
				file = file[:0]
			}
			return true, err
		})
		if err != nil {
			return err
		}
	}
	_, err = w.Write(file)
	return err
}

// exported is a device with a managed object or, of the class of credentials, one without.
// The arguments r and known are the results of view.records for the device.
func (v view) exported(id ids.Endpoint, r records, known bool, class wire.Class, keys bool) (d provision.Device, found bool, err error) {
	if known != (class == wire.ClassObject) || r.Contact.Gateway != 0 {
		return d, false, nil
	}
	if known && !r.Record.Released {
		p, _, said, err := v.provisioned(id.Object())
		if err != nil {
			return d, false, err
		}
		if said {
			d = p.Device
			if keys {
				d, err = p.Open(v.env.Seal, wire.EndpointKey(id))
			}
			return asObject(d, &r), err == nil, err
		}
	}
	c, secured, err := v.credentialsOf(id)
	if err != nil || !known && !secured || known && r.Record.Released && !secured {
		return d, false, err
	}
	d = provision.Device{Endpoint: c.Endpoint, Mode: provision.NoSec}
	if known {
		d.Endpoint = r.Record.Name
		d = asObject(d, &r)
	}
	if secured {
		d.Mode, d.PSKID = provision.PSK, c.Identity
		if keys {
			err = v.withKey(&d, &c, id)
		}
	}
	return d, err == nil, err
}

func (v view) withKey(d *provision.Device, c *endpoint.Credentials, id ids.Endpoint) error {
	key, err := c.Open(v.env.Seal, wire.EndpointKey(id))
	d.PSKKey = provision.NewKey(key)
	return err
}
