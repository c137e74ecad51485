package admin

import (
	"context"
	"errors"
	"io"
	"strings"

	"dormouse/actors/connector"
	"dormouse/internal/domain/provision"
	"dormouse/node/api"
	"dormouse/node/core/table"
)

// converting lets the process convert one workbook at a time, which limits the memory for their unpacked contents.
var converting = make(chan struct{}, 1)

// readDeviceFile returns an uploaded file of devices in a form that package provision can read: a workbook as a sheet
// file, and text in UTF-8. The argument encoding is the encoding that the request names, or "".
func readDeviceFile(ctx context.Context, file io.Reader, u api.BulkFile, encoding string) ([]byte, error) {
	content, err := io.ReadAll(file) // fileOf has limited its size
	if err != nil {
		return nil, err
	}
	if u.Form == connector.CSV && table.IsWorkbook(content) {
		return convertWorkbook(ctx, content, u.Remove)
	}
	text, err := provision.Decode(content, encoding)
	return text, refuseFile(err)
}

// convertWorkbook returns the sheet file for a workbook.
func convertWorkbook(ctx context.Context, packed []byte, toDelete bool) ([]byte, error) {
	select {
	case converting <- struct{}{}:
		defer func() { <-converting }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	text, err := table.ConvertWorkbook(ctx, packed, table.WorkbookOptions{MaxSize: provision.MaxFile, ToDelete: toDelete})
	if err == nil || ctx.Err() != nil {
		return text, ctx.Err()
	}
	kind := api.ErrUnprocessable
	message := err.Error()
	if errors.Is(err, table.ErrWorkbookTooLarge) {
		kind = api.ErrTooLarge
	}
	return nil, api.Refuse(kind, "%s.", strings.ToUpper(message[:1])+message[1:])
}
