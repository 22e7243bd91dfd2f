package daemon

import (
	"fmt"
	"net"
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/test"
)

func TestMain(m *testing.M) { test.Main(m) }

func TestFreePortStaysReserved(t *testing.T) {
	t.Parallel()
	port, err := FreePort(t.Context())
	require.NoError(t, err)
	address := fmt.Sprintf("127.0.0.1:%d", port)
	server, err := new(net.ListenConfig).Listen(t.Context(), "tcp", address)
	require.NoError(t, err)
	require.NoError(t, server.Close())
	runtime.GC()
	require.Error(t, reserve(t.Context(), address))
}
