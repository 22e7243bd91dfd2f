columns:
  invoice_no: Invoice
  invoice_date: Billed On
  kind: Activity
  tracking_no: Tracking Number
  reference: Customer Reference
  amount: Net Charge
constants: {carrier: acme, account: ACME-1, currency: USD}
values:
  kind: {Postage: freight, Refund: void_credit}
dates: MM/DD/YYYY
