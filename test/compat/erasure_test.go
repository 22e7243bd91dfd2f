//go:build compat

package compat

import (
	"net/http"
	"testing"

	"github.com/minio/minio-go/v7"
	"github.com/stretchr/testify/require"

	"waybill/test/seaweed"
)

// testErasureInS3 erases an order with the released programs on the current schema. Their worker finds
// nothing to delete, and a current worker deletes the object.
func testErasureInS3(t *testing.T, released string) {
	server := seaweed.Start(t)
	s := newStack(t, released, startSimulator(t, simKind).carriersFile,
		"WAYBILL_DOCUMENT_STORE="+server.URL+"/"+seaweed.Bucket+"/labels?region="+seaweed.Region,
		"AWS_ACCESS_KEY_ID="+seaweed.AccessKey, "AWS_SECRET_ACCESS_KEY="+seaweed.SecretKey)
	s.restart(released)
	s.finish(simKind.order(1), http.StatusCreated)
	const uploaded = `SELECT object_key FROM label_documents WHERE object_key IS NOT NULL`
	s.await("the document is uploaded", func() bool { return len(s.query(uploaded)) == 1 })
	keys := s.query(uploaded)
	stored := func() bool {
		_, err := server.Client.StatObject(t.Context(), seaweed.Bucket, "labels/"+keys[0], minio.StatObjectOptions{})
		return minio.ToErrorResponse(err).Code != minio.NoSuchKey
	}

	require.NoError(t, s.command(current, "api", "migrate").Run())
	s.run(0, "api", "erase", "1", "--actor", "ops", "--why", "request")
	require.Empty(t, s.query(`SELECT object_key FROM object_deletions`))
	require.Equal(t, keys, s.query(`SELECT object_key FROM document_deletions`))
	require.True(t, stored())

	s.upgrade()
	s.await("the object is deleted", func() bool { return !stored() })
}
