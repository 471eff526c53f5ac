"""Provisions an Active Directory domain in a folder, using Samba's modules. Usage: domain.py FOLDER.

Afterwards, `samba -s FOLDER/etc/smb.conf` runs the domain controller.
"""

import logging
import sys
from pathlib import Path

from samba.auth import system_session  # type: ignore[import-not-found]
from samba.dsdb import DS_DOMAIN_FUNCTION_2008_R2  # type: ignore[import-not-found]
from samba.param import LoadParm  # type: ignore[import-not-found]
from samba.provision import provision  # type: ignore[import-not-found]

BASE = "DC=example,DC=com"
PEOPLE_OU = f"OU=People,{BASE}"
PEOPLE = [f"p{number}" for number in range(1, 41)]
# userAccountControl flags: a normal account that does not require a password.
ACCOUNT_CONTROL = 0x200 | 0x20


def person(name: str, *attributes: str) -> str:
    head = [f"dn: CN={name},{PEOPLE_OU}", "objectClass: user", f"sAMAccountName: {name}", f"userAccountControl: {ACCOUNT_CONTROL}"]
    return "\n".join([*head, *attributes, "", ""])


def group(name: str, *members: str) -> str:
    head = [f"dn: CN={name},{PEOPLE_OU}", "objectClass: group", f"sAMAccountName: {name}"]
    return "\n".join([*head, *(f"member: {member},{BASE}" for member in members), "", ""])


folder = Path(sys.argv[1]).resolve()
(folder / "etc").mkdir()
directory_settings = ["private dir", "state directory", "lock directory", "cache directory", "pid directory", "binddns dir"]
directory_settings += ["ncalrpc dir", "ntp signd socket directory", "winbindd socket directory"]
settings = {
    "netbios name": "DC1",
    "realm": "EXAMPLE.COM",
    "workgroup": "EXAMPLE",
    "server role": "active directory domain controller",
    "server services": "ldap",
    "ldap server require strong auth": "no",
    "tls enabled": "no",
    **{name: str(folder / name.split()[0]) for name in directory_settings},
}
shares = "".join(f"[{name}]\npath = {folder / name}\n" for name in ("sysvol", "netlogon"))
lines = [f"{name} = {value}" for name, value in settings.items()]
(folder / "etc/smb.conf").write_text("\n".join(["[global]", *lines, shares]))

provisioned = provision(
    logging.getLogger(),
    system_session(),
    targetdir=str(folder),
    realm="EXAMPLE.COM",
    domain="EXAMPLE",
    hostname="dc1",
    hostip="127.0.0.1",
    adminpass="Secret-of-admin",
    serverrole="active directory domain controller",
    dom_for_fun_level=DS_DOMAIN_FUNCTION_2008_R2,
    dns_backend="NONE",
    lp=LoadParm(),
    skip_sysvolacl=True,
)
sam = provisioned.samdb
sam.add_ldif(f"dn: {PEOPLE_OU}\nobjectClass: organizationalUnit\n\n")
sam.add_ldif("".join(person(name, f"userPrincipalName: {name}@example.com") for name in PEOPLE))
# These accounts have no userPrincipalName, which is optional.
sam.add_ldif(person("bob") + person("reader") + person("gone"))
sam.add_ldif(
    group("Boston", "CN=p1,OU=People", "CN=p2,OU=People") + group("Sales", "CN=p5,OU=People", "CN=p6,OU=People")
)
sam.add_ldif(group("Staff", "CN=Domain Users,CN=Users") + group("Operators", "CN=Boston,OU=People"))
number = sam.search(f"CN=Sales,{PEOPLE_OU}", attrs=["primaryGroupToken"])[0]["primaryGroupToken"][0].decode()
sam.modify_ldif(f"dn: CN=p5,{PEOPLE_OU}\nchangetype: modify\nreplace: primaryGroupID\nprimaryGroupID: {number}\n")
# The CIS benchmarks for Windows set a lockout threshold this low, or lower.
sam.modify_ldif(f"dn: {BASE}\nchangetype: modify\nreplace: lockoutThreshold\nlockoutThreshold: 7\n")
for name in ["p1", "p2", "p3", "p5", "p6", "bob", "reader", "gone"]:
    must_change = name == "p3"
    sam.setpassword(f"(sAMAccountName={name})", f"Secret-of-{name}", force_change_at_next_login=must_change)
sam.disable_account("(sAMAccountName=gone)")
