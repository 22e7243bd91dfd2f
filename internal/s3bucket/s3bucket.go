// Package s3bucket is a client for one prefix of a bucket on any S3-compatible service.
//
// It uses only the requests that all such services have: single uploads with Content-MD5, single deletes and
// ListObjectsV2. Checksum trailers, chunked signatures, multipart uploads and multi-object deletes are avoided,
// because Google Cloud Storage and others lack them or differ in them.
package s3bucket

import (
	"bytes"
	"cmp"
	"context"
	"crypto/md5" //nolint:gosec // G501: for Content-MD5.
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"

	"waybill/internal/loop"
)

// Bucket is a prefix in a bucket. Keys are relative to the prefix.
type Bucket struct {
	client       *minio.Core
	name, prefix string

	wait func(context.Context, time.Duration) error
}

// Location returns HOST/BUCKET/PREFIX, which is the same for all URLs of one prefix on one host.
func Location(rawURL string) (string, error) {
	u, err := parse(rawURL)
	if err != nil {
		return "", err
	}
	port := map[string]string{"http": ":80", "https": ":443"}[u.Scheme]
	return strings.TrimSuffix(strings.ToLower(u.Host), port) + "/" + strings.Trim(u.Path, "/"), nil
}

func parse(rawURL string) (*url.URL, error) {
	u, err := url.Parse(rawURL)
	if err != nil || u.Scheme != "https" && u.Scheme != "http" || u.Host == "" || strings.Trim(u.Path, "/") == "" {
		return nil, errors.New("expected a URL such as https://s3.us-east-1.amazonaws.com/BUCKET/PREFIX")
	}
	if u.User != nil {
		return nil, errors.New("remove the credentials from the URL and set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY")
	}
	for name := range u.Query() {
		if name != "region" && name != "auth" && name != "credentials" {
			return nil, fmt.Errorf("unknown parameter %q; use region, auth or credentials", name)
		}
	}
	return u, nil
}

// Open returns the bucket at https://HOST/BUCKET/PREFIX. It makes no request. The parameters are region,
// auth=iam, and credentials=NAME, which replaces AWS in the names of the environment variables.
func Open(rawURL string, getenv func(string) string) (*Bucket, error) {
	u, err := parse(rawURL)
	if err != nil {
		return nil, err
	}
	env := cmp.Or(u.Query().Get("credentials"), "AWS")
	service := Service{
		Endpoint: u, Region: u.Query().Get("region"), IAM: u.Query().Get("auth") == "iam", Attempts: 2,
		AccessKey: getenv(env + "_ACCESS_KEY_ID"), SecretKey: getenv(env + "_SECRET_ACCESS_KEY"), SessionToken: getenv(env + "_SESSION_TOKEN"),
	}
	if !service.IAM && (service.AccessKey == "" || service.SecretKey == "") {
		return nil, fmt.Errorf("set %[1]s_ACCESS_KEY_ID and %[1]s_SECRET_ACCESS_KEY, or add auth=iam to the URL", env)
	}
	client, _, err := service.Client(getenv)
	if err != nil {
		return nil, err
	}
	name, prefix, _ := strings.Cut(strings.Trim(u.Path, "/")+"/", "/")
	return &Bucket{client: &minio.Core{Client: client}, name: name, prefix: prefix, wait: loop.Sleep}, nil
}

// Put returns nil only when the object is durable and the server has verified its checksum. If the credentials
// may not write, the error matches [fs.ErrPermission].
func (b *Bucket) Put(ctx context.Context, key string, content []byte) error {
	sum := md5.Sum(content) //nolint:gosec // G401: Content-MD5 is the integrity check that every S3 service supports.
	err := b.change(ctx, func() error {
		_, err := b.client.PutObject(ctx, b.name, b.prefix+key, bytes.NewReader(content), int64(len(content)),
			base64.StdEncoding.EncodeToString(sum[:]), "", minio.PutObjectOptions{DisableContentSha256: true})
		return err
	})
	if minio.ToErrorResponse(err).Code == minio.AccessDenied {
		return fmt.Errorf("%w: %w", fs.ErrPermission, err)
	}
	return err
}

// change sends a request that changes an object, and repeats it once after status 429. Google Cloud Storage allows
// one write per second to an object, which the archive's marker can exceed. The client's own retry comes too soon.
func (b *Bucket) change(ctx context.Context, send func() error) error {
	err := send()
	if minio.ToErrorResponse(err).StatusCode == http.StatusTooManyRequests && b.wait(ctx, time.Second) == nil {
		return send()
	}
	return err
}

// Get returns an object, or [fs.ErrNotExist] if the bucket exists and does not have it.
func (b *Bucket) Get(ctx context.Context, key string) ([]byte, error) {
	body, _, _, err := b.client.GetObject(ctx, b.name, b.prefix+key, minio.GetObjectOptions{})
	if minio.ToErrorResponse(err).Code == minio.NoSuchKey {
		return nil, fs.ErrNotExist
	}
	if err != nil {
		return nil, err
	}
	defer body.Close()
	return io.ReadAll(body)
}

// Delete succeeds if the bucket exists and does not have the object. For a missing object, Amazon S3 responds
// with 204, and Google Cloud Storage with 404 NoSuchKey.
func (b *Bucket) Delete(ctx context.Context, key string) error {
	err := b.change(ctx, func() error { return b.client.RemoveObject(ctx, b.name, b.prefix+key, minio.RemoveObjectOptions{}) })
	if minio.ToErrorResponse(err).Code == minio.NoSuchKey {
		return nil
	}
	return err
}

// List returns up to limit keys that sort after the given one, in order.
func (b *Bucket) List(ctx context.Context, after string, limit int) (keys []string, err error) {
	options := minio.ListObjectsOptions{Prefix: b.prefix, StartAfter: b.prefix + after, Recursive: true, MaxKeys: limit}
	for object := range b.client.ListObjectsIter(ctx, b.name, options) {
		if object.Err != nil {
			return nil, object.Err
		}
		if keys = append(keys, strings.TrimPrefix(object.Key, b.prefix)); len(keys) == limit {
			break
		}
	}
	return keys, ctx.Err()
}
