"""A Waybill connector for ShipEngine. README.md explains each part."""

from __future__ import annotations

import hmac
import json
import os
import re
import signal
import ssl
import time
from contextlib import closing, suppress
from decimal import Decimal
from http.client import HTTPConnection, HTTPSConnection
from http.server import BaseHTTPRequestHandler
from socketserver import ThreadingTCPServer
from threading import Thread
from typing import Any
from urllib.parse import urlsplit

JSON = dict[str, Any]

SECRET = os.environ["CONNECTOR_SECRET"]
API_KEY = os.environ["SHIPENGINE_API_KEY"]
CARRIER_ID = os.environ["SHIPENGINE_CARRIER_ID"]
API = urlsplit(os.environ["SHIPENGINE_URL"].rstrip("/"))
TLS = ssl.create_default_context() if API.scheme != "http" else None

DECLARATION = {
    "protocol_version": 1,
    "class": "lookup",
    "sandbox": API_KEY.startswith("TEST_"),
    "services": ["usps_ground_advantage", "usps_priority_mail"],
    "label_formats": ["pdf", "png", "zpl"],
    "operations": ["lookup", "void", "documents"],
    "options": ["references", "signature"],
    "limits": {"max_weight_g": 31751},
}

# The carrier's error codes that prove that it sold nothing, with the status and outcome for Waybill.
REFUSALS = {
    "invalid_address": (422, "rejected"),
    "invalid_field_value": (422, "rejected"),
    "field_value_required": (422, "rejected"),
    "unauthorized": (401, "not_bought"),
    "subscription_inactive": (403, "not_bought"),
    "insufficient_funds": (402, "not_bought"),
    "rate_limit_exceeded": (429, "not_bought"),
    "unspecified": (422, "rejected"),  # Only under the conditions in is_refusal and buy.
}
NOT_THE_ORDER = re.compile(
    r"timed? ?out|status code 5\d\d|try again later|temporarily|not respond|general failure|no rates|funds|balance"
    r"|(currently|service|system is) unavailable|(internal|server|unexpected|unknown) error",
    re.IGNORECASE,
)


def is_refusal(status: int, error: JSON) -> bool:
    if error["error_code"] != "unspecified":
        return status in (400, 401, 402, 403, 429) and error["error_code"] in REFUSALS
    invalid = status == 400 and error.get("error_type") in ("validation", "business_rules")
    return invalid and not NOT_THE_ORDER.search(error["message"])


class Failure(Exception):
    """An error response. Without an outcome, Waybill assumes that a label may have been sold."""

    def __init__(self, code: str, status: int = 502, outcome: str = "", message: str = "", wait: str = "") -> None:
        self.code, self.status, self.outcome, self.message, self.wait = code, status, outcome, message, wait


def call(method: str, path: str, body: JSON | None = None, timeout: float = 10) -> JSON:
    """Send one request to the carrier. http.client never retries, and follows no redirect."""
    http = HTTPSConnection(API.netloc, timeout=timeout, context=TLS) if TLS else HTTPConnection(API.netloc, None, timeout)
    with closing(http):
        headers = {"API-Key": API_KEY, "Content-Type": "application/json"}
        http.request(method, API.path + path, json.dumps(body).encode() if body else None, headers)
        response = http.getresponse()
        result: JSON = json.loads(response.read(), parse_float=Decimal)
    if response.status == 200:
        return result
    errors = result["errors"]
    code = errors[0]["error_code"]
    message = "; ".join(f"{e['field_name']}: {e['message']}" if e.get("field_name") else e["message"] for e in errors)
    if all(is_refusal(response.status, e) for e in errors):
        raise Failure(code, *REFUSALS[code], message, response.getheader("Retry-After", ""))
    raise Failure(code, 404 if (response.status, code) == (404, "not_found") else 502, message=message)


