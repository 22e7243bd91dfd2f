-- How many copies of a form the carrier asks for. The previous release does not name the column, so its forms get one.
ALTER TABLE label_forms ADD COLUMN copies smallint NOT NULL DEFAULT 1;
