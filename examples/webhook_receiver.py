"""Receives an outgoing webhook or a slash command. It prints events, and answers a command with its own text.

Set WEBHOOK_SECRET to the signing secret, and run it with `python3 webhook_receiver.py PORT`.
"""

import base64
import hmac
import json
import os
import sys
import time
import urllib.parse
from http.server import BaseHTTPRequestHandler, HTTPServer

KEY = base64.b64decode(os.environ["WEBHOOK_SECRET"].removeprefix("whsec_"))
MAX_AGE_SECONDS = 300
MAX_BODY_BYTES = 1 << 20


class Receiver(BaseHTTPRequestHandler):
    timeout = 10

    def do_POST(self) -> None:
        length = self.headers.get("content-length", "")
        body = self.rfile.read(min(int(length), MAX_BODY_BYTES)) if length.isdecimal() else b""
        if not self.is_signed(body):
            self.send_error(401, "Invalid signature")
            return
        # An event can arrive twice. Before you act on it, check that its webhook-id is new.
        answer = b""
        if self.headers.get_content_type() == "application/json":
            event = json.loads(body)
            print(event["type"], event["data"]["seq"], repr(event["data"]["text"]), flush=True)
        else:
            command = dict(urllib.parse.parse_qsl(body.decode(), keep_blank_values=True))
            text = f"{command['user_name']} said: {command['text']}"
            answer = json.dumps({"response_type": "in_channel", "text": text}).encode()
        self.send_response(200)
        self.send_header("content-type", "application/json")
        self.send_header("content-length", str(len(answer)))
        self.end_headers()
        self.wfile.write(answer)

    def is_signed(self, body: bytes) -> bool:
        timestamp = self.headers.get("webhook-timestamp", "")
        if not timestamp.isdecimal() or abs(int(time.time()) - int(timestamp)) > MAX_AGE_SECONDS:
            return False
        signed = f"{self.headers.get('webhook-id')}.{timestamp}.".encode() + body
        expected = b"v1," + base64.b64encode(hmac.digest(KEY, signed, "sha256"))
        signatures = self.headers.get("webhook-signature", "").encode().split()
        return any(hmac.compare_digest(expected, signature) for signature in signatures)


HTTPServer(("127.0.0.1", int(sys.argv[1])), Receiver).serve_forever()
