package document

import (
	"uuid"

	"waybill/carrier"
)

// PieceKind is the kind of the file of a piece after the first.
const PieceKind = "piece"

// pieceBase is above the number of any form. Pieces share the forms' table, so that every release moves,
// expires and erases them.
const pieceBase = 1000

// PieceFile returns the file number of the document of a label's piece. Pieces count from 1, and the first
// has the label's own document.
func PieceFile(piece int) int {
	if piece == 1 {
		return 0
	}
	return pieceBase + piece
}

// OfPiece returns the file of a piece's document.
func OfPiece(labelID uuid.UUID, piece int, d carrier.Document) File {
	f := File{LabelID: labelID, No: PieceFile(piece), Kind: PieceKind, Format: d.Format, Content: d.Content}
	if piece == 1 {
		f.Kind = "label"
	}
	return f
}
