// Package s3 stores a backup repository in an S3 bucket, below a prefix. It finds the endpoint and
// the credentials as the AWS tools do, repeats failed requests, and describes failures without quoting the server,
// whose responses can contain credentials.
package s3

import (
	"bytes"
	"context"
	"crypto/md5"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/s3utils"

	"dormouse/internal/util/timing"
	"dormouse/persistence/archive"
)

// Options tell Open where to find its settings.
type Options struct {
	Getenv func(string) string
	// RoleCredentials selects the credentials of the instance's or pod's role. Without it, no metadata service is
	// contacted.
	RoleCredentials bool
	// Addressing is "auto", "path" or "virtual". If it is empty, the profile decides.
	Addressing string
}

// Store implements [archive.Store].
type Store struct {
	Address
	client   *minio.Core
	endpoint string // for messages
	region   string
	watch    *watchdog
}

// Open returns the store at an address. It sends no request.
func Open(at Address, o Options) (*Store, error) {
	return openThrough(http.DefaultTransport.(*http.Transport).Clone(), at, o)
}

func openThrough(transport *http.Transport, at Address, o Options) (*Store, error) {
	set, err := loadSettings(o)
	if err != nil {
		return nil, err
	}
	transport.MaxIdleConnsPerHost = 32
	transport.DisableCompression = true
	transport.TLSClientConfig = set.tls
	// With HTTP/2, all requests would share one connection, and a retry would use the connection that has stalled.
	transport.Protocols = new(http.Protocols)
	transport.Protocols.SetHTTP1(true)
	if o.RoleCredentials {
		set.credentials = roleCredentials(transport, set.region, o.Getenv)
	}
	if set.region == "" && !s3utils.IsAmazonEndpoint(*set.endpoint) {
		set.region = "us-east-1" // only Amazon can be relied on to tell the region of a bucket
	}
	s := &Store{Address: at, endpoint: set.endpoint.Scheme + "://" + set.endpoint.Host, region: set.region, watch: &watchdog{next: transport}}
	s.client, err = minio.NewCore(set.endpoint.Host, &minio.Options{Creds: set.credentials, Secure: set.endpoint.Scheme == "https",
		Region: set.region, Transport: s.watch, MaxRetries: quickTries, BucketLookup: set.addressing})
	if err != nil {
		return nil, fmt.Errorf("cannot use the S3 endpoint %s: %w", s.endpoint, err)
	}
	s.client.SetS3EnableDualstack(set.dualStack) // use the same host names as the AWS tools, which firewalls expect
	return s, nil
}

// List implements [archive.Store].
func (s *Store) List(ctx context.Context, folder string) (objects []archive.Object, err error) {
	options := minio.ListObjectsOptions{Prefix: s.Prefix, FetchOwner: new(false)}
	if folder != "" {
		options.Prefix = s.Prefix + folder + "/"
		options.Recursive = true
	}
	attempts := 0
	err = s.request(ctx, "list the objects", func(ctx context.Context) error {
		attempts++
		if attempts > 1 && folder != "" {
			go s.probe(ctx)
		}
		objects = nil
		for o := range s.client.ListObjectsIter(ctx, s.Bucket, options) {
			if o.Err != nil {
				return o.Err
			}
			if name, inside := strings.CutPrefix(o.Key, s.Prefix); inside && !strings.HasSuffix(o.Key, "/") {
				objects = append(objects, archive.Object{Name: name, Size: o.Size, Modified: o.LastModified, ETag: o.ETag,
					Archived: o.StorageClass == "GLACIER" || o.StorageClass == "DEEP_ARCHIVE"})
			}
		}
		return ctx.Err() // the client ends a cancelled listing as if it were complete
	})
	return objects, err
}

