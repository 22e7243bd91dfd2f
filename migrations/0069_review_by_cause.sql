-- The next evaluation fills these columns for every finding that has not cleared.
ALTER TABLE findings
    ADD COLUMN cause text NOT NULL DEFAULT '',
    ADD COLUMN review_group text NOT NULL DEFAULT '',
    -- The number of parcels in a finding about many.
    ADD COLUMN parcels bigint NOT NULL DEFAULT 0,
    -- The canonical tracking number under which the finding's lines are judged together.
    ADD COLUMN key text COLLATE "C" NOT NULL DEFAULT '',
    -- True for an acknowledged finding that only a change to its lines or labels can affect. Nightly runs skip it.
    ADD COLUMN dormant boolean NOT NULL DEFAULT false;

CREATE INDEX findings_key ON findings (key, carrier);
CREATE INDEX findings_awake ON findings (carrier) WHERE state <> 'cleared' AND NOT (dormant AND state = 'acknowledged');
CREATE INDEX findings_dormant ON findings (carrier, first_seen, finding_id) WHERE dormant AND state = 'acknowledged';

-- A result with these columns is one parcel's routine difference from its quoted price.
ALTER TABLE reconcile_results ADD COLUMN tracking_no text, ADD COLUMN quoted_cents bigint, ADD COLUMN credited_cents bigint;

CREATE INDEX reconcile_results_parcels ON reconcile_results (bill_no) WHERE tracking_no IS NOT NULL;
