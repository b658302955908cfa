"""One check against a probe service from stock grpcio. Arguments: a folder for stubs, the target, the check's name.

Prints one JSON object: what came back.
"""
import json
import sys

import probe_stubs

import grpc

LIMIT = 100_000


class Checks:
    def __init__(self, messages, stub):
        self.messages = messages
        self.stub = stub

    def request(self, text="", **fields):
        return self.messages.ProbeRequest(text=text, **fields)

    def unary(self):
        return {"text": self.stub.Unary(self.request("one")).text}

    def crash(self):
        return self.stub.Unary(self.request(act="crash"))

    def request_over_limit(self):
        return self.stub.Unary(self.request(data=bytes(LIMIT + 1)))

    def compressed(self):
        return self.stub.Unary(self.request("x" * 1000), compression=grpc.Compression.Gzip)


def main(folder, target, check):
    messages, stubs = probe_stubs.load(folder)
    with grpc.insecure_channel(target) as channel:
        try:
            grpc.channel_ready_future(channel).result(timeout=60)
            result = getattr(Checks(messages, stubs.ProbeStub(channel)), check)()
            print(json.dumps({"code": "OK", **result}))
        except grpc.RpcError as error:
            print(json.dumps({
                "code": error.code().name,
                "details": error.details(),
            }))


main(*sys.argv[1:])
