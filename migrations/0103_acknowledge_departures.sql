-- When a supervisor acknowledged that the parcel has left although it was stopped.
ALTER TABLE label_prints ADD COLUMN acknowledged_at timestamptz;
