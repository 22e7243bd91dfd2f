-- A run writes its results in many transactions. They take effect when the checkpoint gets the run's number.
ALTER TABLE reconcile_results ADD COLUMN added_by bigint, ADD COLUMN removed_by bigint;
ALTER TABLE reconcile_checkpoints ADD COLUMN run bigint NOT NULL DEFAULT 0;
