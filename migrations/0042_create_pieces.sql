-- The pieces of a multi-piece label, including the first. An ordinary label has no rows. The documents of
-- the pieces after the first are in label_forms, with the kind 'piece'.
CREATE TABLE label_pieces (
    label_id uuid NOT NULL,
    piece_no smallint NOT NULL CHECK (piece_no > 0),
    tracking_no text NOT NULL,

    -- The carrier's id of the piece, if it has one besides the tracking number.
    carrier_piece_id text NOT NULL,

    PRIMARY KEY (label_id, piece_no)
);

CREATE INDEX label_pieces_tracking ON label_pieces (tracking_no);
