#!/usr/bin/python3
"""connect_proxy.py NAME ADDRESS: a company's proxy on port 3128, which allows only CONNECT to NAME:443."""

import http.server
import select
import socket
import sys


class Handler(http.server.BaseHTTPRequestHandler):
    def do_CONNECT(self):
        if self.path != f"{sys.argv[1]}:443":
            self.send_error(403)
            return
        with socket.create_connection((sys.argv[2], 443)) as far:
            self.wfile.write(b"HTTP/1.1 200 OK\r\n\r\n")
            other = {self.connection: far, far: self.connection}
            while True:
                for ready in select.select(list(other), [], [])[0]:
                    data = ready.recv(1 << 18)
                    if not data:
                        return
                    other[ready].sendall(data)


server = http.server.ThreadingHTTPServer(("", 3128), Handler)
print("ready", flush=True)
server.serve_forever()
