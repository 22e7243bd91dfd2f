-- The traits of a parked order, by which the dispatcher compares it with the orders that have failed.
ALTER TABLE dispatch_tickets ADD COLUMN traits text[];

-- The only order that has met the account's fault since the last sale, if that order may have caused the fault.
ALTER TABLE carrier_accounts ADD COLUMN fault_intent_id uuid;
