package admin

import (
	"bytes"
	"context"
	"errors"
	"io"
	"strings"

	"dormouse/internal/domain/provision"
	"dormouse/node/api"
	"dormouse/node/core/table"
)

// converting lets the process convert one workbook at a time, which limits the memory for their unpacked contents.
var converting = make(chan struct{}, 1)

// convertWorkbook returns an uploaded list of devices in a form that provision.Reader can read. It recognizes a
// workbook by its first bytes, and returns the contents of any other file unchanged.
func convertWorkbook(ctx context.Context, file io.Reader, toDelete bool) (io.Reader, error) {
	head, err := io.ReadAll(io.LimitReader(file, int64(len(provision.SheetMark))))
	file = io.MultiReader(bytes.NewReader(head), file)
	if err != nil || !table.IsWorkbook(head) {
		return file, err
	}
	packed, err := io.ReadAll(file) // fileOf has limited its size
	if err != nil {
		return nil, err
	}
	select {
	case converting <- struct{}{}:
		defer func() { <-converting }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	text, err := table.ConvertWorkbook(ctx, packed, table.WorkbookOptions{MaxSize: provision.MaxFile, ToDelete: toDelete})
	if err == nil || ctx.Err() != nil {
		return bytes.NewReader(text), ctx.Err()
	}
	kind := api.ErrUnprocessable
	message := err.Error()
	if errors.Is(err, table.ErrWorkbookTooLarge) {
		kind = api.ErrTooLarge
	}
	return nil, api.Refuse(kind, "%s.", strings.ToUpper(message[:1])+message[1:])
}
