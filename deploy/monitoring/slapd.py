"""An LDAP server for tests: Debian's slapd, with its own folder and port."""

from __future__ import annotations

import glob
import pathlib
import subprocess

from offices import Process, address
from prometheus import wait
from watch import refused

BASE = "dc=example,dc=com"
ADMIN, PASSWORD = f"cn=admin,{BASE}", "a password"


class Slapd:
    """`install_dir` is the output of `scripts/tools.sh slapd`. The constructor does not start the server."""

    def __init__(self, install_dir: str, folder: pathlib.Path) -> None:
        folder.mkdir()
        self.install_dir, self.url = install_dir, f"ldap://{address()}"
        self.env_prefix = [
            "env",
            f"LD_LIBRARY_PATH={glob.glob(f'{install_dir}/usr/lib/*-linux-gnu')[0]}",
            "LDAPNOINIT=1",
        ]
        schemas = [
            f"include {install_dir}/etc/ldap/schema/{name}.schema" for name in ("core", "cosine", "inetorgperson")
        ]
        modules = [f"modulepath {install_dir}/usr/lib/ldap", "moduleload back_mdb", f"pidfile {folder}/pid"]
        database = ["database mdb", f"directory {folder}", f"suffix {BASE}", f"rootdn {ADMIN}", f'rootpw "{PASSWORD}"']
        (folder / "slapd.conf").write_text("\n".join([*schemas, *modules, *database, ""]))
        # A debug level keeps slapd in the foreground.
        command = [f"{install_dir}/usr/sbin/slapd", "-d", "0", "-h", self.url, "-f", f"{folder}/slapd.conf"]
        self.process = Process([*self.env_prefix, *command], folder / "log", {})

    def start(self) -> None:
        self.process.start()
        company = f"dn: {BASE}\nobjectClass: dcObject\nobjectClass: organization\no: Example\ndc: example\n"
        wait("slapd responds", lambda: not refused(self.change, company), self.process.log.read_text)

    def settings(self) -> dict[str, str]:
        """Returns the settings with which a router reads this directory."""
        account = {"ldap_user": ADMIN, "ldap_password": PASSWORD}
        return {"ldap_urls": self.url, "ldap_plaintext": "true", "ldap_base": BASE, **account}

    def add(self, people: list[str]) -> None:
        entry = "dn: uid={0},{1}\nobjectClass: inetOrgPerson\nuid: {0}\ncn: {0}\nsn: {0}\nmail: {0}@example.com\n"
        self.change("\n".join(entry.format(person, BASE) for person in people))

    def delete(self, people: list[str]) -> None:
        self.change("\n".join(f"dn: uid={person},{BASE}\nchangetype: delete\n" for person in people))

    def change(self, ldif: str) -> None:
        command = [f"{self.install_dir}/usr/bin/ldapmodify", "-a", "-x", "-H", self.url, "-D", ADMIN, "-w", PASSWORD]
        result = subprocess.run([*self.env_prefix, *command], input=ldif, capture_output=True, text=True, check=False)
        if result.returncode:
            raise ChildProcessError(f"ldapmodify: {result.stderr}")
