"""Two agents send each other many requests at once. UpgradeTests+Requests.swift starts them, and this file."""
import os
import queue
import threading
import time

import grpc
from shoal.v1 import shoal_pb2 as pb
from shoal.v1.shoal_pb2_grpc import ShoalStub


def connect(name):
    """Returns a client of an agent and its token. The client answers each request with its payload."""
    address, token_file = os.environ[name].split(" ", 1)
    shoal, answers = ShoalStub(grpc.insecure_channel(address)), queue.Queue()
    while True:
        try:
            if len(shoal.ListMembers(pb.ListMembersRequest()).members) == 2:
                break
        except grpc.RpcError:
            pass
        time.sleep(0.05)
    token = [("authorization", "Bearer " + open(token_file, encoding="ascii").read().split()[-1])]

    def echo():
        answers.put(pb.AnswerRequest(names=["echo"]))
        for question in shoal.Answer(iter(answers.get, None), metadata=token):
            answers.put(pb.AnswerRequest(question=question.id, payload=question.payload))

    threading.Thread(target=echo, daemon=True).start()
    return shoal, token


for (shoal, token), peer in zip([connect("a"), connect("b")], "ba"):
    def ask(payload):
        return shoal.Ask.future(pb.AskRequest(member=peer, name="echo", payload=payload), metadata=token)

    # The peer learns the name of the handler a moment after its client has connected.
    while ask(b"").code() == grpc.StatusCode.UNIMPLEMENTED:
        time.sleep(0.05)
    for turn in range(10):
        payloads = [f"{turn} {number}".encode() * number for number in range(64)]
        assert [call.result().payload for call in [ask(payload) for payload in payloads]] == payloads
# The streams of answers stay open.
os._exit(0)
