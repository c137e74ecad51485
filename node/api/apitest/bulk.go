package apitest

import (
	"context"
	"io"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
)

// bulk takes files and works none off: their operations stay PENDING.
type bulk struct{ b *Backend }

// Bulk is what admin.Options want, for every tenant.
func (b *Backend) Bulk(string) api.Bulk { return bulk{b} }

func (u bulk) Upload(ctx context.Context, f api.BulkFile, file io.Reader) (ids.Operation, error) {
	text, err := io.ReadAll(file)
	if err != nil {
		return 0, err
	}
	if len(text) == 0 {
		return 0, api.Refuse(api.ErrUnprocessable, "The file is empty.")
	}
	name := "connector"
	device, err := u.b.CreateObject(ctx, platform.ObjectChange{Name: &name}, api.IdempotencyKey{})
	if err != nil {
		return 0, err
	}
	op, err := u.b.CreateOperation(ctx, platform.NewOperation{Device: device.ID, Text: "registers the devices of " + f.File, Creator: f.Creator}, api.IdempotencyKey{})
	return op.ID, err
}

func (u bulk) Results(_ context.Context, _ ids.Operation, withCodes bool, w io.Writer) error {
	header := "line;endpoint id;result;column;reason"
	if withCodes {
		header += ";code"
	}
	_, err := io.WriteString(w, header+"\r\n")
	return err
}

func (u bulk) Export(_ context.Context, _ bool, w io.Writer) error {
	_, err := io.WriteString(w, "endpoint id;securityMode\r\n")
	return err
}

func (u bulk) Retire(context.Context) error { return nil }

func (u bulk) Connector() ids.Object { return 0 }
