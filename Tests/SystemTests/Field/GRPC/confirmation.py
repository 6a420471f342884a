"""Changes and reads over gRPC, curl and the command line while agents are paused. GRPCFieldTests.swift starts a, b and c."""
import itertools
import json
import os
import signal
import subprocess

import grpc
from shoal.v1 import shoal_pb2 as pb
from shoal.v1.shoal_pb2_grpc import ShoalStub

ADMIN, TOKEN_FILE = os.environ["SHOAL_TEST_ADMIN"], os.environ["SHOAL_TEST_TOKEN_FILE"]
PROGRAM = os.environ["SHOAL_TEST_PROGRAM"]
with open(TOKEN_FILE, encoding="ascii") as file:
    BEARER = "Bearer " + file.read().strip()
TOKEN = [("authorization", BEARER)]
a = ShoalStub(grpc.insecure_channel(os.environ["SHOAL_TEST_A"]))


def is_balanced():
    """Whether each of the three partitions has three copies and an owner of its own, so that no key moves any more."""
    answer = subprocess.run(["curl", "-s", f"http://{ADMIN}/v1/placement"], check=True, capture_output=True)
    holders = [partition["holders"] for partition in json.loads(answer.stdout).get("partitions", [])]
    return all(len(one) == 3 for one in holders) and len({one[0] for one in holders}) == 3


def is_owned_by_a(key):
    return a.FindKey(pb.FindKeyRequest(key=key)).holders[0].name == "a"


def begin_changes(key, name):
    """Begins to set and remove an entry by each way in. Returns the gRPC calls and the processes."""
    change = {"store": "s", "key": key, "confirmation": "CONFIRMATION_" + (name or "unspecified").upper()}
    url = f"http://{ADMIN}/v1/stores/s/entries/{key}" + (f"?confirmation={name}" if name else "")
    options = ["--admin", ADMIN, "--token-file", TOKEN_FILE] + (["--confirmation", name] if name else [])
    calls = [
        a.SetEntry.future(pb.SetEntryRequest(**change, value=b"1"), metadata=TOKEN),
        a.RemoveEntry.future(pb.RemoveEntryRequest(**change), metadata=TOKEN)]
    commands = [["curl", "-sSf", "-X", method, "-H", "Authorization: " + BEARER, url] for method in ("PUT", "DELETE")]
    commands += [[PROGRAM] + words + options for words in (["set", "s", key, "1", "--ttl", "60"], ["remove", "s", key])]
    return calls, [subprocess.Popen(command) for command in commands]


def change(key, name):
    """Makes the changes of begin_changes, and waits until all have succeeded."""
    calls, processes = begin_changes(key, name)
    assert [call.exception() for call in calls] == [None] * 2
    assert [process.wait() for process in processes] == [0] * 4


def read(key, name):
    """Sets an entry, and reads it by each way in."""
    entry = {"store": "s", "key": key, "confirmation": "CONFIRMATION_" + name.upper()}
    a.SetEntry(pb.SetEntryRequest(**entry, value=b"2"), metadata=TOKEN)
    assert a.GetEntry(pb.GetEntryRequest(**entry), metadata=TOKEN).entry.value == b"2"
    url = f"http://{ADMIN}/v1/stores/s/entries/{key}?confirmation={name}"
    options = ["--admin", ADMIN, "--token-file", TOKEN_FILE, "--confirmation", name]
    for command in ["curl", "-sSf", "-H", "Authorization: " + BEARER, url], [PROGRAM, "get", "s", key] + options:
        assert subprocess.run(command, check=True, capture_output=True).stdout == b"2"


def all_wait(calls, processes):
    """Whether no change has returned yet. Ends the processes."""
    waiting = not any(call.done() for call in calls) and all(process.poll() is None for process in processes)
    for process in processes:
        process.kill()
    return waiting


while not is_balanced():
    pass
key = next(filter(is_owned_by_a, map(str, itertools.count())))
for name in "all", "majority":
    change(key, name)

for paused, slow, quick in ("C", None, "majority"), ("B", "majority", "owner"):
    os.kill(int(os.environ[f"SHOAL_TEST_{paused}_PROCESS"]), signal.SIGSTOP)
    others = begin_changes(key, slow)
    # The second round gives the slow changes time to return, if they did not wait.
    for _ in range(2):
        change(key, quick)
    if quick == "majority":
        read(key, quick)
    assert all_wait(*others), f"changes with the confirmation {slow or 'all'} have not taken longer than with {quick}"
