-- The new indexes take over the old names. Earlier releases write only lost_no 0, so the constraints
-- refuse for them what they refused before.
ALTER TABLE labels
    DROP CONSTRAINT labels_intent,
    DROP CONSTRAINT labels_parcel;
ALTER TABLE labels
    ADD CONSTRAINT labels_intent UNIQUE USING INDEX labels_intent_next,
    ADD CONSTRAINT labels_parcel UNIQUE USING INDEX labels_parcel_next;

DROP INDEX labels_text_parcel;
ALTER INDEX labels_text_parcel_next RENAME TO labels_text_parcel;
