"""Sends bytes over one TCP connection per sender, with the system's settings and without a disk or hashing:

    plain_tcp.py send BYTES
    plain_tcp.py receive ADDRESS...

Both say "ready". The receiver connects after a line on stdin, says "finished" when every sender has closed its
connection, and then waits to be killed."""
import signal
import socket
import sys
from concurrent.futures import ThreadPoolExecutor

PORT, BLOCK_BYTES = 5201, 1 << 20


def send(size: int) -> None:
    with socket.create_server(("", PORT)) as server:
        print("ready", flush=True)
        with server.accept()[0] as connection:
            block = memoryview(bytes(BLOCK_BYTES))
            for offset in range(0, size, BLOCK_BYTES):
                connection.sendall(block[:size - offset])


def receive(address: str) -> None:
    block = bytearray(BLOCK_BYTES)
    with socket.create_connection((address, PORT)) as connection:
        while connection.recv_into(block):
            pass


if sys.argv[1] == "send":
    send(int(sys.argv[2]))
else:
    print("ready", flush=True)
    sys.stdin.readline()
    with ThreadPoolExecutor() as pool:
        list(pool.map(receive, sys.argv[2:]))
    print("finished", flush=True)
signal.pause()
