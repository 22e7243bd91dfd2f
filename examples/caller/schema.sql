-- River's tables get a schema of their own. Waybill uses River too, and the two must never share a job table.
CREATE SCHEMA IF NOT EXISTS fulfilment_jobs;

CREATE TABLE IF NOT EXISTS orders (
    order_id bigint PRIMARY KEY,
    service  text NOT NULL,
    ship_to  jsonb NOT NULL
);

CREATE TABLE IF NOT EXISTS parcels (
    order_id  bigint NOT NULL REFERENCES orders,
    parcel_no integer NOT NULL,
    weight_g  integer NOT NULL,
    packed_at timestamptz,
    PRIMARY KEY (order_id, parcel_no)
);

-- One row for each order that is sent to Waybill. The body never changes, and the result is written once.
CREATE TABLE IF NOT EXISTS label_requests (
    request_id    bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    order_id      bigint NOT NULL,
    parcel_no     integer NOT NULL,
    label_version integer NOT NULL,
    body          jsonb NOT NULL,
    state         text NOT NULL DEFAULT 'pending'
        CHECK (state IN ('pending', 'purchased', 'rejected', 'invalid', 'needs_review')),
    label_id      text,
    tracking_no   text,
    problem       text,
    FOREIGN KEY (order_id, parcel_no) REFERENCES parcels,
    CHECK ((state = 'purchased') = (label_id IS NOT NULL))
);

-- Waybill does not store an invalid order, so the corrected order takes the same version.
CREATE UNIQUE INDEX IF NOT EXISTS label_requests_version
    ON label_requests (order_id, parcel_no, label_version) WHERE state <> 'invalid';
