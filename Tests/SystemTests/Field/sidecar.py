"""Accepts connections on port 15006 of an address, and forwards them to its port 7946 from a loopback address."""
import socket
import sys
import threading


def forward(source, target):
    try:
        while chunk := source.recv(65536):
            target.sendall(chunk)
        target.shutdown(socket.SHUT_WR)
    except OSError:
        target.close()


listener = socket.create_server((sys.argv[1], 15006))
print("listening", flush=True)
while True:
    outside, _ = listener.accept()
    try:
        inside = socket.create_connection((sys.argv[1], 7946), source_address=("127.0.0.6", 0))
    except OSError:
        outside.close()
        continue
    for ends in (outside, inside), (inside, outside):
        threading.Thread(target=forward, args=ends, daemon=True).start()
