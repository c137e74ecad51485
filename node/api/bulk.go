package api

import (
	"context"
	"io"

	"dormouse/actors/connector"
	"dormouse/actors/keyring"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
)

// Bulk imports and exports files of device configurations. An uploaded file is processed as an
// operation of the tenant's connector device, the managed object that represents the server.
type Bulk interface {
	// Upload stores a file and returns, once the file is durable, the ID of the operation that will
	// process it. It returns ErrUnprocessable if the beginning of the file cannot be parsed,
	// ErrTooLarge if the file is too long, and ErrLimit if too many files are already waiting.
	Upload(ctx context.Context, u BulkFile, file io.Reader) (ids.Operation, error)
	// Results writes to w, as CSV, the outcome of each line that the operation has processed so far. It
	// returns ErrNotFound if the operation has no results. If withCodes is true, the file also has the
	// column "code".
	Results(ctx context.Context, id ids.Operation, withCodes bool, w io.Writer) error
	// Export writes the tenant's devices to w in the file format that Upload accepts. The file includes
	// the devices' keys if keys is true. If only is not nil, the file has only the devices with these IDs.
	Export(ctx context.Context, keys bool, only []ids.Object, w io.Writer) error
	// Retire prepares the removal of the tenant by deleting all of its data in the shards, including
	// the connector device.
	Retire(ctx context.Context) error
	// Connector returns the managed object ID of the tenant's connector device.
	Connector() ids.Object
}

// BulkFile describes an uploaded file of device configurations and how to process it.
type BulkFile struct {
	Remove bool           `json:"remove,omitempty"` // delete the devices that the file lists
	Update bool           `json:"update,omitempty"` // update existing devices whose configuration differs
	Form   connector.Form `json:"form"`
	File   string         `json:"file,omitempty"` // the file name, or "" if there is none

	keyring.Consent // applies to every line

	Creator string `json:"-"` // the uploading user as tenant/name, recorded in the operation
}

// BulkPath is the API path to which files of device configurations are uploaded.
const BulkPath = platform.RegistrationsPath + "/bulk"

// ResultsAddress returns the API path of the line-by-line results of the import operation with the
// given ID.
func ResultsAddress(id ids.Operation) string { return BulkPath + "/" + id.String() + "/results" }

// ConnectorPath is the API path that returns the ID of the tenant's connector device, so that clients
// do not have to search the inventory for it.
const ConnectorPath = "/service/lwm2m-agent/connector"
