"""Many clients wait at one agent, over HTTP and gRPC. ClientLoadTests.swift starts the agent, and this file."""
import concurrent.futures
import contextlib
import http.client
import itertools
import json
import os
import queue
import resource
import selectors
import socket
import time
import unittest

import grpc
from shoal.v1 import shoal_pb2 as pb
from shoal.v1.shoal_pb2_grpc import ShoalStub

WAITERS = 1000
# How many of the waiters get the lock before the test ends. Each hand-over takes some milliseconds.
HAND_OVERS = 200
# A window of HTTP/2 that never holds a response back.
WINDOW = (1 << 30).to_bytes(4, "big")
BEARER = "Bearer " + open(os.environ["SHOAL_TEST_TOKEN_FILE"], encoding="ascii").read().split()[-1]
HOST, _, PORT = os.environ["SHOAL_TEST_ADMIN"].rpartition(":")
ADDRESS = HOST, int(PORT)
TOKEN = [("authorization", BEARER)]
resource.setrlimit(resource.RLIMIT_NOFILE, (min(8192, resource.getrlimit(resource.RLIMIT_NOFILE)[1]),) * 2)


class Client:
    """One connection to the HTTP API, which is never opened again."""

    def __init__(self):
        self.connection = http.client.HTTPConnection(os.environ["SHOAL_TEST_ADMIN"], timeout=90)
        self.connection.connect()
        self.connection.auto_open = False

    def send(self, method, path, body=None):
        self.connection.request(method, path, body, {"Authorization": BEARER})
        return self

    def answer(self):
        answer = self.connection.getresponse()
        body = answer.read()
        return answer.status, json.loads(body) if body.startswith(b"{") else body

    def ask(self, method, path, body=None):
        return self.send(method, path, body).answer()


def begin(store, key, header, body=""):
    """Sends the head of a write on a new connection, and as much of its body as is given."""
    client = socket.create_connection(ADDRESS, timeout=90)
    head = f"PUT /v1/stores/{store}/entries/{key} HTTP/1.1\r\nHost: localhost\r\nAuthorization: {BEARER}\r\n{header}"
    client.sendall(f"{head}\r\n\r\n{body}".encode())
    return client


def finish(clients, rest):
    """Sends the rest of their bodies, and returns the status lines of the answers."""
    for client in clients:
        client.sendall(rest)
    lines = {client.recv(12) for client in clients}
    for client in clients:
        client.close()
    return lines


def setUpModule():
    while Client().ask("PUT", "/v1/stores/s/entries/k")[0] != 204:
        time.sleep(0.05)


def answered(clients):
    """Yields each client when its answer has come."""
    with selectors.DefaultSelector() as waiting:
        for client in clients:
            waiting.register(client.connection.sock, selectors.EVENT_READ, client)
        while waiting.get_map():
            for key, _ in waiting.select():
                waiting.unregister(key.fileobj)
                yield key.data
                key.data.connection.close()


