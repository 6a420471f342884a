"""Sends every HTTP route and gRPC call odd names, sizes and nesting. ClientLoadTests.swift starts two agents, and this file.

No answer may be an internal error, /live must always answer, and afterwards the agents must still exchange messages.
"""
import http.client
import json
import os
import random
import re
import threading
import time
import urllib.parse

import grpc
from shoal.v1 import shoal_pb2 as pb
from shoal.v1.shoal_pb2_grpc import ShoalStub

SEED, ROUNDS = int(os.environ.get("SHOAL_FUZZ_SEED", 1)), int(os.environ.get("SHOAL_FUZZ_ROUNDS", 3))
# Seconds within which /live must answer.
LIVE_LIMIT = 10
BEARER = "Bearer " + os.environ["SHOAL_TEST_TOKEN"]
TOKEN = [("authorization", BEARER)]
a, b = (ShoalStub(grpc.insecure_channel(os.environ[name])) for name in ("SHOAL_TEST_A", "SHOAL_TEST_B"))
draw = random.Random(SEED)

NAMES = ["", " ", "Order\n", "\0", "\x7f", "\x1b[31m", "\x9b31m\u202e", "é", "e\u0301", "😀" * 64, "a/b", "..", "%", "take", '"\\',
         "shoal/ping", "shoal/members", "shoal/keys", "shoal/operators", "shoal/goodbye", "s.61", "0.", "k=v\n", "=",
         *("x" * length for length in (128, 129, 255, 256, 512, 513, 5000))]
NUMBERS = [0, 1, -1, 0.001, 1e-300, 61, 1e9, 1e18, 1e308, 2**63, 2**64 - 1, float("inf"), float("nan")]
# The parameters that make each route or call wait. Their valid values stay short.
WAITS = {"wait", "timeout", "wait_seconds"}


def name():
    """Half of the names are good, so that calls get past their first check."""
    return draw.choice(NAMES) if draw.random() < 0.5 else "b"


def number(field):
    return draw.choice([one for one in NUMBERS if field not in WAITS or not 1 <= one <= 1e9] + [0.01 if field in WAITS else 2] * 12)


def document():
    depth = draw.choice([1, 127, 128, 129, 400, 511, 100000])
    return draw.choice([
        "[" * depth + "]" * depth, "[" * depth, '{"a":' * depth + "1" + "}" * depth, "[" * depth + "[]," * 2000 + "[]" + "]" * depth,
        "[" + "0," * 400000 + "0]", "1" * 100000, '"\\ud83d"', '1,"interval":"x"', json.dumps(name()), name()])


def payload():
    return draw.choice([document().encode(), draw.randbytes(draw.choice([0, 1, 300, 1 << 20, (1 << 20) + 1]))])


def ask(method, path, body=None, seconds=60):
    """Returns the status, and the body unless it is a stream."""
    connection = http.client.HTTPConnection(os.environ["SHOAL_TEST_ADMIN"], timeout=seconds)
    try:
        connection.request(method, path, body, {"Authorization": BEARER})
        answer = connection.getresponse()
        return answer.status, answer.read() if answer.getheader("Content-Type") == "application/json" else None
    finally:
        connection.close()


def fuzz_route(method, route, parameters):
    path = re.sub(r"\{\w+\}", lambda _: urllib.parse.quote(name(), safe="") or "%FF", route)
    values = {"algorithm": "sliding-window", "order": "latest", "confirmation": "owner", "acknowledged": "true", "set": "k=v"}
    query = {one: draw.choice([name(), number(one), values.get(one, number(one))]) for one in parameters if draw.random() < 0.6}
    # With a valid query, this would stop the agent.
    if route == "/v1/leave":
        query["x"] = name()
    # The agent would remove the member that the checks need.
    if route.endswith("/evict"):
        path = path.replace("/b/", "/c/")
    path += "?" + urllib.parse.urlencode(query)
    status, body = ask(method, path, None if method == "GET" else payload())
    assert status != 500, f"{method} {path[:200]} gives 500"
    if body:
        json.loads(body, parse_int=str)


