package api

import (
	"context"
	"io"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
)

// Binaries stores and reads the files of binaries. A binary is a managed object that has a file
// attached. Binaries are listed, updated and deleted like any other managed object, and deleting a
// binary also deletes its file.
type Binaries interface {
	// NewBinary starts uploading the file of a binary that does not exist yet, and ReplaceBinary starts
	// uploading a replacement file for an existing binary. If the tenant has used up its storage quota,
	// the upload fails no later than at the first byte.
	NewBinary(ctx context.Context) (Upload, error)
	ReplaceBinary(ctx context.Context, id ids.Object) (Upload, error)
	// Binary opens the file of a managed object for reading. It returns ErrNotFound if the object has
	// no file.
	Binary(ctx context.Context, id ids.Object) (Binary, error)
}

// Upload is a file upload in progress. Write returns once the data does not need to be kept in memory
// any longer. Writing too many bytes fails with ErrTooLarge or ErrLimit.
type Upload interface {
	io.Writer
	// Finish attaches the uploaded file to the managed object and applies the change c to that object,
	// in one atomic step.
	Finish(ctx context.Context, c platform.ObjectChange) (platform.ManagedObject, error)
	// Drop ends the upload and discards its data. A file that Finish has already stored is kept.
	Drop()
}

// Binary is a managed object together with a reader for its file. Version distinguishes the current
// file from the files that the object had earlier.
type Binary struct {
	Object  platform.ManagedObject
	Version string
	Bytes   io.ReadSeeker
}