def to_address(address: JSON) -> JSON:
    names = {"company": "company_name", "street1": "address_line1", "street2": "address_line2"}
    names |= {"city": "city_locality", "state": "state_province", "country": "country_code"}
    return {names.get(name, name): address[name] for name in (*names, "name", "postal_code", "phone") if name in address}


def to_shipment(order: JSON) -> JSON:
    exact = order.get("exact", {})  # Rounded measures could be billed as one more pound or inch.
    package: JSON = {"weight": {"unit": "gram", "value": exact.get("weight_ng", order["weight_g"] * 1e9) / 1e9}}
    if sides := order.get("dimensions_mm"):
        centimetres = {side: exact.get(f"{side}_nm", sides[side] * 1e6) / 1e7 for side in ("length", "width", "height")}
        package["dimensions"] = {"unit": "centimeter", **centimetres}
    if references := order.get("references"):
        package["label_messages"] = {f"reference{n}": text for n, text in enumerate(references, 1)}
    signature = order.get("options", {}).get("signature", "none")
    return {
        "external_shipment_id": order["reference"],
        "carrier_id": CARRIER_ID,
        "service_code": order["service"],
        "confirmation": {"none": "none", "standard": "signature", "adult": "adult_signature"}[signature],
        "ship_from": to_address(order["ship_from"]),
        "ship_to": to_address(order["ship_to"]),
        "packages": [package],
    }


def from_label(label: JSON) -> JSON:
    if label["status"] not in ("completed", "voided"):
        raise Failure("label_incomplete")
    cents = int(100 * sum(label[cost]["amount"] for cost in ("shipment_cost", "insurance_cost") if label.get(cost)))
    result = {
        "label_id": label["label_id"],
        "reference": label["external_shipment_id"],
        "tracking_no": label["tracking_number"],
        "service": label["service_code"],
        "status": "voided" if label["voided"] else "active",
        "currency": label["shipment_cost"]["currency"].upper(),
        **({"cost_cents": cents} if cents else {"cost_unknown": True}),
    }
    with suppress(LookupError, TypeError, AttributeError):  # A label without its document is still bought.
        result["document"] = {"format": label["label_format"], "base64": label["label_download"]["href"].split(";base64,")[1]}
    return result


def find_shipment(reference: str) -> str | None:
    try:
        return str(call("GET", f"/shipments/external_shipment_id/{reference}")["shipment_id"])
    except Failure as failure:
        if failure.status == 404:
            return None
        raise


def prepare(order: JSON) -> str:
    """Store the shipment at the carrier, and return its id. This is free, so a failure has sold nothing."""
    try:
        shipment = to_shipment(order)
        if shipment_id := find_shipment(order["reference"]):  # An earlier attempt made it, perhaps for another service.
            return str(call("PUT", f"/shipments/{shipment_id}", shipment)["shipment_id"])
        stored = call("POST", "/shipments", {"shipments": [shipment]})["shipments"][0]
        if stored.get("errors"):
            message = "; ".join(stored["errors"])
            raise Failure("shipment_has_errors", 422, "" if NOT_THE_ORDER.search(message) else "rejected", message)
        return str(stored["shipment_id"])
    except Exception as error:
        failure = error if isinstance(error, Failure) else Failure(type(error).__name__)
        if failure.outcome:
            raise
        raise Failure(failure.code, 503, "not_bought", failure.message) from None


def buy(order: JSON, deadline: float) -> JSON:
    shipment_id = prepare(order)
    if time.time() > deadline:  # Waybill may already be looking the order up, and would miss a label that is bought now.
        raise Failure("deadline_passed", 503, "not_bought")
    request = {"label_format": order["label_format"], "label_layout": "4x6", "label_download_type": "inline"}
    try:
        return from_label(call("POST", f"/labels/shipment/{shipment_id}", request, timeout=60))
    except Failure as failure:
        if failure.outcome == "rejected" and not is_unsold(order["reference"]):
            raise Failure(failure.code, message=failure.message) from None
        raise


