"""What an operator does with curl, pipes and an editor, at the agents a and b that GRPCFieldTests.swift starts."""
import os
import subprocess
import unittest

import grpc
from shoal.v1 import shoal_pb2 as pb
from shoal.v1.shoal_pb2_grpc import ShoalStub

ADMIN, TOKENS = os.environ["SHOAL_TEST_ADMIN"], os.environ["SHOAL_TOKEN_FILE"]
KEPT, REMOVED = "k" * 32, "r" * 32
a = ShoalStub(grpc.insecure_channel(os.environ["SHOAL_TEST_A"]))


def curl(token, path, *options):
    return ["curl", "-sN", "--max-time", "60", "-H", "Authorization: Bearer " + token, *options, f"http://{ADMIN}{path}"]


def shell(script):
    return subprocess.run(["bash", "-euo", "pipefail", "-c", script], check=True, stdout=subprocess.PIPE, text=True).stdout


def put(key):
    while subprocess.run(curl(KEPT, "/v1/stores/mine/entries/" + key, "-f", "-X", "PUT", "-d", "1"), capture_output=True).returncode:
        pass


class Operations(unittest.TestCase):
    def test_removed_token(self):
        """The open streams of a removed token end, and those of other tokens go on."""
        put("first")
        lines = {token: subprocess.Popen(curl(token, "/v1/stores/mine/changes"), stdout=subprocess.PIPE) for token in (KEPT, REMOVED)}
        calls = {token: a.WatchEntries(pb.WatchEntriesRequest(store="mine"), metadata=[("authorization", "Bearer " + token)], timeout=60)
                 for token in (KEPT, REMOVED)}
        for token in KEPT, REMOVED:
            self.assertTrue(any(b"first" in line for line in lines[token].stdout))
            next(calls[token])
        with open(TOKENS + ".new", "w") as file:
            file.write(KEPT + "\n")
        os.replace(TOKENS + ".new", TOKENS)
        with self.assertRaises(grpc.RpcError) as caught:
            list(calls[REMOVED])
        self.assertEqual(caught.exception.code(), grpc.StatusCode.UNAUTHENTICATED)
        self.assertEqual(lines[REMOVED].wait(), 18, "curl reports an incomplete answer, not its timeout")
        put("second")
        self.assertTrue(any(b"second" in line for line in lines[KEPT].stdout))
        self.assertTrue(any("second" in str(change) for change in calls[KEPT]))
        calls[KEPT].cancel()
        lines[KEPT].kill()

    def test_backup_through_pipes(self):
        """A backup goes through pipes from a to the empty cluster b, with a key that begins with U+FEFF."""
        put("%EF%BB%BFmark")
        backup = '"$SHOAL" backup /dev/stdout --admin "$SHOAL_TEST_ADMIN" | gzip | zcat'
        self.assertIn("is complete", shell(backup + ' | "$SHOAL" restore --check -'))
        shell('until "$SHOAL" entries mine --admin "$SHOAL_TEST_B_ADMIN"; do :; done')
        self.assertIn("Restored", shell(backup + ' | "$SHOAL" restore - --admin "$SHOAL_TEST_B_ADMIN"'))
        self.assertEqual(shell('"$SHOAL" get mine "\ufeffmark" --admin "$SHOAL_TEST_B_ADMIN"').strip(), "1")

    def test_preflight(self):
        """A page of an allowed origin may send the headers that its libraries add."""
        asked = ["-i", "-X", "OPTIONS", "-H", "Origin: https://app.example.com", "-H", "Access-Control-Request-Headers: traceparent"]
        answer = subprocess.run(curl(KEPT, "/v1/stores/mine/entries/k", *asked), capture_output=True, text=True).stdout
        self.assertRegex(answer, r"(?im)^access-control-allow-headers:.*traceparent")


unittest.main()
