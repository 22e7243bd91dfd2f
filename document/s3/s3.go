// Package s3 is a [document.ObjectStore] on any S3-compatible service.
package s3

import (
	"bytes"
	"context"
	"crypto/md5" //nolint:gosec // G501: for Content-MD5.
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/url"
	"strings"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"waybill/document"
)

// Settings are the flags and environment variables that configure object storage.
type Settings struct {
	DocumentStore string `name:"document-store" env:"WAYBILL_DOCUMENT_STORE" placeholder:"URL" help:"S3 location for documents, as https://HOST/BUCKET/PREFIX?region=REGION (default: Postgres). Only this installation may use the prefix. Credentials come from AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY; add &auth=iam to use an IAM role."`
}

// maxConnections bounds the connections to the service. Further requests wait for one.
const maxConnections = 256

// Objects returns the configured store, or nil if there is none. It makes no request, so a program
// can start during an outage.
func (s Settings) Objects(getenv func(string) string) (document.ObjectStore, error) {
	if s.DocumentStore == "" {
		return nil, nil
	}
	store, err := open(s.DocumentStore, getenv)
	if err != nil {
		return nil, fmt.Errorf("WAYBILL_DOCUMENT_STORE: %w", err)
	}
	return store, nil
}

func open(location string, getenv func(string) string) (*bucket, error) {
	u, err := url.Parse(location)
	if err != nil || u.Scheme != "https" && u.Scheme != "http" || u.Host == "" || strings.Trim(u.Path, "/") == "" {
		return nil, errors.New("expected a URL such as https://s3.us-east-1.amazonaws.com/BUCKET/PREFIX")
	}
	if u.User != nil {
		return nil, errors.New("remove the credentials from the URL and set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY")
	}
	for name := range u.Query() {
		if name != "region" && name != "auth" {
			return nil, fmt.Errorf("unknown parameter %q; use region or auth", name)
		}
	}
	id, secret := getenv("AWS_ACCESS_KEY_ID"), getenv("AWS_SECRET_ACCESS_KEY")
	creds := credentials.NewStaticV4(id, secret, getenv("AWS_SESSION_TOKEN"))
	if u.Query().Get("auth") == "iam" {
		creds = credentials.NewIAM("")
	} else if id == "" || secret == "" {
		return nil, errors.New("set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or add auth=iam to the URL")
	}
	transport, err := minio.DefaultTransport(u.Scheme == "https")
	if err != nil {
		return nil, err
	}
	transport.MaxConnsPerHost, transport.MaxIdleConnsPerHost = maxConnections, maxConnections
	client, err := minio.NewCore(u.Host, &minio.Options{
		Creds: creds, Secure: u.Scheme == "https", Region: u.Query().Get("region"), Transport: transport, MaxRetries: 2,
	})
	name, prefix, _ := strings.Cut(strings.Trim(u.Path, "/")+"/", "/")
	return &bucket{client: client, name: name, prefix: prefix}, err
}

type bucket struct {
	client       *minio.Core
	name, prefix string
}

func (b *bucket) Put(ctx context.Context, key string, content []byte) error {
	sum := md5.Sum(content) //nolint:gosec // G401: Content-MD5 is the integrity check that every S3 service supports.
	_, err := b.client.PutObject(ctx, b.name, b.prefix+key, bytes.NewReader(content), int64(len(content)),
		base64.StdEncoding.EncodeToString(sum[:]), "", minio.PutObjectOptions{DisableContentSha256: true})
	return err
}

func (b *bucket) Get(ctx context.Context, key string) ([]byte, error) {
	body, _, _, err := b.client.GetObject(ctx, b.name, b.prefix+key, minio.GetObjectOptions{})
	if err != nil {
		return nil, err
	}
	defer body.Close()
	return io.ReadAll(body)
}

func (b *bucket) Delete(ctx context.Context, key string) error {
	return b.client.RemoveObject(ctx, b.name, b.prefix+key, minio.RemoveObjectOptions{})
}

func (b *bucket) List(ctx context.Context, after string, limit int) (keys []string, err error) {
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
