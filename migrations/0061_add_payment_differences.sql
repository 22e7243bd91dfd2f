-- A difference clears part of an invoice without moving money, such as a settlement discount.
ALTER TABLE invoice_payments ADD COLUMN difference boolean NOT NULL DEFAULT false;
