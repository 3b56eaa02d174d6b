"""A stand-in for a chat's webhook, which prints the text of each message: chat.py ADDRESS PORT."""

import json
import sys
from http.server import BaseHTTPRequestHandler
from socketserver import TCPServer


class Webhook(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"]))
        print(json.loads(body)["text"], flush=True)
        self.send_response(204)
        self.end_headers()


if __name__ == "__main__":
    TCPServer((sys.argv[1], int(sys.argv[2])), Webhook).serve_forever()
