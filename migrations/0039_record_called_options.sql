-- A checksum of the account's options at the intent's last purchase call, or NULL if it is not known. Options
-- such as a USPS mailer id decide where a purchase can be found, and what a repeat would send.
ALTER TABLE label_intents ADD COLUMN called_options integer;
