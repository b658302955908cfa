"""Serves a folder at https://127.0.0.1:8443/, for tests/packaging/archive. Arguments: FOLDER CERTIFICATE KEY."""
import functools
import http.server
import ssl
import sys


def serve(folder: str, certificate: str, key: str) -> None:
    handler = functools.partial(http.server.SimpleHTTPRequestHandler, directory=folder)
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 8443), handler)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate, key)
    server.socket = context.wrap_socket(server.socket, server_side=True)
    server.serve_forever()


serve(*sys.argv[1:])
