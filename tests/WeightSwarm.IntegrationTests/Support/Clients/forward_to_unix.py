#!/usr/bin/python3
"""usage: forward_to_unix.py PORT SOCKET

Forwards a TCP port to a Unix socket, which may belong to another network namespace. Prints "ready" once it listens.
"""
import asyncio
import contextlib
import sys


async def copy(source: asyncio.StreamReader, target: asyncio.StreamWriter) -> None:
    with contextlib.suppress(OSError), contextlib.closing(target):
        while data := await source.read(65536):
            target.write(data)
            await target.drain()


async def forward(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    replies, requests = await asyncio.open_unix_connection(sys.argv[2])
    await asyncio.gather(copy(reader, requests), copy(replies, writer))


async def main() -> None:
    server = await asyncio.start_server(forward, "0.0.0.0", int(sys.argv[1]))
    print("ready", flush=True)
    await server.serve_forever()


asyncio.run(main())
