"""Runs the chart's distributed load test, once to its end and once with a worker that dies."""

import pathlib

import install
from commands import TIMEOUT_SECONDS, Json, log, manual, run, wait
from namespace import Namespace

PAGE = "../load-test/existing-cluster"
POD = "-l job-name=hansard-load,batch.kubernetes.io/job-completion-index="
# No threshold measures time, so the result does not depend on the machine's speed.
SCENARIO = """
count = 80
sockets = 20
duration = "1m"
thresholds = ["send.count > 0"]
rooms = [{ name = "open" }]
habits = [{ think = "5s", actions = { write = 1 } }]
pace = { patience = "2m" }
"""


def values(duration: str) -> Json:
    return {"scenario": SCENARIO, "args": [f"--duration={duration}"], "resources": {"requests": {"cpu": "100m"}}}


def results(namespace: Namespace) -> tuple[int, str]:
    """Returns the controller's exit code and log, and checks that it left a report."""
    output = run(manual(PAGE, "-c report"))
    assert pathlib.Path("run.html").read_text().rstrip().endswith("</html>")
    load, _ = namespace.get(f"pods {POD}0")[0]["status"]["containerStatuses"]
    return load["state"]["terminated"]["exitCode"], output


def test() -> None:
    install.write_values(extra=manual(PAGE, "loadTest:"))
    # The installation ends with `helm test`, which runs the load.
    namespace = install.with_helm(loadTest=values("20s"))
    status, output = results(namespace)
    log(output)
    assert status == 0 and namespace.get("job/hansard-load")["status"]["succeeded"] == 5

    install.helm_upgrade(loadTest=values("10m"))
    namespace.kubectl("delete job hansard-load --cascade=foreground")
    helm = install.start_helm(manual(PAGE, "helm test"))
    wait("the run to start", lambda: " of 100 users" in namespace.kubectl(f"logs {POD}0 -c load"))
    namespace.kubectl(f"delete pod {POD}2")
    assert helm.wait(TIMEOUT_SECONDS) != 0
    status, output = results(namespace)
    assert status == 1 and "lost the connection to worker" in output, output
