package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"time"
)

// waveLabels is the largest wave.
const waveLabels = 500

// print times a full wave as one PDF, with the documents in Postgres and in object storage.
func (r *run) print() error {
	if err := r.on("print", nil, func(s *stack) error { return s.printWave("Postgres", nil) }); err != nil {
		return err
	}
	return r.withObjects("print-objects", func(s *stack, env map[string]string) error {
		s.books.open += ` OR EXISTS (SELECT FROM label_documents WHERE object_key IS NULL)`
		return s.printWave("object storage", env)
	})
}

func (s *stack) printWave(place string, env map[string]string) error {
	if err := s.serve(env); err != nil {
		return err
	}
	s.rate = 100
	if _, err := s.burst(sized(s.run, 6*time.Second, 200*time.Millisecond)); err != nil {
		return err
	}
	var ids []string
	if err := s.db.QueryRow(s.run.ctx, `SELECT ARRAY(SELECT label_id::text FROM labels ORDER BY random() LIMIT $1)`, waveLabels).Scan(&ids); err != nil {
		return err
	}
	if len(ids) < sized(s.run, waveLabels, 1) {
		return fmt.Errorf("only %d labels were bought, which is too few for a wave", len(ids))
	}
	// The peak memory of a new process is that of printing.
	if err := s.stopAll(); err != nil {
		return err
	}
	if err := s.startAPI(env); err != nil {
		return err
	}
	var seconds []float64
	for range 7 {
		began := time.Now()
		if err := s.requestPrint(ids); err != nil {
			return err
		}
		seconds = append(seconds, time.Since(began).Seconds())
	}
	memory, err := s.memory()
	s.run.report.add(
		figure{What: fmt.Sprintf("%d labels from %s as one PDF, slowest of 7", len(ids), place), Value: slices.Max(seconds), Unit: "s", Below: 3},
		figure{What: "peak resident memory: API", Value: float64(memory["api"]) / 1e6, Unit: "MB", Below: 256},
	)
	return err
}

func (s *stack) requestPrint(ids []string) error {
	body, err := json.Marshal(map[string]any{"ids": ids, "format": "pdf"})
	if err != nil {
		return err
	}
	header := http.Header{"Authorization": {"Bearer " + s.key}, "Content-Type": {"application/json"}}
	status, pdf, err := fetch(s.run.ctx, http.DefaultClient, http.MethodPost, s.api.URL+"/v1/prints", header, body)
	if images := bytes.Count(pdf, []byte("/Subtype/Image")); err == nil && images != len(ids) {
		err = fmt.Errorf("printing returned status %d with %d labels: %.200q", status, images, pdf)
	}
	return err
}
