"""Writes invoices with consecutive numbers, over gRPC. InvoiceTests.swift starts it beside other programs.

    over-grpc.py HOST...    asks the agents on these hosts; SHOAL_TOKEN_FILE has their token
"""
import itertools
import os
import queue
import sys
import threading

import grpc
from shoal.v1 import shoal_pb2 as pb
from shoal.v1.shoal_pb2_grpc import ShoalStub

with open(os.environ["SHOAL_TOKEN_FILE"], encoding="ascii") as file:
    TOKEN = [("authorization", "Bearer " + file.read().strip())]
# An agent has ended or has not joined yet, a key has no owner for a moment, or another program has the lock.
PASSING = {grpc.StatusCode.UNAVAILABLE, grpc.StatusCode.DEADLINE_EXCEEDED, grpc.StatusCode.ABORTED}
agents = itertools.cycle([ShoalStub(grpc.insecure_channel(host + ":7948")) for host in sys.argv[1:]])
invoices = queue.SimpleQueue()


def ask(call, **request):
    """Asks one agent after the other, until one answers. All requests here may be made twice."""
    while True:
        try:
            return getattr(next(agents), call)(getattr(pb, call + "Request")(**request), metadata=TOKEN, timeout=30)
        except grpc.RpcError as error:
            if error.code() not in PASSING:
                raise


def watch():
    """Collects the keys of all invoices. When an agent ends, another one tells of all again."""
    while True:
        try:
            for change in next(agents).WatchEntries(pb.WatchEntriesRequest(store="invoices"), metadata=TOKEN):
                if change.HasField("set"):
                    invoices.put(change.set.key)
        except grpc.RpcError as error:
            if error.code() not in PASSING:
                raise


def release(token):
    try:
        ask("ReleaseLock", name="invoices", token=token)
    except grpc.RpcError as error:
        # An agent that was killed before it could answer has released the lock already.
        if error.code() != grpc.StatusCode.FAILED_PRECONDITION:
            raise


def note(token, text):
    with open("book", "a", encoding="ascii") as book:
        book.write(f"{token} {text}\n")


threading.Thread(target=watch, daemon=True).start()
opening = pb.SubscribeRequest(topics=["office"], order=pb.TOPIC_ORDER_LATEST)
next(next(agents).Subscribe(opening, metadata=TOKEN))
while True:
    lock = ask("AcquireLock", name="invoices", wait_seconds=20)
    note(lock.token, "begins")
    keys = {entry.key for entry in ask("ListEntries", store="invoices").entries}
    if "closed" in keys:
        break
    key = f"{len(keys) + 1:05}-python"
    ask("SetEntry", store="invoices", key=key, value=str(lock.token).encode())
    note(lock.token, key)
    release(lock.token)

seen = set()
while len(seen) < len(keys):
    seen.add(invoices.get(timeout=30))
with open("python.new", "w", encoding="ascii") as file:
    file.write("\n".join(seen))
note(lock.token, "closed")
os.rename("python.new", "python.seen")
release(lock.token)
