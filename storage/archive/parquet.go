package archive

import (
	"bytes"
	"errors"
	"fmt"
	"io"

	"github.com/parquet-go/parquet-go"
)

// groupRows is the size of a row group, which is decoded whole to read one order.
const groupRows = 1000

// Encode returns a Parquet file of the rows.
func Encode[T any](rows []T) ([]byte, error) {
	var file bytes.Buffer
	w := parquet.NewGenericWriter[T](&file, parquet.Compression(&parquet.Zstd), parquet.MaxRowsPerRowGroup(groupRows),
		// Every engine reads these; not all read the library's defaults.
		parquet.DataPageVersion(1), parquet.DefaultEncodingFor(parquet.ByteArray, &parquet.Plain))
	if _, err := w.Write(rows); err != nil {
		return nil, fmt.Errorf("encoding Parquet: %w", err)
	}
	if err := w.Close(); err != nil {
		return nil, fmt.Errorf("encoding Parquet: %w", err)
	}
	return file.Bytes(), nil
}

// Decode returns all rows of a Parquet file.
func Decode[T any](content []byte) ([]T, error) {
	rows, err := parquet.Read[T](bytes.NewReader(content), int64(len(content)))
	if err != nil {
		return nil, fmt.Errorf("decoding Parquet: %w", err)
	}
	return rows, nil
}

// decodeAt returns the rows with the given numbers, which are in ascending order.
func decodeAt[T any](content []byte, numbers []int64) ([]T, error) {
	file, err := parquet.OpenFile(bytes.NewReader(content), int64(len(content)))
	if err != nil {
		return nil, fmt.Errorf("decoding Parquet: %w", err)
	}
	r := parquet.NewGenericReader[T](file)
	defer func() { _ = r.Close() }()
	rows := make([]T, len(numbers))
	for i, number := range numbers {
		if i == 0 || number != numbers[i-1]+1 {
			if err := r.SeekToRow(number); err != nil {
				return nil, fmt.Errorf("seeking row %d: %w", number, err)
			}
		}
		if n, err := r.Read(rows[i : i+1]); n != 1 || err != nil && !errors.Is(err, io.EOF) {
			return nil, fmt.Errorf("decoding row %d: %w", number, errors.Join(io.ErrUnexpectedEOF, err))
		}
	}
	return rows, nil
}
