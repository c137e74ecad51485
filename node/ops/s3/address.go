package s3

import (
	"errors"
	"io/fs"
	"strings"
	"unicode"

	"github.com/minio/minio-go/v7/pkg/s3utils"

	"dormouse/persistence/archive"
)

const scheme = "s3://"

// maxPrefix leaves room for the names of the repository's objects within the 1024 bytes that S3 allows for a key.
const maxPrefix = 900

// Address is a parsed location of the form s3://BUCKET/PREFIX/ or s3://BUCKET/PREFIX/MANIFEST.json.
type Address struct {
	Bucket   string
	Prefix   string // empty, or ends with a slash
	Manifest string // the name of one backup, if the location selects one
}

// IsAddress reports whether a location is meant to be in S3.
func IsAddress(location string) bool { return strings.HasPrefix(strings.ToLower(location), scheme) }

// ParseAddress parses a location for which IsAddress is true. As in the AWS tools, the prefix is taken literally,
// without percent-decoding. The errors do not quote the location, because it may contain credentials.
func ParseAddress(location string) (a Address, err error) {
	a.Bucket, a.Prefix, _ = strings.Cut(location[len(scheme):], "/")
	if last := a.Prefix[strings.LastIndex(a.Prefix, "/")+1:]; archive.IsManifestName(last) {
		a.Manifest = last
		a.Prefix = strings.TrimSuffix(a.Prefix, last)
	}
	a.Prefix = strings.TrimRight(a.Prefix, "/")
	switch {
	case strings.ContainsAny(a.Bucket, ":@") || strings.Contains(location, "?"):
		return Address{}, errors.New("an S3 location must have the form s3://BUCKET/PREFIX/, without a host, credentials or " +
			"parameters; set those in AWS_ENDPOINT_URL, AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY")
	case s3utils.CheckValidBucketName(a.Bucket) != nil:
		return Address{}, errors.New("the bucket name in s3://BUCKET/PREFIX/ must consist of 3 to 63 letters, digits, dots or hyphens")
	case a.Prefix == "":
		return a, nil
	case !fs.ValidPath(a.Prefix) || a.Prefix == "." || len(a.Prefix) > maxPrefix || strings.ContainsFunc(a.Prefix, unicode.IsControl):
		return Address{}, errors.New(`the prefix in s3://BUCKET/PREFIX/ must be at most 900 bytes long, and must not contain ` +
			`control characters, two slashes in a row, or the folders "." and ".."`)
	}
	a.Prefix += "/"
	return a, nil
}

// Locate implements [archive.Store].
func (a Address) Locate(name string) string { return scheme + a.Bucket + "/" + a.Prefix + name }
