"""Changes and reads over gRPC, curl and the command line while agents are paused. GRPCFieldTests.swift starts a, b and c."""
import concurrent.futures
import itertools
import json
import os
import pathlib
import signal
import subprocess
import time
import urllib.request

import grpc
from shoal.v1 import shoal_pb2 as pb
from shoal.v1.shoal_pb2_grpc import ShoalStub

ADMIN, TOKEN_FILE = os.environ["SHOAL_TEST_ADMIN"], os.environ["SHOAL_TEST_TOKEN_FILE"]
PROGRAM = os.environ["SHOAL_TEST_PROGRAM"]
with open(TOKEN_FILE, encoding="ascii") as file:
    BEARER = "Bearer " + file.read().strip()
TOKEN = [("authorization", BEARER)]
a = ShoalStub(grpc.insecure_channel(os.environ["SHOAL_TEST_A"]))


def placement():
    with urllib.request.urlopen(f"http://{ADMIN}/v1/placement") as answer:
        return json.load(answer)


def balanced_version():
    """Waits until each partition has three replicas and an owner of its own, and returns the version of that map."""
    while True:
        report = placement()
        partitions = report.get("partitions", [])
        owners = {one["holders"][0] for one in partitions if len(one["holders"]) == 3 and "moves" not in one}
        if len(owners) == 3:
            return report["version"]
        time.sleep(0.05)


def key_of_a():
    keys = map(str, itertools.count())
    return next(key for key in keys if a.FindKey(pb.FindKeyRequest(key=key)).holders[0].name == "a")


def run(*command):
    """Returns the output of a program, or None if it fails."""
    program = subprocess.run(command, stdout=subprocess.PIPE, check=False)
    return None if program.returncode else program.stdout


def over_grpc(verb, key, confirmation):
    entry = {"store": "s", "key": key, "confirmation": "CONFIRMATION_" + (confirmation or "unspecified").upper()}
    try:
        if verb == "get":
            return a.GetEntry(pb.GetEntryRequest(**entry), metadata=TOKEN).entry.value
        if verb == "set":
            a.SetEntry(pb.SetEntryRequest(**entry, value=b"1"), metadata=TOKEN)
        else:
            a.RemoveEntry(pb.RemoveEntryRequest(**entry), metadata=TOKEN)
        return b""
    except grpc.RpcError as error:
        print(error)
        return None


def over_curl(verb, key, confirmation):
    url = f"http://{ADMIN}/v1/stores/s/entries/{key}" + (f"?confirmation={confirmation}" if confirmation else "")
    options = {"get": [], "set": ["-X", "PUT", "-d", "1"], "remove": ["-X", "DELETE"]}[verb]
    return run("curl", "-sSf", "-H", "Authorization: " + BEARER, url, *options)


def over_command(verb, key, confirmation):
    options = ["--admin", ADMIN, "--token-file", TOKEN_FILE] + (["--confirmation", confirmation] if confirmation else [])
    return run(PROGRAM, verb, "s", key, *(["1", "--ttl", "60"] if verb == "set" else []), *options)


def is_stopped(process):
    try:
        return all(") T " in stat.read_text() for stat in pathlib.Path(f"/proc/{process}/task").glob("*/stat"))
    except OSError:  # A thread has just ended.
        return False


def send_signal(agents, number):
    for agent in agents:
        process = int(os.environ[f"SHOAL_TEST_{agent}_PROCESS"])
        os.kill(process, number)
        # On a busy machine, threads run on for a while after SIGSTOP.
        while number == signal.SIGSTOP and not is_stopped(process):
            time.sleep(0.001)


def observe(call, verb, paused, slow, quick):
    """Pauses replicas, and checks that a write with the confirmation `quick` overtakes one with `slow`.

    The coordinator soon replaces paused replicas, and then writes no longer wait for them. An observation therefore
    counts only if the map has not changed during it. Returns whether it counts.
    """
    version, key = balanced_version(), key_of_a()
    with concurrent.futures.ThreadPoolExecutor(1) as thread:
        send_signal(paused, signal.SIGSTOP)
        waiting = thread.submit(call, verb, key, slow)
        # The second write gives the slow one time to return, if it does not wait.
        written = [call(verb, key, quick) for _ in range(2)]
        read = [call("get", key, quick)] if (verb, quick) == ("set", "majority") else []
        has_waited, counts = not waiting.done(), placement()["version"] == version
        send_signal(paused, signal.SIGCONT)
    case = f"{verb} {call.__name__} without {paused}"
    assert None in written or set(read) <= {b"1", None}, f"{case}: {quick} has read {read}"
    if counts:
        assert None not in written + read, f"{case}: {quick} has failed"
        assert waiting.result() is not None, f"{case}: {slow or 'the default'} has failed"
        assert has_waited, f"{case}: {slow or 'the default'} has not waited"
    return counts


for way, write in itertools.product((over_grpc, over_curl, over_command), ("set", "remove")):
    for case in ("C", None, "majority"), ("C", "all", "majority"), ("BC", "majority", "owner"):
        # A write that waits for more replicas than it names never returns before the map changes.
        assert any(observe(way, write, *case) for _ in range(5)), f"{write} {way.__name__} has waited: {case}"