def fill(message):
    for field in message.DESCRIPTOR.fields:
        if draw.random() < 0.15:
            continue
        if field.type == field.TYPE_MESSAGE and field.message_type.GetOptions().map_entry:
            getattr(message, field.name).update({name(): name() for _ in range(draw.choice([0, 1, 30]))})
            continue
        if field.type == field.TYPE_MESSAGE:
            fill(getattr(message, field.name))
            continue
        if field.type == field.TYPE_STRING:
            value = document() if field.name == "json" else "x" * 100000 if draw.random() < 0.03 else name()
        elif field.type == field.TYPE_BYTES:
            value = bytes(5 << 20) if draw.random() < 0.05 else payload()
        elif field.type == field.TYPE_DOUBLE:
            value = number(field.name)
        else:
            value = draw.choice([0, 1, 2, 3, 4, 2**31 - 1]) if field.type != field.TYPE_BOOL else draw.random() < 0.5
        if field.is_repeated:
            getattr(message, field.name).extend(
                [value] + [name() if field.type == field.TYPE_STRING else value for _ in range(draw.choice([0, 1, 30]))])
        else:
            setattr(message, field.name, value)
    return message


def fuzz_call(method):
    request = fill(getattr(pb, method.input_type.name)())
    call = getattr(a, method.name)
    try:
        if method.server_streaming:
            next(call(iter([request]) if method.client_streaming else request, metadata=TOKEN, timeout=0.05), None)
        else:
            call(request, metadata=TOKEN, timeout=1 if method.name == "Ask" else 60)
    except grpc.RpcError as error:
        is_cut = method.server_streaming and error.code() == grpc.StatusCode.CANCELLED
        is_explained = error.code() not in (grpc.StatusCode.INTERNAL, grpc.StatusCode.UNKNOWN, grpc.StatusCode.CANCELLED)
        assert is_cut or is_explained and "metadata size" not in error.details(), f"{method.name}: {error}"


def probe(times, stop):
    while not stop.wait(0.02):
        begun = time.monotonic()
        try:
            status = ask("GET", "/live", seconds=LIVE_LIMIT)[0]
            times.append(time.monotonic() - begun if status == 200 else float("inf"))
        except OSError:
            times.append(float("inf"))


def main():
    while len(json.loads(ask("GET", "/v1/placement/k")[1]).get("holders", [])) < 2:
        time.sleep(0.05)
    # The agent names its routes when it is asked for an unknown one, and a route's parameters for an unknown parameter.
    routes = []
    for method, route in re.findall(r"(GET|PUT|POST|DELETE) (/[^ ,]*?)[,.]", json.loads(ask("GET", "/v1/nothing")[1])["error"]):
        known = re.search(rb"which takes (?!no parameters)(.*)\.", ask(method, re.sub(r"\{\w+\}", "b", route) + "?unknown=1")[1] or b"")
        routes.append((method, route, known[1].decode().split(" and ") if known else []))
    assert len(routes) > 50 and any("algorithm" in parameters for _, _, parameters in routes), routes
    times, stop = [], threading.Event()
    prober = threading.Thread(target=probe, args=(times, stop), daemon=True)
    prober.start()
    for turn in range(ROUNDS):
        # Operators' requests take seconds and have few parameters, so they are sent in the first round only.
        for route in routes:
            if turn == 0 or not re.search("drain|abdicate|elect|trace", route[1]):
                fuzz_route(*route)
        for path in "/v1/undrain", "/v1/members/b/undrain":
            ask("POST", path)
        for method in pb.DESCRIPTOR.services_by_name["Shoal"].methods:
            fuzz_call(method)
    stop.set()
    prober.join()
    print(f"/live was asked {len(times)} times; the slowest answer took {max(times):.3f} s")
    assert max(times) <= LIVE_LIMIT
    for sender, member in (a, "b"), (b, "a"):
        sender.Send(pb.SendRequest(member=member, payload=b"still there", acknowledged=True), metadata=TOKEN)
        sender.SetEntry(pb.SetEntryRequest(store="after", key=member), metadata=TOKEN)


if __name__ == "__main__":
    print(f"Repeat with: SHOAL_FUZZ_SEED={SEED} SHOAL_FUZZ_ROUNDS={ROUNDS} make test ONLY=ClientLoadTests/fuzz")
    main()
