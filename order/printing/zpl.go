package printing

import (
	"bytes"
	"context"
	"fmt"
	"uuid"

	"github.com/jackc/pgx/v5"
)

// DefaultDPI is the resolution of every carrier's ZPL, unless the order asks for another.
const DefaultDPI = 203

// resetZPL returns a format that prints nothing, and undoes the settings that a printer keeps from one label to the next.
// In order, they are the retained image, the origin, the shift, the print orientation, mirroring, reversal, the field
// orientation, the character set, the default font, the barcode defaults, barcode validation, and the width and length.
//
// Darkness, speed, the media type and the top offset are left alone, because operators set them for each printer.
func resetZPL(dpi int) []byte {
	return fmt.Appendf(nil, "^XA^MCY^LH0,0^LS0^PON^PMN^LRN^FWN^CI0^CFA,9,5^BY2,3,10^CVN^PW%d^LL%d^XZ\n", 4*dpi, 6*dpi)
}

// joinZPL concatenates the labels' files unchanged, with a reset before each. It refuses the labels that are incomplete
// or have another resolution than the wave.
func joinZPL(_ context.Context, labels []*label) ([]byte, error) {
	for _, l := range labels {
		for _, f := range l.files {
			if !completeZPL(f.Content) {
				l.refuse(Unreadable, "%s is not complete ZPL.", f.name)
			}
		}
	}
	reset := resetZPL(checkResolution(printable(labels)))
	var parts [][]byte
	for _, l := range printable(labels) {
		for _, f := range l.files {
			for range 1 + f.extraCopies {
				parts = append(parts, reset, f.Content)
				if !bytes.HasSuffix(f.Content, []byte("\n")) {
					parts = append(parts, []byte("\n"))
				}
			}
		}
	}
	return bytes.Join(parts, nil), nil
}

// readResolutions takes each label's resolution from its order, because ZPL measures in dots and does not state it.
func (p *Printer) readResolutions(ctx context.Context, labels []*label) error {
	ids := make([]uuid.UUID, len(labels))
	for i, l := range labels {
		ids[i] = *l.LabelID
	}
	rows, _ := p.db.Query(ctx, `
		SELECT coalesce((
			SELECT (i.request ->> 'label_dpi')::integer FROM labels AS l JOIN label_intents AS i USING (intent_id) WHERE l.label_id = asked.id
		), $2)
		FROM unnest($1::uuid[]) WITH ORDINALITY AS asked (id, no)
		ORDER BY asked.no`, ids, DefaultDPI)
	resolutions, err := pgx.CollectRows(rows, pgx.RowTo[int])
	for i, dpi := range resolutions {
		labels[i].dpi = dpi
	}
	return err
}

// checkResolution returns the resolution that most labels have, or the earlier one in a tie. It refuses the other
// labels, because a printer has one resolution and would print them at the wrong size.
func checkResolution(labels []*label) (dpi int) {
	counts := make(map[int]int)
	for _, l := range labels {
		counts[l.dpi]++
	}
	for _, l := range labels {
		if counts[l.dpi] > counts[dpi] {
			dpi = l.dpi
		}
	}
	for _, l := range labels {
		if l.dpi != dpi {
			l.refuse(Incompatible, "The label is for a %d dpi printer, but this wave is for %d dpi. Print it separately.", l.dpi, dpi)
		}
	}
	return dpi
}

// completeZPL reports whether the last format is closed. A printer would draw the next label into an open one.
func completeZPL(content []byte) bool {
	upper := bytes.ToUpper(content)
	start := bytes.LastIndex(upper, []byte("^XA"))
	return start >= 0 && bytes.Contains(upper[start:], []byte("^XZ"))
}
