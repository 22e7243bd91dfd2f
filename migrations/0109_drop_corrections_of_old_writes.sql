-- These triggers corrected the writes of releases before 0.8.0, whose programs must be stopped before this upgrade.
DROP TABLE object_deletions;
DROP FUNCTION redirect_object_deletion;

-- The tables are locked in the order in which a purchase locks them.
DROP TRIGGER label_intents_cancelled_purchase ON label_intents;
DROP TRIGGER label_intents_end_reason ON label_intents;
DROP TRIGGER dispatch_permits_moved ON dispatch_permits;
DROP TRIGGER spend_reservations_renewed ON spend_reservations;
DROP FUNCTION void_cancelled_purchase, default_end_reason, date_reused_row;
