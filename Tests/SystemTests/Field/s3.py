"""A mock of one S3 bucket on 127.0.0.1:9000: PutObject, DeleteObject and ListObjectsV2."""

from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qs, quote, unquote, urlsplit

keys = set()


class Bucket(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def answer(self, status, body=""):
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.send_header("Connection", "close")
        self.end_headers()
        self.wfile.write(body.encode())

    def key(self):
        return unquote(urlsplit(self.path).path).split("/", 2)[2]

    def do_PUT(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        keys.add(self.key())
        self.answer(200)

    def do_DELETE(self):
        keys.discard(self.key())
        self.answer(204)

    def do_GET(self):
        prefix = parse_qs(urlsplit(self.path).query).get("prefix", [""])[0]
        found = "".join(f"<Contents><Key>{quote(key)}</Key></Contents>" for key in sorted(keys) if key.startswith(prefix))
        head = "<EncodingType>url</EncodingType><IsTruncated>false</IsTruncated>"
        self.answer(200, f"<ListBucketResult>{head}{found}</ListBucketResult>")


ThreadingHTTPServer(("127.0.0.1", 9000), Bucket).serve_forever()
