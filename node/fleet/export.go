package fleet

import (
	"context"
	"errors"
	"io"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/provision"
	"dormouse/codec/wire"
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
		for shard := range ids.Shard(f.env.Shards) {
			devices := class // of other tenants: by their index
			if !v.whose.scattered() && class == wire.ClassObject {
				devices = wire.ClassRegistration
			}
			stream := stream[ids.Endpoint](v, shard, devices, 0)
			for {
				_, more, err := stream.Head()
				if err = errors.Join(err, ctx.Err()); err != nil {
					return err
				}
				if !more {
					break
				}
				id := stream.Take()
				r, known, err := v.records(id)
				if err != nil {
					return err
				}
				d, found, err := v.exported(id, r, known, class, keys)
				if err != nil {
					return err
				}
				if !found {
					continue
				}
				if d.Path, err = groups.exportedPath(id.Object(), d.Path); err != nil {
					return err
				}
				var details provision.Details
				if known && v.hasAttributes() {
					details = detailsOf([]byte(r.Record.Settings.Fragments))
				}
				if file = columns.AppendCSV(file, d, details); len(file) >= exportChunk {
					if _, err := w.Write(file); err != nil {
						return err
					}
					file = file[:0]
				}
			}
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
