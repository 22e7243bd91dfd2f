// Package s3 is a [document.ObjectStore] on any S3-compatible service.
package s3

import (
	"context"
	"fmt"

	"waybill/internal/s3bucket"
	"waybill/storage/document"
	"waybill/storage/objectstore"
)

// Settings are the flags and environment variables that configure object storage.
type Settings struct {
	DocumentStore string `name:"document-store" env:"WAYBILL_DOCUMENT_STORE" placeholder:"URL" help:"S3 location for new documents, as https://HOST/BUCKET/PREFIX?region=REGION (default: Postgres). One database owns the prefix. Credentials come from AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY; add &auth=iam to use an IAM role, or &credentials=NAME to read NAME_ACCESS_KEY_ID and NAME_SECRET_ACCESS_KEY."`
}

// Objects returns the configured store, or nil if there is none. It makes no request, so a program
// can start during an outage.
func (s Settings) Objects(getenv func(string) string) (document.ObjectStore, error) {
	if s.DocumentStore == "" {
		return nil, nil
	}
	store, err := s3bucket.Open(s.DocumentStore, getenv)
	if err != nil {
		return nil, fmt.Errorf("WAYBILL_DOCUMENT_STORE: %w", err)
	}
	return bucket{store}, nil
}

type bucket struct{ *s3bucket.Bucket }

// List leaves out the ownership marker.
func (b bucket) List(ctx context.Context, after string, limit int) ([]string, error) {
	return objectstore.ListDocuments(ctx, b.Bucket, after, limit)
}
