//go:build compat

package compat

import (
	"net/http"
	"testing"

	"github.com/minio/minio-go/v7"
	"github.com/stretchr/testify/require"

	"waybill/test/seaweed"
	"waybill/test/stack"
)

// testErasureInS3 upgrades after an erasure whose object has not been deleted yet. This build's worker must delete it.
func testErasureInS3(t *testing.T, released string) {
	server := seaweed.Start(t)
	s := newInstallation(t, released, stack.StartSimulator(t, stack.SimKind).CarriersFile,
		"WAYBILL_DOCUMENT_STORE="+server.URL+"/"+seaweed.Bucket+"/labels?region="+seaweed.Region,
		"AWS_ACCESS_KEY_ID="+seaweed.AccessKey, "AWS_SECRET_ACCESS_KEY="+seaweed.SecretKey)
	s.Restart(released)
	s.Finish(stack.SimKind.Order(1), http.StatusCreated)
	const uploaded = `SELECT object_key FROM label_documents WHERE object_key IS NOT NULL`
	s.Await("the document is uploaded", func() bool { return len(s.Query(uploaded)) == 1 })
	keys := s.Query(uploaded)
	stored := func() bool {
		_, err := server.Client.StatObject(t.Context(), seaweed.Bucket, "labels/"+keys[0], minio.StatObjectOptions{})
		return minio.ToErrorResponse(err).Code != minio.NoSuchKey
	}

	s.Stop()
	s.Run(0, "api", "erase", "1", "--actor", "ops", "--why", "request")
	require.True(t, stored())

	s.upgrade()
	s.Await("the object is deleted", func() bool { return !stored() })
}
