"""Stands in for Consul's agent on 127.0.0.1:8500, with the routes that Shoal uses. Demands a token."""
import json
from http.server import BaseHTTPRequestHandler, HTTPServer

services = {}


class Consul(BaseHTTPRequestHandler):
    def answer(self, status, value=None):
        body = json.dumps(value).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_GET(self):
        if self.headers["X-Consul-Token"] == "without-node-read":
            return self.answer(200, [])
        if self.headers["X-Consul-Token"] != "secret":
            return self.answer(403, "ACL not found")
        if self.path == "/v1/health/service/large?passing=true":
            entries = [{"Node": {"Meta": "x" * 1200}, "Service": {"Address": "127.0.0.1", "Port": port}} for port in [1] * 9999 + [7946]]
            return self.answer(200, entries)
        if self.path != "/v1/health/service/shoal?passing=true":
            return self.answer(404)
        return self.answer(200, [{"Node": {}, "Service": service} for service in services.values()])

    def do_PUT(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        route, _, last = self.path.rpartition("/")
        if self.headers["X-Consul-Token"] != "secret":
            return self.answer(403)
        if self.path == "/v1/agent/service/register":
            service = json.loads(body)
            services[service["ID"]] = service
            return self.answer(200)
        if route == "/v1/agent/service/deregister":
            return self.answer(200 if services.pop(last, None) else 404)
        return self.answer(200 if route == "/v1/agent/check/pass" and last.removeprefix("service:") in services else 404)


HTTPServer(("127.0.0.1", 8500), Consul).serve_forever()