// probe sends small requests until ctx ends, but for at most five minutes. Their responses make the watchdog wait for a
// slow listing. Some servers read every object to compute its ETag before they respond to a listing.
func (s *Store) probe(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Minute)
	defer cancel()
	for timing.Sleep(ctx, laterSilence/4) {
		_, _ = s.client.StatObject(ctx, s.Bucket, s.Prefix+"dormouse-backup", minio.StatObjectOptions{})
	}
}

// maxObject limits the memory that one response can claim.
const maxObject = 1 << 30

// Get implements [archive.Store].
func (s *Store) Get(ctx context.Context, name string, offset, length int64) (data []byte, err error) {
	var options minio.GetObjectOptions
	if length > 0 {
		if err := options.SetRange(offset, offset+length-1); err != nil {
			return nil, err
		}
	}
	err = s.request(ctx, "read "+name, func(ctx context.Context) error {
		data = nil
		body, info, _, err := s.client.GetObject(ctx, s.Bucket, s.Prefix+name, options)
		if minio.ToErrorResponse(err).StatusCode == http.StatusRequestedRangeNotSatisfiable {
			return nil // the object ends before the offset
		} else if err != nil {
			return err
		}
		defer body.Close()
		buffer := bytes.NewBuffer(make([]byte, 0, min(info.Size, maxObject)+bytes.MinRead))
		_, err = buffer.ReadFrom(io.LimitReader(body, maxObject))
		data = buffer.Bytes()
		return err
	})
	if errors.Is(err, fs.ErrPermission) && s.isUnlisted(ctx, name) {
		return nil, fmt.Errorf("cannot read %s: %w", name, fs.ErrNotExist)
	}
	return data, err
}

// isUnlisted reports whether a listing shows that an object does not exist. If the permission to list is limited to a
// prefix, Ceph responds to the read of a missing object with 403.
func (s *Store) isUnlisted(ctx context.Context, name string) bool {
	folder, _, isInFolder := strings.Cut(name, "/")
	if !isInFolder {
		folder = ""
	}
	objects, err := s.List(ctx, folder)
	return err == nil && !slices.ContainsFunc(objects, func(o archive.Object) bool { return o.Name == name })
}

// Put implements [archive.Store]. It uses a single request, for which S3 allows 5 GB, so an interruption leaves no
// multipart upload behind. See PutInParts for larger objects.
func (s *Store) Put(ctx context.Context, name string, write func(io.Writer) error) error {
	var size counter
	checksum := md5.New()
	signed := sha256.New()
	if err := write(io.MultiWriter(&size, checksum, signed)); err != nil {
		return err
	}
	// The option only turns off the signing of the body in pieces, which some servers do not understand.
	options := minio.PutObjectOptions{DisableContentSha256: true}
	return s.request(ctx, "write "+name, func(ctx context.Context) error {
		body, to := io.Pipe()
		var writing sync.WaitGroup
		writing.Go(func() { to.CloseWithError(write(to)) })
		defer writing.Wait()
		defer body.Close()
		_, err := s.client.PutObject(ctx, s.Bucket, s.Prefix+name, body, int64(size),
			base64.StdEncoding.EncodeToString(checksum.Sum(nil)), hex.EncodeToString(signed.Sum(nil)), options)
		return err
	})
}

// counter counts the bytes that are written to it.
type counter int64

func (c *counter) Write(p []byte) (int, error) {
	*c += counter(len(p))
	return len(p), nil
}

// Delete implements [archive.Store].
func (s *Store) Delete(ctx context.Context, name string) error {
	err := s.request(ctx, "delete "+name, func(ctx context.Context) error {
		return s.client.RemoveObject(ctx, s.Bucket, s.Prefix+name, minio.RemoveObjectOptions{})
	})
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// request calls attempt until it succeeds or the watchdog gives up. The argument action completes the phrase "cannot …".
func (s *Store) request(ctx context.Context, action string, attempt func(context.Context) error) error {
	switch err := s.watch.retry(ctx, attempt); {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		return context.Cause(ctx)
	default:
		return fmt.Errorf("cannot %s: %w", action, s.explain(err))
	}
}
