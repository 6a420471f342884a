"""Clients call agents that are starting or stopping. ClientLoadTests.swift starts this file."""
import http.client
import os
import re
import socket
import subprocess
import threading
import unittest

STOPS = 30
# The temporary folder to which the test has written this file. The agents keep their tokens there.
FOLDER = os.path.dirname(os.path.abspath(__file__))


class Stops(unittest.TestCase):
    def stop_amid_connections(self, service):
        command = [os.environ["SHOAL_TEST_PROGRAM"], "agent", "--dev", "--bind", "127.0.0.1:0"]
        command += ["--admin", "127.0.0.1:0", "--grpc", "127.0.0.1:0"]
        environment = {"XDG_STATE_HOME": FOLDER, "SWIFT_BACKTRACE": "enable=no"}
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

    def test_not_joined(self):
        """An agent that cannot serve a call yet says when to repeat it."""
        command = [os.environ["SHOAL_TEST_PROGRAM"], "agent", "--insecure", "--bind", "127.0.0.1:0", "--admin", "127.0.0.1:0"]
        # This seed node accepts connections, and never answers.
        with socket.create_server(("127.0.0.1", 0)) as seed:
            command += ["--seed", f"127.0.0.1:{seed.getsockname()[1]}"]
            with subprocess.Popen(command, env={"XDG_STATE_HOME": FOLDER}, stderr=subprocess.PIPE, text=True) as agent:
                try:
                    port = next(int(found[1]) for line in agent.stderr if (found := re.search(r"control API on \S+:(\d+)", line)))
                    client = http.client.HTTPConnection("127.0.0.1", port, timeout=60)
                    client.request("GET", "/v1/members")
                    answer = client.getresponse()
                finally:
                    agent.kill()
        self.assertEqual((answer.status, answer.getheader("Retry-After")), (503, "1"))

    def test_http(self):
        for _ in range(STOPS):
            self.stop_amid_connections("control API")

    def test_grpc(self):
        for _ in range(STOPS):
            self.stop_amid_connections("gRPC")


if __name__ == "__main__":
    unittest.main(verbosity=2, warnings="ignore")
