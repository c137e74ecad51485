package s3

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"regexp"

	"dormouse/persistence/archive"

	"github.com/minio/minio-go/v7"
)

// isTemporary reports whether a failed request may succeed if it is repeated.
func isTemporary(err error) bool {
	if response, is := errors.AsType[minio.ErrorResponse](err); is {
		switch response.StatusCode {
		case http.StatusRequestTimeout, http.StatusTooManyRequests, http.StatusConflict:
			return true
		case http.StatusNotImplemented, http.StatusInsufficientStorage:
			return false
		}
		return response.StatusCode >= 500 || response.Code == "RequestTimeout" || response.Code == "IncompleteBody" || response.Code == "BadDigest"
	}
	_, untrusted := errors.AsType[*tls.CertificateVerificationError](err)
	return !untrusted && !errors.Is(err, http.ErrSchemeMismatch)
}

// rejection is an error response of the server.
type rejection struct {
	text string
	kind error // one of the errors that archive.Store names, or nil
}

func (r rejection) Error() string { return r.text }
func (r rejection) Unwrap() error { return r.kind }

// Only an error code and a region are quoted from a response, and only if they have these forms.
var (
	codeForm   = regexp.MustCompile(`^[A-Z][A-Za-z.]{1,38}$`)
	regionForm = regexp.MustCompile(`^[a-z][a-z0-9-]{1,24}$`)
)

// explain turns an error of the client into a message for the operator.
func (s *Store) explain(err error) error {
	response, responded := errors.AsType[minio.ErrorResponse](err)
	switch {
	case errors.Is(err, errRole):
		return err
	case !responded:
		return fmt.Errorf("the S3 endpoint %s cannot be reached: %s", s.endpoint, describeConnection(err))
	}
	r := rejection{text: fmt.Sprintf("the S3 endpoint %s responded with status %d", s.endpoint, response.StatusCode)}
	if codeForm.MatchString(response.Code) {
		r.text += " (" + response.Code + ")"
	}
	if advice := s.advise(response); advice != "" {
		r.text += ": " + advice
	}
	switch {
	case response.Code == minio.NoSuchKey:
		r.kind = fs.ErrNotExist
	case response.Code == "InvalidObjectState":
		r.kind = archive.ErrArchived
	case response.StatusCode == http.StatusForbidden:
		r.kind = fs.ErrPermission
	case isThrottling(response):
		r.kind = archive.ErrThrottled
	}
	return r
}

// isThrottling reports whether the server asks for fewer requests. MinIO's SlowDownRead means something else: too few
// of its disks can supply that object.
func isThrottling(response minio.ErrorResponse) bool {
	return response.StatusCode == http.StatusTooManyRequests ||
		response.StatusCode == http.StatusServiceUnavailable && response.Code != "SlowDownRead"
}

func (s *Store) advise(response minio.ErrorResponse) string {
	switch response.Code {
	case minio.NoSuchBucket:
		return fmt.Sprintf("the bucket %q does not exist; check its name, or create it first", s.Bucket)
	case minio.NoSuchKey:
		return "the object does not exist"
	case "InvalidAccessKeyId":
		return "the access key ID is unknown; check the credentials"
	case "SignatureDoesNotMatch":
		return "the secret access key is wrong; check the credentials"
	case "ExpiredToken", "InvalidToken", "TokenRefreshRequired":
		return "the session token is wrong or has expired"
	case "RequestTimeTooSkewed":
		return "the clock of this machine differs too much from the server's clock"
	case "InvalidObjectState":
		return "the object has been moved to an archive storage class, from which it cannot be read directly"
	}
	switch {
	case isThrottling(response):
		return "the server is throttling requests or is overloaded; try again later"
	case s.region != "" && response.Region != s.region && regionForm.MatchString(response.Region):
		return "the bucket is in another region; set AWS_REGION to " + response.Region
	case response.Code == minio.AuthorizationHeaderMalformed, response.StatusCode/100 == 3:
		return "check AWS_REGION and AWS_ENDPOINT_URL"
	case response.StatusCode == http.StatusForbidden, response.StatusCode == http.StatusUnauthorized:
		return "access is denied; check the credentials and their permissions"
	}
	return ""
}

// describeConnection says why a request got no usable response.
func describeConnection(err error) string {
	if untrusted, is := errors.AsType[*tls.CertificateVerificationError](err); is {
		return fmt.Sprintf("%v; to trust a private CA, set AWS_CA_BUNDLE to the file with its certificate", untrusted.Err)
	}
	if network, is := errors.AsType[*net.OpError](err); is {
		return network.Error()
	}
	if network, is := errors.AsType[net.Error](err); is && network.Timeout() || errors.Is(err, errSilent) {
		return errSilent.Error()
	}
	if errors.Is(err, http.ErrSchemeMismatch) {
		return "it does not use TLS, so its URL must begin with http://"
	}
	return "it closed the connection, or sent an unexpected response"
}
