-- NULL unless the finding was claimed from the carrier, and then cleared without a credit. It then has the ids of the findings about
-- the same charges that the same evaluation created, which may be none.
ALTER TABLE findings ADD COLUMN successors text[];
