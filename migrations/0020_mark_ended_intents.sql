-- Reads the table once. It locks only the rows of intents that have already ended.
UPDATE label_intents SET end_reason = '' WHERE state IN ('rejected', 'failed') AND end_reason IS NULL;
