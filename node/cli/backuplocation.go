package cli

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"dormouse/internal/util/localpath"
	"dormouse/node/ops/s3"
	"dormouse/persistence/archive"
)

const (
	roleFlag       = "s3-role-credentials"
	addressingFlag = "s3-addressing"
)

// storageFlags declares the flags that backupLocation reads.
func (inv *invocation) storageFlags(f *flagSet) {
	f.Bool(roleFlag, false, "access S3 with the role of this instance or pod instead of access keys; without this flag, "+
		"no metadata service is contacted")
	f.String(addressingFlag, "", "the `STYLE` of S3 requests: virtual puts the bucket into the host name, path puts it into the path, "+
		"and auto chooses by the endpoint; the default is the profile's addressing_style, or else auto")
}

// backupLocation returns the location that a path or an S3 URL names. Unless it succeeds, the argument must not be
// printed, because it may be a URL with a password.
func (inv *invocation) backupLocation(path string, o archive.Observer) (archive.Location, error) {
	if !s3.IsAddress(path) {
		if err := inv.checkLocalPath(path); err != nil {
			return nil, err
		}
		return archive.Local(path, o), nil
	}
	store, err := inv.openS3(path)
	if err != nil {
		return nil, err
	}
	return archive.InStore(store, store.Manifest, o), nil
}

// checkLocalPath rejects a location that looks like a mistyped URL.
func (inv *invocation) checkLocalPath(path string) error {
	if err := localpath.Check(path); err != nil {
		return wrong("a URL must have the form s3://BUCKET/PREFIX/. Otherwise, %v", err)
	}
	inv.warnUnused("with a local path", roleFlag, addressingFlag)
	return nil
}

// openS3 returns the store at an S3 URL.
func (inv *invocation) openS3(location string) (*s3.Store, error) {
	address, err := s3.ParseAddress(location)
	if err != nil {
		return nil, wrong("%v", err)
	}
	useRole, _ := inv.flags.GetBool(roleFlag) // storageFlags has declared it
	addressing, _ := inv.flags.GetString(addressingFlag)
	return s3.Open(address, s3.Options{Getenv: inv.Getenv, RoleCredentials: useRole, Addressing: addressing})
}

// openStoredBackup opens the backup at a path or an S3 URL. Its errors name the location if that is safe.
func (inv *invocation) openStoredBackup(path string) (*archive.Backup, error) {
	location, err := inv.backupLocation(path, archive.Observer{Notice: inv.showProgress("").warn})
	if err != nil {
		return nil, err
	}
	ctx, stop := untilSignal()
	defer stop()
	b, err := location.Open(ctx)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return b, nil
}

// untilSignal returns a context that ends when the process is asked to stop, so that a command can clean up. A second
// signal ends the process at once.
func untilSignal() (context.Context, context.CancelFunc) {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, stop)
	return ctx, stop
}
