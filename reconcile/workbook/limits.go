package workbook

import (
	"archive/zip"
	"cmp"
	"errors"
	"io"
	"strings"

	"waybill/carrier/invoice"
)

// Limits are checked before the spreadsheet library sees a file, because it allocates whatever a
// file asks for.
const (
	maxUnpacked = 1 << 30
	maxParts    = 1000
	// maxElement limits the XML of one row or one shared string; maxDepth limits XML nesting.
	maxElement = 1 << 20
	maxDepth   = 64

	// Sheets and shared strings larger than inMemory stay on disk. All else shares maxInMemory.
	inMemory    = 4 << 20
	maxInMemory = 32 << 20

	// The library keeps an index entry for each shared string, and a structure for each element of the styles.
	// These limits apply only with [Options.SpareMemory].
	maxStrings       = 2_000_000
	maxStyleElements = 500_000
)

func checkLimits(archive *zip.Reader, o Options) error {
	var unpacked, resident uint64
	for _, part := range archive.File {
		size := min(part.UncompressedSize64, maxUnpacked+1)
		unpacked += size
		if size <= inMemory || rowDepth(part.Name) == 0 {
			resident += size
		}
	}
	if len(archive.File) > maxParts || unpacked > maxUnpacked || resident > maxInMemory {
		return invoice.Unreadable("the workbook unpacks to %d MiB in %d parts; the limits are %d MiB, %d MiB besides large sheets, "+
			"and %d parts: export it as CSV", unpacked>>20, len(archive.File), maxUnpacked>>20, maxInMemory>>20, maxParts)
	}
	for _, part := range archive.File {
		if err := checkPart(part, o); err != nil {
			return err
		}
	}
	return nil
}

// rowDepth returns the XML depth of the repeated element in a part that is streamed, or 0.
func rowDepth(name string) int {
	switch name = strings.ToLower(name); {
	case strings.HasPrefix(name, "xl/worksheets/sheet"):
		return 3
	case name == "xl/sharedstrings.xml":
		return 2
	}
	return 0
}

func checkPart(part *zip.File, o Options) error {
	depth := rowDepth(part.Name)
	if depth == 0 && !strings.HasSuffix(part.Name, ".xml") {
		return nil
	}
	r, err := part.Open()
	if err != nil {
		return damaged()
	}
	defer func() { _ = r.Close() }()
	gauge := xmlGauge{rowDepth: cmp.Or(depth, maxDepth)}
	_, err = io.Copy(&gauge, io.LimitReader(r, maxUnpacked))
	if _, limit := errors.AsType[*invoice.FileError](err); err != nil && !limit {
		return damaged()
	}
	switch name := strings.ToLower(part.Name); {
	case !o.SpareMemory:
	case name == "xl/sharedstrings.xml" && gauge.elements > maxStrings:
		return invoice.Unreadable("the workbook has more different texts than an upload's limit of %d: export it as CSV", maxStrings)
	case name == "xl/styles.xml" && gauge.elements > maxStyleElements:
		return invoice.Unreadable("the workbook's styles have more elements than an upload's limit of %d: export it as CSV", maxStyleElements)
	}
	return err
}

// xmlGauge measures the nesting and element size of the XML written to it, without buffering.
type xmlGauge struct {
	rowDepth, depth, size int
	elements              int // counts those down to rowDepth
	previous              byte
	inTag                 bool
}

// Write implements [io.Writer].
func (g *xmlGauge) Write(p []byte) (int, error) {
	for _, c := range p {
		g.step(c)
		if g.size > maxElement {
			return 0, invoice.Unreadable("a cell or row of the workbook is larger than the limit of %d MiB: download the file again", maxElement>>20)
		}
		if g.depth > maxDepth {
			return 0, invoice.Unreadable("the workbook is nested deeper than the limit of %d levels: download it again", maxDepth)
		}
	}
	return len(p), nil
}

func (g *xmlGauge) step(c byte) {
	g.size++
	switch {
	case g.previous == '<' && c == '/':
		g.depth--
	case g.previous == '<' && c != '?' && c != '!':
		g.depth++
		g.inTag = true
		if g.depth <= g.rowDepth {
			g.size = 0
			g.elements++
		}
	case g.inTag && c == '>':
		g.inTag = false
		if g.previous == '/' {
			g.depth--
		}
	}
	g.previous = c
}
