package objectstore

import (
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io/fs"
)

// MarkerKey names the marker object. It sorts after all documents, where no search for orphans looks.
const MarkerKey = "waybill-owner.json"

// marker is the content of the marker object. The zero value stands for a missing one.
type marker struct {
	Owner      string `json:"owner"`
	Generation int64  `json:"generation"`

	// Token is random, so two databases that advance from the same generation write different markers.
	Token string `json:"token"`
}

func readMarker(ctx context.Context, b Bucket) (m marker, err error) {
	content, err := b.Get(ctx, MarkerKey)
	if errors.Is(err, fs.ErrNotExist) {
		return m, nil
	}
	if err != nil {
		return m, fmt.Errorf("reading %s: %w", MarkerKey, err)
	}
	if json.Unmarshal(content, &m) == nil && m.Owner != "" {
		return m, nil
	}
	return marker{Owner: "unreadable"}, nil // It counts as another owner's, so a take-over can replace it.
}

func writeMarker(ctx context.Context, b Bucket, m marker) error {
	content, err := json.Marshal(m)
	if err == nil {
		err = b.Put(ctx, MarkerKey, content)
	}
	if err != nil {
		return fmt.Errorf("writing %s: %w", MarkerKey, err)
	}
	return nil
}
