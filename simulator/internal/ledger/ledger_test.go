package ledger

import (
	"bytes"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"
)

func TestOpenLedger(t *testing.T) {
	t.Parallel()
	const first = `{"seq":1,"kind":"charge","label_id":"a","reference":"R","at":"2026-11-30T00:00:00Z","order":{}}` + "\n"
	const second = `{"seq":2,"kind":"void","label_id":"a","reference":"R","at":"2026-11-30T00:00:00Z"}` + "\n"
	for name, tt := range map[string]struct {
		content string
		want    int // entries; -1 for an error
		torn    bool
	}{
		"Empty":         {"", 0, false},
		"Whole":         {first + second, 2, false},
		"TornLine":      {first + second[:20], 1, true},
		"TornEnd":       {first + second[:len(second)-1], 1, true},
		"OnlyTorn":      {first[:9], 0, true},
		"DamagedMiddle": {first[:20] + "\n" + second, -1, false},
		"Gap":           {second, -1, false},
		"Repeated":      {first + first, -1, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			path := filepath.Join(t.TempDir(), "ledger.jsonl")
			require.NoError(t, os.WriteFile(path, []byte(tt.content), 0o600))
			core, logs := observer.New(zap.WarnLevel)
			l, err := Open(path, zap.New(core))
			if tt.want < 0 {
				require.ErrorContains(t, err, path)
				return
			}
			require.NoError(t, err)
			require.Len(t, l.Entries(), tt.want)
			require.Equal(t, tt.torn, logs.Len() == 1)

			// The next record starts on a new line.
			_, err = l.Append(Record{Entry: Entry{Kind: Void}}, nil)
			require.NoError(t, err)
			require.NoError(t, l.Close())
			again, err := Open(path, zap.NewNop())
			require.NoError(t, err)
			require.Len(t, again.Entries(), tt.want+1)
			require.NoError(t, again.Close())
		})
	}
}

func TestConcurrentAppends(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "ledger.jsonl")
	l, err := Open(path, zap.NewNop())
	require.NoError(t, err)
	const n = 500
	var wg sync.WaitGroup
	for range n {
		wg.Go(func() {
			r, err := l.Append(Record{Entry: Entry{Kind: Void}}, nil)
			if err != nil || l.Entries()[r.Seq-1].Seq != r.Seq {
				t.Errorf("entry %d is not where it belongs: %v", r.Seq, err)
			}
		})
	}
	wg.Wait()
	require.NoError(t, l.Close())
	content, err := os.ReadFile(path)
	require.NoError(t, err)
	require.Equal(t, n, bytes.Count(content, []byte("\n")))
	_, err = l.Append(Record{}, nil)
	require.ErrorIs(t, err, errClosed)
}

func TestLedgerStopsAtTheFirstError(t *testing.T) {
	t.Parallel()
	l, err := Open(filepath.Join(t.TempDir(), "ledger.jsonl"), zap.NewNop())
	require.NoError(t, err)
	require.NoError(t, l.file.Close())
	_, err = l.Append(Record{}, nil)
	require.ErrorIs(t, err, os.ErrClosed)
	_, err = l.Append(Record{}, nil)
	require.ErrorIs(t, err, errClosed)
	require.Empty(t, l.Entries())
	require.Error(t, l.Close())
}

func BenchmarkCharges(b *testing.B) {
	l, err := Open(filepath.Join(b.TempDir(), "ledger.jsonl"), zap.NewNop())
	require.NoError(b, err)
	b.SetParallelism(128)
	b.RunParallel(func(pb *testing.PB) {
		for pb.Next() {
			if _, err := l.Append(Record{Entry: Entry{Kind: Charge}, Order: &Order{}}, func(r *Record) { r.LabelID = strconv.FormatInt(r.Seq, 10) }); err != nil {
				b.Error(err)
			}
		}
	})
	require.NoError(b, l.Close())
}
