"""Agents get SIGTERM while clients connect. ClientLoadTests.swift starts this file."""
import os
import re
import socket
import subprocess
import threading
import unittest

STOPS = 30


class Stops(unittest.TestCase):
    def stop_amid_connections(self, service):
        command = [os.environ["SHOAL_TEST_PROGRAM"], "agent", "--dev", "--bind", "127.0.0.1:0"]
        command += ["--admin", "127.0.0.1:0", "--grpc", "127.0.0.1:0"]
        environment = {"XDG_STATE_HOME": os.getcwd(), "SWIFT_BACKTRACE": "enable=no"}
        with subprocess.Popen(command, env=environment, stderr=subprocess.PIPE, text=True) as agent:
            port = next(int(found[1]) for line in agent.stderr if (found := re.search(service + r" on \S+:(\d+)", line)))
            busy = threading.Event()

            def connect():
                # The first refusal shows that the agent has closed its port.
                try:
                    while True:
                        for _ in range(20):
                            socket.create_connection(("127.0.0.1", port), timeout=0.5).close()
                        busy.set()
                except OSError:
                    busy.set()

            clients = [threading.Thread(target=connect) for _ in range(2)]
            for client in clients:
                client.start()
            busy.wait()
            agent.terminate()
            log = agent.stderr.read()
            for client in clients:
                client.join()
        self.assertEqual(agent.returncode, 0, log[-2000:])

    def test_http(self):
        for _ in range(STOPS):
            self.stop_amid_connections("control API")

    def test_grpc(self):
        for _ in range(STOPS):
            self.stop_amid_connections("gRPC")


if __name__ == "__main__":
    unittest.main(verbosity=2, warnings="ignore")
