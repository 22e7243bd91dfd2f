package objectstore

import (
	"testing"
	"time"
	"uuid"

	"github.com/stretchr/testify/require"

	"waybill/test/testdb"
)

func TestStoreOfAKeyIsTheSameInSQL(t *testing.T) {
	t.Parallel()
	db := testdb.New(t)
	for suffix, want := range map[string]int32{"": 0, storeSuffix + "1": 1, storeSuffix + "123456789": 123456789} {
		key := NewKey(time.Now(), uuid.New()) + suffix
		require.Equal(t, want, storeOf(key))
		require.Equal(t, want, testdb.Value[int32](t, db, `SELECT coalesce(document_store_id($1), 0)`, key))
	}
}