class Load(unittest.TestCase):
    def test_http_locks(self):
        """The holder renews and releases beside its waiters, operators are answered, and then waiters get the lock in turn."""
        holder = Client()
        token = holder.ask("PUT", "/v1/locks/a?lease=600")[1]["token"]
        waiters = [Client().send("PUT", "/v1/locks/a?lease=600&wait=60") for _ in range(WAITERS)]
        for path in "/live", "/metrics", "/v1/members", "/v1/health", "/v1/stores/s/entries/k":
            self.assertEqual(Client().ask("GET", path)[0], 200, path)
        self.assertEqual(Client().ask("PUT", f"/v1/locks/a?lease=600&token={token}")[0], 200)
        self.assertEqual(holder.ask("DELETE", f"/v1/locks/a?token={token}")[0], 204)
        for waiter in itertools.islice(answered(waiters), HAND_OVERS):
            status, lock = waiter.answer()
            self.assertEqual(status, 200, lock)
            self.assertGreater(lock["token"], token)
            token = lock["token"]
            self.assertEqual(waiter.ask("DELETE", f"/v1/locks/a?token={token}")[0], 204)
        with selectors.DefaultSelector() as waiting:
            # Only the last holder and the next one may be readable, so no waiter was refused.
            for waiter in (one for one in waiters if one.connection.sock):
                waiting.register(waiter.connection.sock, selectors.EVENT_READ)
            self.assertLessEqual(len(waiting.select(0)), 2)
        for waiter in waiters:
            waiter.connection.close()

    def test_http_jobs(self):
        """Each waiting worker gets one job, and reports it as done on the same connection."""
        workers = [Client().send("POST", "/v1/jobs/list/take?wait=60") for _ in range(WAITERS)]
        planner, done = Client(), []
        # Workers answer while jobs are added, because the agent closes a connection that has been idle for 30 s.
        with concurrent.futures.ThreadPoolExecutor(1) as thread:
            planned = thread.map(lambda job: planner.ask("PUT", f"/v1/jobs/list/{job}", str(job))[0], range(WAITERS))
            # On a slow machine, the last workers' waits end before their jobs are added, and they ask once more.
            for _ in range(2):
                late = []
                for worker in answered(workers):
                    status, job = worker.answer()
                    if status == 204:
                        late.append(Client().send("POST", "/v1/jobs/list/take?wait=60"))
                        continue
                    self.assertEqual(worker.ask("POST", f"/v1/jobs/list/{job['id']}/done?token={job['token']}")[0], 204)
                    done.append(job["job"])
                workers = late
            self.assertEqual(set(planned), {204})
        self.assertEqual(sorted(done), list(range(WAITERS)))

    def test_gone(self):
        """Clients that have closed their connections give their places back, and leave the queue for the lock."""
        holder = Client()
        token = holder.ask("PUT", "/v1/locks/b?lease=600")[1]["token"]
        for _ in range(5):
            # The lease is short, because a waiter may get the lock just before the agent notices its end.
            for waiter in [Client().send("PUT", "/v1/locks/b?lease=2&wait=60") for _ in range(WAITERS // 2)]:
                waiter.connection.close()
        last = Client().send("PUT", "/v1/locks/b?lease=600&wait=60")
        self.assertEqual(holder.ask("DELETE", f"/v1/locks/b?token={token}")[0], 204)
        self.assertEqual(last.answer()[0], 200)

    def test_full(self):
        """A request beyond its budget is told to retry and gives its connection back, while other requests pass."""
        def wait():
            return Client().send("GET", f"/v1/placement?wait=60&after={Client().ask('GET', '/v1/placement')[1]['version']}")

        waiters = [wait() for _ in range(600)]
        for waiter in answered(waiters):
            if (answer := waiter.connection.getresponse()).status != 200:
                break
        self.assertEqual((answer.status, answer.getheader("Retry-After"), answer.will_close), (503, "1", True))
        for method, path in ("GET", "/v1/members"), ("GET", "/v1/stores/s/entries/k"), ("PUT", "/v1/locks/d?wait=5"):
            self.assertEqual(Client().ask(method, path)[0], 200, path)
        for waiter in waiters:
            waiter.connection.close()

    def test_http_burst(self):
        """Writes that arrive at once are queued, and none is refused."""
        writers = [begin("burst", key, "Content-Length: 1") for key in range(WAITERS)]
        for path in "/live", "/v1/members", "/v1/health", "/v1/locks":
            self.assertEqual(Client().ask("GET", path)[0], 200, path)
        self.assertEqual(finish(writers, b"x"), {b"HTTP/1.1 204"})

    def test_http_chunked_burst(self):
        """Short bodies without Content-Length count by their length in the queue."""
        # These take all places of the calls whose bodies still arrive.
        holders = [begin("chunks", key, "Transfer-Encoding: chunked") for key in range(48)]
        body = "1\r\nx\r\n0\r\n\r\n"
        writers = [begin("chunks", key, "Transfer-Encoding: chunked", body) for key in range(200)]
        self.assertEqual(finish(writers, b"") | finish(holders, body.encode()), {b"HTTP/1.1 204"})

    def test_http_stalled(self):
        """Uploads that stall keep no other call waiting, and are made when their bodies come."""
        for length in 1, 1 << 20, 1 << 63:
            stalled = [begin("stalled", key, f"Content-Length: {length}") for key in range(128)]
            writers = [begin("burst", key, "Content-Length: 1") for key in range(200)]
            self.assertEqual(finish(writers, b"x"), {b"HTTP/1.1 204"})
            # The first uploads have places. The others may have been refused.
            if length < 1 << 63:
                self.assertEqual(finish(stalled[:1], b"x" * length), {b"HTTP/1.1 204"})
            for client in stalled:
                client.close()

    def test_http_idle(self):
        """Idle clients that have taken all connections make room for a probe, and a waiting client keeps its own."""
        token = Client().ask("PUT", "/v1/locks/e?lease=600")[1]["token"]
        waiter = Client().send("PUT", "/v1/locks/e?lease=1&wait=60")
        for connect in lambda: socket.create_connection(ADDRESS), lambda: begin("idle", "k", "Content-Length: 1"):
            with contextlib.ExitStack() as idle:
                for _ in range(4200):
                    idle.enter_context(connect())
                probe = Client()
                # After 30 s, idle connections are closed in any case.
                probe.connection.sock.settimeout(20)
                self.assertEqual(probe.ask("GET", "/live")[0], 200)
        self.assertEqual(Client().ask("DELETE", f"/v1/locks/e?token={token}")[0], 204)
        self.assertEqual(waiter.answer()[0], 200)

    def test_grpc_idle(self):
        """Idle clients that have taken all connections make room for a new one, and a waiting client keeps its own."""
        def connect():
            channel = grpc.insecure_channel(os.environ["SHOAL_TEST_A"], [("grpc.use_local_subchannel_pool", 1)])
            self.addCleanup(channel.close)
            return ShoalStub(channel)

        request, first = pb.AcquireLockRequest(name="f", lease_seconds=600, wait_seconds=60), connect()
        token = first.AcquireLock(request, metadata=TOKEN).token
        waiter = first.AcquireLock.future(request, metadata=TOKEN)
        host, _, port = os.environ["SHOAL_TEST_A"].rpartition(":")
        for _ in range(4200):
            idle = socket.create_connection((host, int(port)))
            self.addCleanup(idle.close)
            # HTTP/2's greeting, and empty settings.
            idle.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0")
        # After 50 s, these connections are closed in any case, because they answer no ping.
        connect().ReleaseLock(pb.ReleaseLockRequest(name="f", token=token), metadata=TOKEN, timeout=30, wait_for_ready=True)
        self.assertGreater(waiter.result().token, token)

    def test_grpc_burst(self):
        """Writes that arrive at once on one channel are queued, and none is refused."""
        channel = grpc.insecure_channel(os.environ["SHOAL_TEST_A"])
        self.addCleanup(channel.close)
        write = ShoalStub(channel).SetEntry.future
        writes = [write(pb.SetEntryRequest(store="burst", key=f"g{key}"), metadata=TOKEN) for key in range(WAITERS)]
        self.assertEqual({one.code() for one in writes}, {grpc.StatusCode.OK})

    def stall(self, count, length, read=None):
        """Begins calls on a new connection, and returns it. It sends no whole write, or else takes no response to `read`."""
        def frame(kind, flags, stream, payload):
            return len(payload).to_bytes(3, "big") + bytes([kind, flags]) + stream.to_bytes(4, "big") + payload

        fields = [(":method", "POST"), (":scheme", "http"), (":path", f"/shoal.v1.Shoal/{'Get' if read else 'Set'}Entry"),
                  (":authority", "localhost"), ("content-type", "application/grpc"), ("te", "trailers"), *TOKEN]
        head = b"".join(bytes([0, len(name)]) + name.encode() + bytes([len(value)]) + value.encode() for name, value in fields)
        host, _, port = os.environ["SHOAL_TEST_A"].rpartition(":")
        client = socket.create_connection((host, int(port)), timeout=90)
        self.addCleanup(client.close)
        client.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(4, 0, 0, b"\0\4" + WINDOW) + frame(8, 0, 0, WINDOW))
        # The agent allows only 100 streams until its settings are acknowledged.
        client.recv(1)
        client.sendall(frame(4, 1, 0, b""))
        for stream in range(1, 2 * count, 2):
            client.sendall(frame(1, 4, stream, head))
            if length:
                client.sendall(frame(0, 1 if read else 0, stream, b"\0" + length.to_bytes(4, "big") + (read or b"")))
        client.sendall(frame(6, 0, 0, b"is there"))
        received = b""
        while b"is there" not in received:
            received += client.recv(65536) or self.fail("the agent has closed the connection")
        return client

    def test_grpc_stalled(self):
        """Calls without a request, with a part of a short one, or with a part of a long one, block no other client."""
        channel = grpc.insecure_channel(os.environ["SHOAL_TEST_A"])
        self.addCleanup(channel.close)
        for length in None, 100, 100_000:
            self.stall(300, length)
            for key in range(20):
                ShoalStub(channel).SetEntry(pb.SetEntryRequest(store="beside", key=str(key)), metadata=TOKEN, timeout=60)

    def test_grpc_paused(self):
        """A client that has stopped amid long reads blocks no other client."""
        channel = grpc.insecure_channel(os.environ["SHOAL_TEST_A"])
        self.addCleanup(channel.close)
        shoal = ShoalStub(channel)
        shoal.SetEntry(pb.SetEntryRequest(store="s", key="long", value=bytes(200_000)), metadata=TOKEN)
        read = pb.GetEntryRequest(store="s", key="long").SerializeToString()
        self.stall(600, len(read), read)
        for key in range(200):
            shoal.SetEntry(pb.SetEntryRequest(store="beside", key=str(key)), metadata=TOKEN, timeout=60)

    def test_grpc_abandoned(self):
        """A queued write is not made after its deadline."""
        channel = grpc.insecure_channel(os.environ["SHOAL_TEST_A"])
        self.addCleanup(channel.close)
        shoal = ShoalStub(channel)
        # Long requests that have not come yet take all places of uploads.
        holders = self.stall(256, 100_000)
        for key in itertools.count():
            try:
                shoal.SetEntry(pb.SetEntryRequest(store="late", key=str(key), value=bytes(100_000)), metadata=TOKEN, timeout=1)
            except grpc.RpcError as error:
                self.assertEqual(error.code(), grpc.StatusCode.DEADLINE_EXCEEDED)
                break
        # This call follows the cancellation on the same connection.
        shoal.ListMembers(pb.ListMembersRequest(), metadata=TOKEN)
        holders.close()
        shoal.SetEntry(pb.SetEntryRequest(store="late", key="next", value=bytes(100_000)), metadata=TOKEN, timeout=60)
        self.assertEqual(Client().ask("GET", f"/v1/stores/late/entries/{key}")[0], 404)

    def test_grpc_locks(self):
        """On one channel, the holder renews beside its waiters, and then waiters get the lock in turn."""
        channel = grpc.insecure_channel(os.environ["SHOAL_TEST_A"])
        self.addCleanup(channel.close)
        shoal = ShoalStub(channel)
        request = pb.AcquireLockRequest(name="c", lease_seconds=600, wait_seconds=60)
        token = shoal.AcquireLock(request, metadata=TOKEN).token
        ended = queue.Queue()
        waiters = [shoal.AcquireLock.future(request, metadata=TOKEN) for _ in range(WAITERS)]
        for waiter in waiters:
            waiter.add_done_callback(ended.put)
        shoal.RenewLock(pb.RenewLockRequest(name="c", token=token, lease_seconds=600), metadata=TOKEN, timeout=30)
        for _ in range(HAND_OVERS):
            shoal.ReleaseLock(pb.ReleaseLockRequest(name="c", token=token), metadata=TOKEN)
            former, token = token, ended.get().result().token
            self.assertGreater(token, former)
        self.assertEqual(sum(waiter.done() for waiter in waiters), HAND_OVERS)


if __name__ == "__main__":
    unittest.main(verbosity=2, warnings="ignore")
