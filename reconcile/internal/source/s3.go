package source

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net/url"
	"strings"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"waybill/internal/platform/s3bucket"
	"waybill/internal/platform/settingsfile"
)

// S3 is every object under a prefix of a bucket.
type S3 struct {
	// Endpoint is a URL such as https://s3.eu-west-1.amazonaws.com.
	Endpoint string `yaml:"endpoint"`
	Region   string `yaml:"region"`
	Bucket   string `yaml:"bucket"`
	Prefix   string `yaml:"prefix"`
	// These name the variables with the credentials. The defaults are AWS's usual names.
	AccessKeyEnv string `yaml:"access_key_env"`
	SecretKeyEnv string `yaml:"secret_key_env"`
}

func (s *S3) String() string { return "s3://" + s.Bucket + "/" + s.Prefix }

// Validate implements [Source].
func (s *S3) Validate() error {
	if u, err := url.Parse(s.Endpoint); err != nil || u.Host == "" || u.Scheme != "https" && u.Scheme != "http" || s.Bucket == "" {
		return errors.New("s3 needs a bucket and an endpoint that starts with https:// or http://")
	}
	return nil
}

// Each implements [Source].
func (s *S3) Each(ctx context.Context, getenv func(string) string, visit func(File) error) error {
	id, idErr := settingsfile.Variable(getenv, cmp.Or(s.AccessKeyEnv, "AWS_ACCESS_KEY_ID"))
	key, keyErr := settingsfile.Variable(getenv, cmp.Or(s.SecretKeyEnv, "AWS_SECRET_ACCESS_KEY"))
	endpoint, urlErr := url.Parse(s.Endpoint)
	transport, err := minio.DefaultTransport(true)
	if err := cmp.Or(idErr, keyErr, urlErr, err); err != nil {
		return err
	}
	defer transport.CloseIdleConnections()
	var token string
	if s.AccessKeyEnv == "" {
		token = getenv("AWS_SESSION_TOKEN")
	}
	client, err := minio.New(endpoint.Host, &minio.Options{
		Creds: credentials.NewStaticV4(id, key, token), Secure: endpoint.Scheme == "https", Region: s.Region, Transport: transport, MaxRetries: 3,
	})
	if err != nil {
		return err
	}
	s3bucket.KeepHost(client)
	for object := range client.ListObjectsIter(ctx, s.Bucket, minio.ListObjectsOptions{Prefix: s.Prefix, Recursive: true}) {
		if err = object.Err; err == nil && !strings.HasSuffix(object.Key, "/") {
			err = visit(File{object.Key, object.ETag, func() (io.ReadCloser, error) {
				return client.GetObject(ctx, s.Bucket, object.Key, minio.GetObjectOptions{})
			}})
		}
		if err != nil {
			return err
		}
	}
	return ctx.Err()
}
