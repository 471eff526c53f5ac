"""Validates the OpenAPI description that routers serve, and tests a cluster against it with Schemathesis.

Run it with the Python of `scripts/tools.sh openapi`. docs/contribute/integration-tests.md#openapi-tests describes the test.
"""

import argparse
import contextlib
import json
import os
import pathlib
import sys
import tempfile

import hooks
import openapi_spec_validator
from fixtures import AUDITOR, OPERATOR, Cluster, Json
from schemathesis.cli import schemathesis

HERE = pathlib.Path(__file__).resolve().parent
DOCUMENT = HERE.parents[1] / "router/src/http/openapi.json"
# Refusals match the description too, so a run in which fewer operations ever succeed has tested too little.
MIN_SUCCESSFUL_SHARE = 0.6


def settings(cluster: Cluster, document: Json, quick: bool) -> str:
    """Returns schemathesis.toml with the tokens. The auditor calls the methods that need audited access."""
    schemas = document["components"]["schemas"]
    requests = {name.removesuffix("Request"): schema for name, schema in schemas.items() if name.endswith("Request")}
    audited = [name for name, schema in requests.items() if "look" in schema["properties"]]
    return f"""
headers.Authorization = "Bearer {cluster.token(OPERATOR)}"
{(HERE / "schemathesis.toml").read_text()}
[[operations]]
include-operation-id = {json.dumps(audited)}
headers.Authorization = "Bearer {cluster.token(AUDITOR)}"

[[operations]]
exclude-tag = "Files"
phases.coverage.enabled = {json.dumps(not quick)}
"""


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, epilog="Other options are passed to `schemathesis run`.")
    parser.add_argument("hansard", type=pathlib.Path, help="the program to test")
    parser.add_argument("--draft", action="store_true", help="test the checkout's description, without a rebuild")
    parser.add_argument("--quick", action="store_true", help="try boundary values only in the hand-written file API")
    arguments, options = parser.parse_known_args()
    document = json.loads(DOCUMENT.read_bytes())
    openapi_spec_validator.validate(document)
    # Requests must go straight to the cluster, whatever proxy the environment names.
    os.environ["no_proxy"] = "*"
    with (
        tempfile.TemporaryDirectory() as scratch,
        Cluster(arguments.hansard, pathlib.Path(scratch) / "data") as cluster,
        contextlib.chdir(scratch),
    ):
        url, location = f"http://{cluster.address}", str(DOCUMENT)
        if not arguments.draft:
            location = f"{url}/v1/openapi.json"
            for zone, address in (("internal", cluster.address), ("DMZ", cluster.outside)):
                status, _, served = cluster.http("GET", address, "/v1/openapi.json")
                if status != 200 or served != DOCUMENT.read_bytes():
                    sys.exit(f"the {zone} router does not serve {DOCUMENT} ({status}): rebuild it, or pass --draft")
        cluster.set_up()
        outcomes = hooks.install(cluster, document)
        pathlib.Path("schemathesis.toml").write_text(settings(cluster, document, arguments.quick))
        try:
            schemathesis.main(["--config-file=schemathesis.toml", "run", location, f"--url={url}", *options])
        except SystemExit as end:
            if end.code:
                raise
    summary = f"openapi: {sum(outcomes.values())} of {len(outcomes)} operations succeeded at least once"
    if not outcomes or sum(outcomes.values()) < MIN_SUCCESSFUL_SHARE * len(outcomes):
        sys.exit(f"{summary}, which is too few: add values to {HERE / 'fixtures.py'}")
    print(summary)


if __name__ == "__main__":
    main()
