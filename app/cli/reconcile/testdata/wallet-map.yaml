columns: {invoice_no: Date, invoice_date: Date, tracking_no: Tracking Number, amount: Amount, kind: Type}
constants: {carrier: shipengine, account: main, currency: USD}
values:
  kind: {Label: freight, Adjustment: adjustment}
