package document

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
