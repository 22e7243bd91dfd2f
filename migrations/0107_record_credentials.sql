-- A digest of the address and the secret with which the latest call was sent.
ALTER TABLE label_intents ADD COLUMN called_credentials integer;
