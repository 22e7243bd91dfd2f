-- The action of a person's decision, such as 'ack' or 'write_off'. It is empty for a change that follows from something else. It is
-- NULL if 0.6.0 or an earlier release wrote the entry, and a write-off then has a reason that starts with 'written off: '.
ALTER TABLE finding_changes ADD COLUMN action text;
