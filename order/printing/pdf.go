package printing

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"time"

	"github.com/pdfcpu/pdfcpu/pkg/pdfcpu"
	"github.com/pdfcpu/pdfcpu/pkg/pdfcpu/model"
	"github.com/pdfcpu/pdfcpu/pkg/pdfcpu/types"
	"github.com/pdfcpu/pdfcpu/pkg/pdfcpu/validate"
)

const (
	// fileTimeout ends the parsing of a malformed file. An ordinary label takes about a millisecond.
	fileTimeout = 5 * time.Second

	// maxObjects limits the PDF objects of one request. Compressed objects take far more memory than file size.
	maxObjects = 250_000
)

// pdfConfig returns settings that use neither a configuration folder nor the network. The limits apply to each
// file, and are far above what a label or form needs.
func pdfConfig() *model.Configuration {
	conf := model.NewStatelessConfiguration()
	conf.Cmd, conf.Offline, conf.CreateBookmarks = model.MERGECREATE, true, false
	conf.WriteObjectStream, conf.WriteXRefStream = false, false // Some printers read only plain cross-reference tables.
	conf.Limits.MaxObjectBytes, conf.Limits.MaxStreamBytes, conf.Limits.MaxDecodeBytes = 1<<20, MaxBytes, 8<<20
	conf.Limits.MaxObjectCount, conf.Limits.MaxXRefEntries, conf.Limits.MaxObjectStreamCount = 50_000, 50_000, 50_000
	return conf
}

// joinPDF merges the labels' files, and refuses the labels that cannot be read.
func joinPDF(ctx context.Context, labels []*label) ([]byte, error) {
	if err := convertImages(ctx, labels); err != nil {
		return nil, err
	}
	content, err := mergeLabels(ctx, printable(labels))
	if err == nil || errors.Is(err, ErrInvalid) {
		return content, err
	}
	// A failed merge leaves its document unusable. Find the faulty files by merging each alone, and start again.
	for _, l := range printable(labels) {
		for _, f := range l.files {
			if ctx.Err() != nil {
				return nil, ctx.Err()
			}
			if merge(ctx, io.Discard, [][]byte{f.Content, f.Content}) != nil {
				l.refuse(Unreadable, "%s is not a readable PDF.", f.name)
			}
		}
	}
	return mergeLabels(ctx, printable(labels))
}

func mergeLabels(ctx context.Context, labels []*label) ([]byte, error) {
	var files [][]byte
	var size int
	for _, l := range labels {
		for _, f := range l.files {
			for range 1 + f.extraCopies {
				files, size = append(files, f.Content), size+len(f.Content)
			}
		}
	}
	if len(files) == 0 {
		return nil, nil
	}
	out := bytes.NewBuffer(make([]byte, 0, size+size/16))
	err := merge(ctx, out, files)
	return out.Bytes(), err
}

// merge writes the pages of all files as one PDF. Its errors may quote a file, so they are not passed on.
func merge(ctx context.Context, w io.Writer, files [][]byte) (err error) {
	defer func() {
		if recover() != nil || err != nil && !errors.Is(err, ErrInvalid) {
			err = fmt.Errorf("merging %d PDF files failed", len(files))
		}
	}()
	var merged *model.Context
	for _, content := range files {
		if merged, err = appendPDF(ctx, merged, content); err != nil {
			return err
		}
		if len(merged.Table) > maxObjects {
			return invalid("the documents have more than %d PDF objects; print fewer labels at once", maxObjects)
		}
	}
	merged.Write.Writer = bufio.NewWriter(w)
	if err := pdfcpu.WriteContext(ctx, merged); err != nil {
		return err
	}
	return merged.Write.Flush()
}

// appendPDF adds a file's pages to merged, which is nil for the first file.
func appendPDF(ctx context.Context, merged *model.Context, content []byte) (*model.Context, error) {
	ctx, cancel := context.WithTimeout(ctx, fileTimeout)
	defer cancel()
	doc, err := pdfcpu.Read(ctx, bytes.NewReader(content), pdfConfig())
	if err != nil {
		return nil, err
	}
	catalog, err := doc.Catalog()
	if err != nil {
		return nil, err
	}
	// One file's scripts and metadata must not apply to the whole document.
	maps.DeleteFunc(catalog, func(key string, _ types.Object) bool { return key != "Type" && key != "Pages" && key != "AcroForm" })
	doc.Info = nil
	if doc.XRefTable.Version() < model.V20 {
		doc.EnsureVersionForWriting() // Many files use features of a later version than they declare.
	}
	if err := validate.XRefTable(ctx, doc); err != nil {
		return nil, err
	}
	if err := checkComplete(ctx, doc, catalog); err != nil {
		return nil, err
	}
	if merged == nil {
		return doc, nil
	}
	return merged, pdfcpu.MergeXRefTables(ctx, "", doc, merged, false, false)
}

// checkComplete refuses a file that would print blank, or that refers to a missing object. pdfcpu accepts such
// a reference but does not renumber it, so after a merge it would point into another label.
func checkComplete(ctx context.Context, doc *model.Context, catalog types.Dict) error {
	seen := make(map[types.Integer]bool)
	for todo := []types.Object{catalog}; len(todo) > 0; {
		next := todo[len(todo)-1]
		todo = todo[:len(todo)-1]
		switch o := next.(type) {
		case types.Array:
			todo = append(todo, o...)
		case types.Dict:
			todo = slices.AppendSeq(todo, maps.Values(o))
		case types.StreamDict:
			todo = append(todo, o.Dict)
		case types.IndirectRef:
			if seen[o.ObjectNumber] {
				continue
			}
			seen[o.ObjectNumber] = true
			target, err := doc.Dereference(o)
			if entry, ok := doc.FindTableEntryForIndRef(&o); err != nil || !ok || entry.Free {
				return fmt.Errorf("object %d is missing", o.ObjectNumber)
			}
			todo = append(todo, target)
		}
	}
	first, _, _, err := doc.PageDict(ctx, 1, false)
	if err != nil {
		return err
	}
	drawing, err := doc.PageContent(first, 1)
	if err == nil && len(drawing) == 0 {
		return model.ErrNoContent
	}
	return err
}
