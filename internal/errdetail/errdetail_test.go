package errdetail

import (
	"errors"
	"fmt"
	"io"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/test"
)

func TestMain(m *testing.M) { test.Main(m) }

func TestDetailDoesNotDependOnTheText(t *testing.T) {
	t.Parallel()
	refused := errors.New("refused")
	err := fmt.Errorf("refused: row 7: %w", Wrap(refused, "account %s: %w", "refused: 1", io.EOF))
	require.EqualError(t, err, "refused: row 7: refused: account refused: 1: EOF")
	require.ErrorIs(t, err, refused)
	require.ErrorIs(t, err, io.EOF)
	require.Equal(t, "account refused: 1: EOF", Of(err))
	require.Equal(t, "refused: 1", Of(errors.New("refused: 1")))
}
