package s3bucket

import (
	"net/url"
	"strings"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"waybill/internal/settingsfile"
)

// maxConnections bounds the connections to the service. Further requests wait for one.
const maxConnections = 256

// Service is the address of an S3-compatible service, and the credentials for it.
type Service struct {
	// Endpoint gives the scheme and the host. Its path is ignored.
	Endpoint *url.URL
	Region   string

	// IAM takes temporary credentials from the role of the pod, task or instance, instead of the access key.
	IAM                                bool
	AccessKey, SecretKey, SessionToken string

	// Attempts is how often a request is sent before it fails.
	Attempts int
}

// Client returns a client, and a function that closes its idle connections. It makes no request.
func (s Service) Client(getenv func(string) string) (_ *minio.Client, disconnect func(), _ error) {
	creds := credentials.NewStaticV4(s.AccessKey, s.SecretKey, s.SessionToken)
	if s.IAM {
		if err := settingsfile.CheckEnv(getenv, "AWS_WEB_IDENTITY_TOKEN_FILE", "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"); err != nil {
			return nil, nil, err
		}
		creds = credentials.NewIAM("")
	}
	secure := s.Endpoint.Scheme == "https"
	transport, err := minio.DefaultTransport(secure)
	if err != nil {
		return nil, nil, err
	}
	transport.MaxConnsPerHost, transport.MaxIdleConnsPerHost = maxConnections, maxConnections
	client, err := minio.New(s.Endpoint.Host, &minio.Options{Creds: creds, Secure: secure, Region: s.Region, Transport: transport, MaxRetries: s.Attempts})
	if err != nil {
		return nil, nil, err
	}
	// The client would otherwise replace an ordinary AWS host with its dual-stack name.
	client.SetS3EnableDualstack(strings.Contains(s.Endpoint.Host, ".dualstack."))
	return client, transport.CloseIdleConnections, nil
}
