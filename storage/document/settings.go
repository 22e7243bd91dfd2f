package document

import (
	"fmt"

	"waybill/internal/s3bucket"
)

// Settings are the flags and environment variables that configure object storage.
type Settings struct {
	DocumentStore string `name:"document-store" env:"WAYBILL_DOCUMENT_STORE" placeholder:"URL" help:"S3 location for new documents, as https://HOST/BUCKET/PREFIX?region=REGION (default: Postgres). One database owns the prefix. Credentials come from AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY; add &auth=iam to use an IAM role, or &credentials=NAME to read NAME_ACCESS_KEY_ID and NAME_SECRET_ACCESS_KEY."`
}

// Check validates the URL and the presence of its credentials. It makes no request, so a program can start during an outage.
func (s Settings) Check(getenv func(string) string) error {
	if s.DocumentStore == "" {
		return nil
	}
	if _, err := s3bucket.Open(s.DocumentStore, getenv); err != nil {
		return fmt.Errorf("WAYBILL_DOCUMENT_STORE: %w", err)
	}
	return nil
}
