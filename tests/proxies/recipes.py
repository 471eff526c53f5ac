"""Runs the proxy configurations of deploy/proxy, changing only their addresses, paths and user."""

import contextlib
import os
import pathlib
import re
import socket
import subprocess
import time
from collections.abc import Iterator

ROOT = pathlib.Path(__file__).resolve().parents[2]
RECIPES = ROOT / "deploy/proxy"
FILES = {"nginx": "nginx.conf", "haproxy": "haproxy.cfg", "caddy": "Caddyfile"}
START_SECONDS = 60

# The TCP load balancer connects from an address of its own, so that the routers also accept direct connections.
BALANCER, BALANCER_FILE, BALANCER_SOURCE, BALANCER_GRPC = "haproxy-tcp", "haproxy-tcp.cfg", "127.0.0.10", "127.0.0.11"

# Stands in for Debian's /etc/nginx/nginx.conf, which includes the recipe.
NGINX_MAIN = """
daemon off; master_process off; pid nginx.pid;
events {}
http {
    access_log nginx.log;
    client_body_temp_path body; proxy_temp_path proxy;
    fastcgi_temp_path fastcgi; uwsgi_temp_path uwsgi; scgi_temp_path scgi;
    include nginx.conf;
}
"""


def create_certificate(folder: pathlib.Path) -> None:
    request = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=localhost"
    extensions = "-addext subjectAltName=DNS:localhost -addext basicConstraints=critical,CA:FALSE"
    command = f"{request} {extensions} -keyout public.key -out public.crt"
    subprocess.run(command.split(), cwd=folder, check=True, capture_output=True)
    (folder / "public.pem").write_text((folder / "public.crt").read_text() + (folder / "public.key").read_text())


def router_options(port: int) -> list[str]:
    """Returns the recipe's router settings as options of `hansard dev`."""
    text = (RECIPES / "router.toml").read_text().replace("chat.example.com", f"localhost:{port}")
    text = text.replace("10.0.0.10", "127.0.0.1")
    text += f'proxy_protocol_from = ["{BALANCER_SOURCE}"]'
    return [f"--router-setting={line}" for line in text.splitlines() if not line.startswith("#")]


def localised(name: str, folder: pathlib.Path, port: int, routers: list[dict[str, str]]) -> str:
    text = (RECIPES / FILES.get(name, BALANCER_FILE)).read_text()
    changes = {
        ":443": f":{port}",
        "0.0.0.0": "127.0.0.1",
        "chat.example.com": "localhost",
        "/etc/ssl/hansard": str(folder),
        "    user haproxy\n    group haproxy\n": "",
    }
    for host, router in zip(("10.0.0.11", "10.0.0.12"), routers, strict=True):
        changes[f"{host}:7500"] = router["grpc"].split("/")[2]
        changes[f"{host}:7501"] = router["ws"].split("/")[2]
    text = re.sub("|".join(map(re.escape, changes)), lambda found: changes[found[0]], text)
    assert set(re.findall(r"\d+\.\d+\.\d+\.\d+", text)) == {"127.0.0.1"}, f"{name} must stay on loopback"
    if name == BALANCER:
        # These routers serve plaintext, so the load balancer terminates TLS for the web port.
        text = text.replace(f"bind 127.0.0.1:{port}\n", f"bind 127.0.0.1:{port} ssl crt {folder}/public.pem\n")
        text = text.replace("127.0.0.1:8443", f"{BALANCER_GRPC}:{port}")
        text = text.replace("defaults\n", f"defaults\n    source {BALANCER_SOURCE}\n")
    return text


@contextlib.contextmanager
def running(name: str, folder: pathlib.Path, port: int, routers: list[dict[str, str]]) -> Iterator[None]:
    """Runs a proxy on `port`. Its output goes to NAME.log in `folder`, which must hold the certificate."""
    tools = subprocess.check_output([ROOT / "scripts/tools.sh", "proxies"], text=True).strip()
    file = FILES.get(name, BALANCER_FILE)
    (folder / file).write_text(localised(name, folder, port, routers))
    (folder / "main.conf").write_text(NGINX_MAIN)
    command = {
        "nginx": [f"{tools}/usr/sbin/nginx", "-p", folder, "-c", "main.conf", "-e", "stderr"],
        "haproxy": [f"{tools}/usr/sbin/haproxy", "-db", "-n", "100", "-f", file],
        "caddy": [f"{tools}/usr/bin/caddy", "run", "--config", file],
    }[name.removesuffix("-tcp")]
    libraries = os.pathsep.join(map(str, pathlib.Path(tools).glob("**/lib/*-linux-gnu")))
    environment = {"HOME": str(folder), "LD_LIBRARY_PATH": libraries}
    log = folder / f"{name}.log"
    with (
        log.open("ab") as out,
        subprocess.Popen(command, cwd=folder, env=environment, stdout=out, stderr=out) as proxy,
    ):
        try:
            deadline = time.monotonic() + START_SECONDS
            while not is_listening(port):
                assert proxy.poll() is None and time.monotonic() < deadline, f"{name} did not start"
                time.sleep(0.05)
            yield
        except Exception as error:
            error.add_note(f"The end of {name}'s log:\n{log.read_text()[-2000:]}")
            raise
        finally:
            proxy.kill()


def is_listening(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0
