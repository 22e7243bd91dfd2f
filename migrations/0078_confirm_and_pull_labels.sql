-- confirmed_version is the parcel's latest label version at the time when a supervisor answered for this label.
ALTER TABLE labels ADD COLUMN held_by_operator boolean NOT NULL DEFAULT false, ADD COLUMN confirmed_version integer;

-- When the box of a printed label was taken out of the outgoing parcels.
ALTER TABLE label_prints ADD COLUMN pulled_at timestamptz;
