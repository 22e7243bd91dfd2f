-- A refused void now needs a confirmation, unless its parcel has already been handed over.
-- This file locks only the rows that it changes, so purchases continue.
UPDATE labels AS l SET confirmed_void = void_requested_at
WHERE void_state COLLATE "POSIX" = 'refused' AND (
    EXISTS (SELECT FROM manifest_labels WHERE label_id = l.label_id AND left_off IS NULL)
    OR EXISTS (SELECT FROM label_tracking WHERE label_id = l.label_id AND state = 'scanned')
);

-- Reads of these labels may gain a field, which a caller that polls with changed_from must receive.
INSERT INTO label_changes (label_id, caller_id)
SELECT label_id, caller_id FROM labels
WHERE void_state COLLATE "POSIX" = 'refused' AND confirmed_void IS NULL AND discarded IS NULL OR held AND held_by_operator AND voided_at IS NULL;
