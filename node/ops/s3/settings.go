package s3

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/url"
	"os"
	"strings"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"dormouse/internal/util/pemfile"
)

// settings are what the environment and the shared AWS files say about the connection.
type settings struct {
	endpoint    *url.URL
	region      string
	addressing  minio.BucketLookupType
	dualStack   bool
	tls         *tls.Config
	credentials *credentials.Credentials // nil if a role provides them
}

func loadSettings(o Options) (s settings, err error) {
	// A value that comes from a Kubernetes secret often ends with a line break.
	getenv := func(name string) string { return strings.TrimSpace(o.Getenv(name)) }
	p := loadProfile(getenv)
	s.region = cmp.Or(getenv("AWS_REGION"), getenv("AWS_DEFAULT_REGION"), p.values["region"])
	s.endpoint, err = parseEndpoint(cmp.Or(getenv("AWS_ENDPOINT_URL_S3"), getenv("AWS_ENDPOINT_URL"),
		p.values["s3.endpoint_url"], p.values["endpoint_url"], "https://s3.amazonaws.com"))
	if err != nil {
		return s, err
	}
	s.dualStack = strings.Contains(s.endpoint.Host, ".dualstack.") ||
		strings.EqualFold(cmp.Or(getenv("AWS_USE_DUALSTACK_ENDPOINT"), p.values["use_dualstack_endpoint"], p.values["s3.use_dualstack_endpoint"]), "true")
	s.addressing, err = parseAddressing(cmp.Or(o.Addressing, p.values["s3.addressing_style"], "auto"))
	if err == nil {
		s.tls, err = trust(cmp.Or(getenv("AWS_CA_BUNDLE"), p.values["ca_bundle"]))
	}
	if err == nil && !o.RoleCredentials {
		s.credentials, err = staticCredentials(getenv, p)
	}
	return s, err
}

func parseAddressing(style string) (minio.BucketLookupType, error) {
	switch strings.ToLower(style) {
	case "auto":
		return minio.BucketLookupAuto, nil
	case "path":
		return minio.BucketLookupPath, nil
	case "virtual":
		return minio.BucketLookupDNS, nil
	}
	return 0, errors.New("the S3 addressing style (--s3-addressing or the profile's addressing_style) must be auto, path or virtual")
}

func parseEndpoint(text string) (*url.URL, error) {
	u, err := url.Parse(text)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" || u.User != nil || strings.Trim(u.Path, "/") != "" ||
		u.RawQuery != "" || u.Fragment != "" {
		return nil, errors.New("the S3 endpoint (AWS_ENDPOINT_URL, AWS_ENDPOINT_URL_S3 or the profile's endpoint_url) must have " +
			"the form https://HOST[:PORT] or http://HOST[:PORT], without credentials, a bucket or a path")
	}
	return u, nil
}

// trust returns a TLS configuration that trusts only the certificates in a file, or nil if no file is named.
func trust(file string) (*tls.Config, error) {
	if file == "" {
		return nil, nil
	}
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, fmt.Errorf("cannot read the CA certificates for S3 (AWS_CA_BUNDLE): %w", err)
	}
	roots := x509.NewCertPool()
	certificates, err := pemfile.Certificates(text)
	for _, c := range certificates {
		roots.AddCert(c)
	}
	if err != nil && !roots.AppendCertsFromPEM(text) { // a large bundle may have single certificates that Go rejects
		return nil, fmt.Errorf("cannot read the CA certificates for S3 (AWS_CA_BUNDLE) in %s: %w", file, err)
	}
	return &tls.Config{RootCAs: roots}, nil
}

// staticCredentials returns the keys from the environment, or else those of the profile.
func staticCredentials(getenv func(string) string, p profile) (*credentials.Credentials, error) {
	id := getenv("AWS_ACCESS_KEY_ID")
	secret := getenv("AWS_SECRET_ACCESS_KEY")
	token := getenv("AWS_SESSION_TOKEN")
	if (id == "") != (secret == "") {
		return nil, errors.New("the S3 credentials are incomplete: set both AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY")
	}
	if id == "" {
		id = p.values["aws_access_key_id"]
		secret = p.values["aws_secret_access_key"]
		token = p.values["aws_session_token"]
	}
	if id == "" || secret == "" {
		return nil, errors.Join(fmt.Errorf("no S3 credentials were found: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, "+
			"or put aws_access_key_id and aws_secret_access_key into the profile %q in %s, "+
			"or pass --s3-role-credentials to use the role of this instance or pod", p.name, p.file), p.unreadable)
	}
	if strings.ContainsFunc(id+token, func(r rune) bool { return r <= ' ' || r > '~' }) {
		return nil, errors.New("the S3 access key ID or session token contains a space, a line break or another invalid character")
	}
	return credentials.NewStaticV4(id, secret, token), nil
}
