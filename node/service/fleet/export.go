package fleet

import (
	"context"
	"io"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/provision"
	"dormouse/node/core/listing"
	"dormouse/node/core/owner"
)

// exportChunk is how much of a file is written at a time, bytes.
const exportChunk = 64 << 10

// Export writes the devices of the view as a CSV file of registrations: those that an
// operator registered as he did, with what their managed objects say by now; those that
// came by themselves or have credentials alone with what is known of them. Keys are in it
// where they are wanted. End devices are not: their gateways bring them. The file has
// columns for attributes and positions only if some device has them. The column PATH names
// a group that the device is in now. If only is not nil, the file has only the devices with these IDs.
func (f *Fleet) Export(ctx context.Context, keys bool, only []ids.Object, w io.Writer) error {
	return f.door.Pacer.Run(ctx, owner.ExportWork, func(ctx context.Context) (err error) {
		x := deviceExport{view: f.request(), keys: keys, to: w}
		x.columns, err = f.exportColumns(ctx)
		if err != nil {
			return err
		}
		x.file = x.columns.AppendHeader(nil)
		x.groups = x.newGroupLocator()
		if only != nil {
			err = x.write(ctx, wire.ClassObject, listing.Keys(sortedIDs(only)))
		} else {
			err = x.writeAll(ctx)
		}
		if err == nil {
			_, err = w.Write(x.file)
		}
		return err
	})
}

// deviceExport is the state of one call of [Fleet.Export].
type deviceExport struct {
	view
	keys    bool
	columns provision.DetailColumns
	groups  *groupLocator
	to      io.Writer
	file    []byte // the lines that have not been written yet
}

// writeAll writes the devices that have a managed object, and then those that have only credentials.
func (x *deviceExport) writeAll(ctx context.Context) error {
	for _, class := range []wire.Class{wire.ClassObject, wire.ClassCredentials} {
		devices := class // of other tenants: by their index
		if !x.whose.scattered() && class == wire.ClassObject {
			devices = wire.ClassRegistration
		}
		streams := x.streamsFrom(devices, 0)
		err := listing.Preload(ctx, x.state, streams)
		if err == nil {
			err = x.write(ctx, class, listing.Concat(streams))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// write writes the lines of those devices that belong to the class; see view.exported.
func (x *deviceExport) write(ctx context.Context, class wire.Class, devices listing.Source[ids.Object]) error {
	load := func(id ids.Object) ([]byte, error) { return x.line(id, class) }
	return listing.Each(ctx, x.state, listing.All, devices, load, func(line []byte) (more bool, err error) {
		x.file = append(x.file, line...)
		if len(x.file) < exportChunk {
			return true, owner.Pause(ctx)
		}
		_, err = x.to.Write(x.file)
		x.file = x.file[:0]
		return true, err
	})
}

// line returns the line of a device, or nil if the device has none in the class.
func (x *deviceExport) line(id ids.Object, class wire.Class) ([]byte, error) {
	r, known, err := x.records(id.Endpoint())
	if err != nil {
		return nil, err
	}
	d, found, err := x.exported(id.Endpoint(), r, known, class, x.keys)
	if err != nil || !found {
		return nil, err
	}
	d.Path, err = x.groups.exportedPath(id, d.Path)
	if err != nil {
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
	return x.columns.AppendMarkedCSV(nil, d, details, remarks...), nil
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
			if keys && err == nil {
				d.HasUsedKey, err = p.MayHaveUsedKey(v.state, v.env.Shards.Of(id), id)
			}
			return asObject(d, &r), err == nil, err
		}
	}
	c, secured, err := v.reader().Credentials(id)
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