def is_unsold(reference: str) -> bool:
    with suppress(Exception):  # A failed lookup proves nothing, and its outcome must not become that of the purchase.
        return not lookup(reference)["labels"]
    return False


def lookup(reference: str) -> JSON:
    shipment_id = find_shipment(reference)
    if shipment_id is None:
        return {"labels": []}
    page = call("GET", f"/labels?shipment_id={shipment_id}&sort_dir=asc")
    if len(page["labels"]) != page["total"]:
        raise Failure("list_incomplete")
    sold = [label for label in page["labels"] if label["status"] != "error" or label.get("tracking_number")]
    return {"labels": [from_label(label) for label in sold]}


def documents(label_id: str) -> JSON:
    label = from_label(call("GET", f"/labels/{label_id}?label_download_type=inline"))
    return {"pieces": [{"tracking_no": label["tracking_no"], "document": label["document"]}]}


def void(label_id: str) -> JSON:
    result = call("PUT", f"/labels/{label_id}/void")
    if result["approved"] or result.get("reason_code") == "label_already_voided":
        return {"status": "voided"}
    return {"status": "refused", "code": result.get("reason_code") or "not_approved", "message": result.get("message") or ""}


class Handler(BaseHTTPRequestHandler):
    timeout = 10  # A client that stalls does not keep its thread.

    def route(self) -> tuple[int, JSON]:
        body = self.rfile.read(min(abs(int(self.headers.get("Content-Length", 0))), 1 << 20))
        if not hmac.compare_digest(self.headers.get("Authorization", "").encode(), f"Bearer {SECRET}".encode()):
            raise Failure("wrong_secret", 401, "not_bought")
        request = f"{self.command} {self.path}"
        if request == "GET /declaration":
            return 200, DECLARATION
        if request == "POST /labels":
            return 201, buy(json.loads(body), float(self.headers.get("Waybill-Deadline", "inf")))
        if match := re.fullmatch(r"GET /labels\?reference=(\w+)", request):
            return 200, lookup(match[1])
        if match := re.fullmatch(r"GET /labels/([\w-]+)/pieces\?.*", request):
            return 200, documents(match[1])
        if match := re.fullmatch(r"POST /labels/([\w-]+)/void", request):
            return 200, void(match[1])
        raise Failure("no_such_route", 501)

    def respond(self) -> None:
        wait = ""
        try:
            status, body = self.route()
        except Exception as error:  # An unexpected error has no outcome. Its text is left out, as it may quote an address.
            failure = error if isinstance(error, Failure) else Failure(type(error).__name__)
            self.log_error("failed with %s", failure.code)
            fields = {"outcome": failure.outcome, "code": failure.code, "message": failure.message}
            status, body, wait = failure.status, {name: value for name, value in fields.items() if value}, failure.wait
        content = json.dumps(body).encode() + b"\n"
        with suppress(OSError):  # If Waybill has gone, it treats the result as unknown.
            self.send_response(status)
            self.send_header("Content-Type", "application/json")
            self.send_header("Content-Length", str(len(content)))
            if wait:
                self.send_header("Retry-After", wait)
            self.end_headers()
            self.wfile.write(content)

    do_GET = do_POST = respond


class Server(ThreadingTCPServer):
    allow_reuse_address = True
    request_queue_size = 1024  # With the default of 5, a wave of orders would lose connections.


if __name__ == "__main__":
    if not SECRET:
        raise SystemExit("CONNECTOR_SECRET is empty. Set it to the secret that Waybill sends.")
    host, port = os.environ.get("CONNECTOR_ADDR", "127.0.0.1:8095").split(":")
    with Server((host, int(port)), Handler) as server:
        # Stop after the requests in flight. A KeyboardInterrupt could close the connection of a new purchase.
        for stop in (signal.SIGTERM, signal.SIGINT):
            signal.signal(stop, lambda *_: Thread(target=server.shutdown).start())
        print(f"listening on {host}:{server.server_address[1]}", flush=True)
        server.serve_forever()
