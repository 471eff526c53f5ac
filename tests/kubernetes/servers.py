"""Servers outside Kubernetes. They run beside the control plane, and stop with the cluster."""

import functools
import http.server
import json
import os
import pathlib
import socketserver
import ssl
import subprocess
import threading

from commands import REPOSITORY, run, wait

ADDRESS = "10.200.0.1"
S3_CREDENTIALS = {"KEY_ID": "test-key", "SECRET": "test-secret"}
# The EICAR test file is reversed here, so that scanners do not flag this source file.
EICAR = "*H+H$!ELIF-TSET-SURIVITNA-DRADNATS-RACIE$}7)CC7)^P(45XZP\\4[PA@%P!O5X"[::-1]


def tool(name: str) -> str:
    return run(f"{REPOSITORY}/scripts/tools.sh {name}").strip()


def start(name: str, command: str) -> None:
    # SeaweedFS creates sockets with fixed names in /tmp.
    script = f"mount -t tmpfs tmpfs /tmp && {command} >$CLUSTER/logs/{name}.log 2>&1 </dev/null"
    subprocess.Popen(["unshare", "--mount", "sh", "-c", script])


def add_dns_record(name: str, address: str) -> None:
    with open(f"{os.environ['CLUSTER']}/hosts", "a") as hosts:
        print(address, name, file=hosts)


@functools.cache
def s3() -> str:
    """Starts SeaweedFS, and returns its URL."""
    credentials = [{"accessKey": S3_CREDENTIALS["KEY_ID"], "secretKey": S3_CREDENTIALS["SECRET"]}]
    identity = {"name": "test", "credentials": credentials, "actions": ["Admin", "Read", "Write", "List"]}
    pathlib.Path("s3").mkdir()
    pathlib.Path("s3.json").write_text(json.dumps({"identities": [identity]}))
    options = "-s3 -s3.config=s3.json -master.telemetry=false -master.volumeSizeLimitMB=64 -volume.max=60"
    start("s3", f"{tool('seaweedfs')}/bin/weed server -ip={ADDRESS} -dir=s3 {options}")
    return f"http://{ADDRESS}:8333"


def s3_request(method: str, path: str) -> str:
    user = ":".join(S3_CREDENTIALS.values())
    return run(f"curl -sSfi --aws-sigv4 aws:amz:us-east-1:s3 --user {user} -X {method} {s3()}/{path}")


def bucket(name: str) -> str:
    """Creates a bucket, and returns its location for Hansard."""
    wait("the S3 server", lambda: s3_request("PUT", name))
    return f"s3://{name}?region=us-east-1&endpoint={s3()}&plaintext=true"


def clamd() -> str:
    """Starts a ClamAV daemon that knows only the EICAR file."""
    folder, root = pathlib.Path("clamd").resolve(), tool("scanners")
    folder.mkdir()
    (folder / "test.ndb").write_text(f"Eicar-Test-Signature:0:0:{EICAR.encode().hex()}\n")
    (folder / "clamd.conf").write_text(
        f"DatabaseDirectory {folder}\nTemporaryDirectory {folder}\nTCPAddr {ADDRESS}\nTCPSocket 3310\nForeground yes\n"
        "AlertExceedsMax yes\nAlertEncrypted yes\n"
    )
    start("clamd", f"LD_LIBRARY_PATH={root}/usr/lib/machine {root}/usr/sbin/clamd -c {folder}/clamd.conf")
    return f"clamd://{ADDRESS}:3310"


def serve(server: socketserver.ThreadingTCPServer) -> None:
    server.daemon_threads = True
    threading.Thread(target=server.serve_forever, daemon=True).start()


def mail_server() -> list[bytes]:
    """Accepts e-mail on port 25 (RFC 5321). The returned list receives each message."""
    messages = []

    class Handler(socketserver.StreamRequestHandler):
        def handle(self) -> None:
            self.wfile.write(b"220 mail.example.com\r\n")
            message = None
            for line in self.rfile:
                if message is None:
                    message = b"" if line.startswith(b"DATA") else None
                    self.wfile.write({b"DATA": b"354", b"QUIT": b"221"}.get(line[:4], b"250") + b" OK\r\n")
                elif line == b".\r\n":
                    messages.append(message)
                    message = None
                    self.wfile.write(b"250 OK\r\n")
                else:
                    message += line

    serve(socketserver.ThreadingTCPServer((ADDRESS, 25), Handler))
    return messages


def push_service(host: str) -> list[str]:
    """Accepts Web Push messages (RFC 8030). The returned list receives each Authorization header."""
    pushes = []

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            self.rfile.read(int(self.headers["Content-Length"]))
            pushes.append(self.headers["Authorization"])
            self.send_response_only(201)
            self.send_header("Location", f"https://{host}/message/{len(pushes)}")
            self.end_headers()

    run(f"deploy/k8s/make-secrets.sh push {host}")
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain("push/public.crt", "push/public.key")
    server = socketserver.ThreadingTCPServer((ADDRESS, 443), Handler)
    server.socket = tls.wrap_socket(server.socket, server_side=True)
    add_dns_record(host, ADDRESS)
    serve(server)
    return pushes
