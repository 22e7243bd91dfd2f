package httpapi

import (
	"errors"
	"fmt"
	"net/http"
	"strconv"

	"waybill/internal/problem"
	"waybill/outbox"
)

// pieceDocument is GET /v1/labels/{label_id}/pieces/{piece_no}/document.
func (a *api) pieceDocument(w http.ResponseWriter, r *request) error {
	id, err := pathID(r, "label_id")
	if err != nil {
		return err
	}
	piece, _ := strconv.Atoi(r.PathValue("piece_no")) // No piece has the number 0.
	found, err := a.outbox.PieceDocument(r.Context(), r.caller.ID, id, piece)
	if errors.Is(err, outbox.ErrNoSuchPiece) {
		return problem.Refuse(problem.NotFound, "Piece not found. Read the label for its pieces.")
	}
	if err != nil {
		return fmt.Errorf("reading piece %d of label %s: %w", piece, id, err)
	}
	a.core.NoteWithdrawn(r.Context(), r.caller.ID, id)
	writeDocument(w, fmt.Sprintf("%s-piece-%d", id, piece), found)
	return nil
}
