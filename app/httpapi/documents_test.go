package httpapi

import (
	"context"
	"io/fs"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/outbox"
	"waybill/outbox/problem"
	"waybill/storage/document/documenttest"
)

// emptyStore has lost every object.
type emptyStore struct{ documenttest.Memory }

func (s *emptyStore) Get(ctx context.Context, key string) ([]byte, error) {
	if s.Down.Load() {
		return s.Memory.Get(ctx, key)
	}
	return nil, fs.ErrNotExist
}

func TestObjectStorageProblems(t *testing.T) {
	t.Parallel()
	objects := &emptyStore{}
	b := setupOutbox(t, outbox.Config{Objects: objects})
	_, id := b.purchase(t, b.accepted(t, b.order()), "%PDF")
	b.sql(t, `UPDATE label_documents SET content = NULL, object_key = 'key';
		INSERT INTO label_forms SELECT * FROM label_documents;
		UPDATE label_forms SET file_no = 1, kind = 'customs_form'`)
	for _, path := range []string{"/document", "/forms/1", "/pieces/1/document"} {
		path = labelsPath + "/" + id.String() + path
		objects.Down.Store(false)
		b.get(t, path).requireProblem(t, problem.DocumentMissing)
		objects.Down.Store(true)
		got := b.get(t, path)
		got.requireProblem(t, problem.Unavailable)
		require.Contains(t, got.body, "object storage")
	}
}
