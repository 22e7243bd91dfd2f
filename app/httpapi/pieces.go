package httpapi

import (
	"fmt"
	"net/http"
	"strconv"
	"uuid"
)

// pieceDocument is GET /v1/labels/{label_id}/pieces/{piece_no}/document.
func (a *api) pieceDocument(w http.ResponseWriter, r *request, id uuid.UUID) error {
	piece, _ := strconv.Atoi(r.PathValue("piece_no")) // No piece has the number 0.
	found, err := a.download(r, id, piece)
	if err != nil {
		return fmt.Errorf("reading piece %d of label %s: %w", piece, id, err)
	}
	writeDocument(w, fmt.Sprintf("%s-piece-%d", id, piece), found)
	return nil
}
