package s3

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"strings"
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"
)

var errRole = errors.New("the credentials of the instance or pod role are not available")

// roleTimeout is shorter than firstSilence, so that a silent metadata service is not reported as a silent S3 endpoint.
const roleTimeout = 4 * time.Second

// role gets temporary credentials, and renews them before they expire.
type role struct {
	credentials.IAM
	service string // for messages
}

// roleCredentials returns the credentials of a web identity, a container or an instance, whichever the environment
// describes first.
func roleCredentials(transport *http.Transport, region string, getenv func(string) string) *credentials.Credentials {
	transport = transport.Clone()
	r := new(role)
	r.Client = &http.Client{Transport: transport, Timeout: roleTimeout}
	r.Region = region
	r.EKSIdentity.TokenFile, r.EKSIdentity.RoleARN = getenv("AWS_WEB_IDENTITY_TOKEN_FILE"), getenv("AWS_ROLE_ARN")
	r.Container.CredentialsFullURI = getenv("AWS_CONTAINER_CREDENTIALS_FULL_URI")
	r.Container.CredentialsRelativeURI = getenv("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI")
	switch {
	case r.EKSIdentity.TokenFile != "":
		r.service, r.Endpoint = "the token service (STS)", cmp.Or(getenv("AWS_ENDPOINT_URL_STS"), getenv("AWS_ENDPOINT_URL"))
	case r.Container.CredentialsFullURI != "" || r.Container.CredentialsRelativeURI != "":
		r.service = "the container's credential service"
		transport.Proxy = nil
	default:
		r.service = "the instance metadata service"
		transport.Proxy = nil
		r.Endpoint = strings.TrimRight(getenv("AWS_EC2_METADATA_SERVICE_ENDPOINT"), "/")
	}
	return credentials.New(r)
}

// RetrieveWithCredContext implements credentials.Provider.
func (r *role) RetrieveWithCredContext(cc *credentials.CredContext) (credentials.Value, error) {
	value, err := r.IAM.RetrieveWithCredContext(cc)
	if err == nil {
		return value, nil
	}
	why := describeConnection(err)
	if file, is := errors.AsType[*fs.PathError](err); is {
		why = file.Error()
	} else if response, is := errors.AsType[credentials.ErrorResponse](err); is && codeForm.MatchString(response.STSError.Code) {
		why = "it responded with " + response.STSError.Code
	}
	return value, fmt.Errorf("%w from %s: %s", errRole, r.service, why)
}
