package api

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
)

func TestAnEditorMayAddAByteOrderMarkToSavedSettlements(t *testing.T) {
	t.Parallel()
	for _, e := range []encoding.Encoding{unicode.UTF8, unicode.UTF8BOM, unicode.UTF16(unicode.LittleEndian, unicode.UseBOM)} {
		content, err := e.NewEncoder().Bytes([]byte("# Delete a line.\r\n0197c5a0-0000-7000-8000-000000000001:1:abc  order 1\r\n"))
		require.NoError(t, err)
		path := filepath.Join(t.TempDir(), "saved.txt")
		require.NoError(t, os.WriteFile(path, content, 0o600))
		items, err := readSaved(path)
		require.NoError(t, err, e)
		require.Len(t, items, 1, e)
	}
}
