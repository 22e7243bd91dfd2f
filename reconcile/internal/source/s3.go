package source

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net/url"
	"strings"

	"github.com/minio/minio-go/v7"

	"waybill/internal/s3bucket"
	"waybill/internal/settingsfile"
)

// S3 is every object under a prefix of a bucket.
type S3 struct {
	// Endpoint is a URL such as https://s3.eu-west-1.amazonaws.com.
	Endpoint string `yaml:"endpoint"`
	Region   string `yaml:"region"`
	Bucket   string `yaml:"bucket"`
	Prefix   string `yaml:"prefix"`
	// Auth is "iam" to use the IAM role of the pod, task or instance instead of an access key.
	Auth string `yaml:"auth"`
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
	switch {
	case s.Auth != "" && s.Auth != "iam":
		return errors.New("s3: auth must be iam, or be left out to use an access key")
	case s.Auth == "iam" && s.AccessKeyEnv+s.SecretKeyEnv != "":
		return errors.New("s3: auth: iam uses no access key; remove access_key_env and secret_key_env")
	}
	return nil
}

// KeyVariables returns the names of the variables with the access key. They are empty if the source uses an IAM role.
func (s *S3) KeyVariables() (accessKey, secretKey string) {
	if s.Auth == "iam" {
		return "", ""
	}
	return cmp.Or(s.AccessKeyEnv, "AWS_ACCESS_KEY_ID"), cmp.Or(s.SecretKeyEnv, "AWS_SECRET_ACCESS_KEY")
}

// service returns the bucket's address and credentials.
func (s *S3) service(getenv func(string) string) (service s3bucket.Service, err error) {
	service = s3bucket.Service{Region: s.Region, IAM: s.Auth == "iam", Attempts: 3}
	if service.Endpoint, err = url.Parse(s.Endpoint); err != nil || service.IAM {
		return service, err
	}
	if s.AccessKeyEnv == "" {
		service.SessionToken = getenv("AWS_SESSION_TOKEN")
	}
	accessKey, secretKey := s.KeyVariables()
	if service.AccessKey, err = settingsfile.Variable(getenv, accessKey); err == nil {
		service.SecretKey, err = settingsfile.Variable(getenv, secretKey)
	}
	return service, err
}

// Each implements [Source].
func (s *S3) Each(ctx context.Context, getenv func(string) string, visit func(File) error) error {
	service, err := s.service(getenv)
	if err != nil {
		return err
	}
	client, disconnect, err := service.Client(getenv)
	if err != nil {
		return err
	}
	defer disconnect()
	for object := range client.ListObjectsIter(ctx, s.Bucket, minio.ListObjectsOptions{Prefix: s.Prefix, Recursive: true}) {
		if err = object.Err; err == nil && !strings.HasSuffix(object.Key, "/") {
			err = visit(File{Name: object.Key, Version: object.ETag, Open: func() (io.ReadCloser, error) {
				return client.GetObject(ctx, s.Bucket, object.Key, minio.GetObjectOptions{})
			}})
		}
		if err != nil {
			return err
		}
	}
	return ctx.Err()
}
