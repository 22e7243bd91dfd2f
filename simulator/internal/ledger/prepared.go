package ledger

import (
	"bytes"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"os"

	"go.uber.org/zap"

	"waybill/simulator/internal/wire"
)

// Prepared stores the shipments that two-step carriers create before a purchase, so that they survive
// a killed process. They cost nothing, so the file is not synced.
type Prepared struct {
	file   *os.File
	log    *zap.Logger
	loaded map[string][]jsontext.Value // by dialect, until Restore
}

type preparedLine struct {
	Dialect  string         `json:"dialect"`
	Shipment jsontext.Value `json:"thing"`
}

// OpenPrepared creates or loads the file at path. It skips damaged lines.
func OpenPrepared(path string, log *zap.Logger) (*Prepared, error) {
	file, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600) //nolint:gosec // G304: the operator names it.
	if err != nil {
		return nil, fmt.Errorf("opening what was prepared: %w", err)
	}
	lines, _, err := readLines(file)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("reading what was prepared: %w", err), file.Close())
	}
	p := &Prepared{file: file, log: log, loaded: map[string][]jsontext.Value{}}
	for text := range bytes.Lines(lines) {
		var line preparedLine
		if err := json.Unmarshal(text, &line); err != nil {
			log.Named("shelf").Warn("passing over a line of what was prepared", zap.Error(err))
			continue
		}
		p.loaded[line.Dialect] = append(p.loaded[line.Dialect], line.Shipment)
	}
	return p, nil
}

// Restore passes the dialect's stored shipments to add, oldest first. Call it once, at startup.
func Restore[T any](p *Prepared, dialect string, add func(T)) {
	for _, value := range p.loaded[dialect] {
		var shipment T
		if json.Unmarshal(value, &shipment) == nil {
			add(shipment)
		}
	}
	delete(p.loaded, dialect)
}

// Save appends a shipment. An error is only logged: the shipment stays usable until a restart.
func (p *Prepared) Save(dialect string, shipment any) {
	line := wire.Encode(preparedLine{dialect, wire.Encode(shipment)})
	if _, err := p.file.Write(append(line, '\n')); err != nil { // os.File serialises concurrent writes.
		p.log.Error("the stored preparation is not kept", zap.Error(err))
	}
}

// Close closes the file.
func (p *Prepared) Close() error { return p.file.Close() }
