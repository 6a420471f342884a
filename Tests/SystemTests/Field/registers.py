"""Clients of the example Registers on this machine. Prints each call as a line of JSON, until the file STOP exists.

Usage: registers.py NAME STOP
"""
import itertools, json, os, random, socket, sys, threading, time

name, stop = sys.argv[1:]
numbers = itertools.count()


def client(key):
    known = None
    while not os.path.exists(stop):
        time.sleep(random.uniform(0, 0.05))
        call = {"type": "register", "key": key, "f": random.choice(["get", "get", "set", "cas"]), "value": None}
        request = f"get {key}"
        if call["f"] != "get":
            call["value"] = f"{name}-{next(numbers)}"
            request = f"set {key} {call['value']}"
        if call["f"] == "cas":
            call["expect"] = known
            request += f" {known or '-'}"
        try:
            connection = socket.create_connection(("127.0.0.1", 7011), timeout=12 if call["value"] else 1)
        except OSError:
            continue
        call["start"] = time.monotonic()
        with connection:
            try:
                connection.sendall(f"{request}\n".encode())
                words = connection.makefile().readline().split()
            except OSError:
                words = []
        call.update(end=time.monotonic(), outcome=words[0] if words else "unknown")
        if call["outcome"] == "ok":
            call["version"] = int(words[1])
            if call["f"] == "get" and words[2] != "-":
                call["value"] = words[2]
            known = call["value"]
        os.write(1, f"{json.dumps(call)}\n".encode())


for key in "abc":
    threading.Thread(target=client, args=[key]).start()
