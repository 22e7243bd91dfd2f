-- The warnings in a settlement's response. They compare the label with recent prices, so a replay could not compute them again.
ALTER TABLE settlement_keys ADD COLUMN warnings text[];
