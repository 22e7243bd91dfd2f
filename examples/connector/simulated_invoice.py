"""Turns the simulator's ledger, on standard input, into an invoice in a layout that Waybill does not know."""

import csv
import json
import sys
from datetime import date

entries = [json.loads(line) for line in sys.stdin]
invoice = csv.writer(sys.stdout, lineterminator="\n")
invoice.writerow(["Invoice", "Billed On", "Activity", "Tracking Number", "Customer Reference", "Net Charge"])
for entry in entries:
    activity, sign = ("Postage", 1) if entry["kind"] == "charge" else ("Refund", -1)
    billed = date.fromisoformat(entries[-1]["at"][:10]).strftime("%m/%d/%Y")
    amount = f"{sign * entry['amount_cents'] / 100:.2f}"
    invoice.writerow([f"INV-{len(entries)}", billed, activity, entry["tracking_no"], entry["reference"], amount])
