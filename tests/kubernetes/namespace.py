"""A Kubernetes namespace with Hansard in it, and a client pod that reaches the routers through their Service."""

import json
import pathlib
import shlex

from commands import TIMEOUT_SECONDS, Json, run, wait

IMAGE = "hansard:test"
PREVIOUS_IMAGE = "hansard:previous"
HOST = "chat.example.com"
NODES = "-l app.kubernetes.io/component=node"
ROUTERS = "-l app.kubernetes.io/component=router"


def token(subject: str) -> str:
    role = "--role operator" if subject.startswith("admin") else ""
    return run(f"hansard token issue --key signing.key --issuer https://{HOST} --subject {subject} {role}").strip()


def is_ready(pod: Json) -> bool:
    return any(each["type"] == "Ready" and each["status"] == "True" for each in pod["status"].get("conditions", []))


def idle_pod(name: str, data: Json, **spec: Json) -> Json:
    """A pod to run commands in, with a volume at /data."""
    container = {
        "name": "main",
        "image": IMAGE,
        "command": ["sleep", "infinity"],
        "resources": {"requests": {"cpu": "200m"}},
        "volumeMounts": [{"name": "data", "mountPath": "/data"}],
        "securityContext": {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}},
    }
    spec |= {
        "containers": [container],
        "volumes": [{"name": "data", **data}],
        "enableServiceLinks": False,
        "terminationGracePeriodSeconds": 1,
        "securityContext": {"runAsNonRoot": True, "seccompProfile": {"type": "RuntimeDefault"}},
    }
    return {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name, "labels": {"test": name}}, "spec": spec}


class Namespace:
    def __init__(self, name: str = "hansard", url: str = f"https://{HOST}") -> None:
        self.name, self.url = name, url

    def kubectl(self, arguments: str, stdin: str = "") -> str:
        return run(f"kubectl -n {self.name} {arguments}", stdin)

    def get(self, resource: str) -> Json:
        found = json.loads(self.kubectl(f"get {resource} -o json"))
        return found.get("items", found)

    def apply(self, *objects: Json) -> None:
        self.kubectl("apply -f -", json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))

    def wait_for(self, condition: str, resource: str) -> None:
        self.kubectl(f"wait --for {condition} {resource} --timeout {TIMEOUT_SECONDS}s")

    def wait_for_rollouts(self) -> None:
        """Waits until every workload has only up-to-date, ready pods, and the replaced pods are gone."""

        def is_done(item: Json) -> bool:
            if item["kind"] == "Pod":
                return "deletionTimestamp" not in item["metadata"]
            status = item["status"]
            counts = {status.get(key, 0) for key in ("replicas", "updatedReplicas", "readyReplicas")}
            is_current = status.get("observedGeneration") == item["metadata"]["generation"]
            return is_current and counts == {item["spec"]["replicas"]}

        wait("the rollouts", lambda: all(map(is_done, self.get("statefulsets,deployments,pods"))))

    def wait_for_job(self, name: str, expected: str = "Complete") -> str:
        """Returns the log of a Job that ends with the expected condition."""

        def ended() -> set[str]:
            conditions = self.get(f"job/{name}")["status"].get("conditions", [])
            return {each["type"] for each in conditions} & {"Complete", "Failed"}

        result = wait(f"the Job {name}", ended)
        output = self.kubectl(f"logs -l job-name={name} --tail -1")
        assert result == {expected}, f"the Job {name} ended as {result}: {output}"
        return output

    def pod_ids(self, selector: str) -> set[str]:
        return {pod["metadata"]["uid"] for pod in self.get(f"pods {selector}")}

    def secrets(self) -> dict[str, Json]:
        """Returns the data of all Secrets but those in which Helm stores its releases."""
        found = self.get("secrets -l owner!=helm")
        return {secret["metadata"]["name"]: secret["data"] for secret in found}

    def address(self, service: str) -> str:
        return self.get(f"service/{service}")["spec"]["clusterIP"]

    def start_client(self, **spec: Json) -> None:
        aliases = [{"ip": self.address("hansard-router"), "hostnames": [HOST]}]
        egress = {"podSelector": {"matchLabels": {"test": "client"}}, "policyTypes": ["Egress"], "egress": [{}]}
        policy = {"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": {"name": "client"}}
        pod = idle_pod("client", {"emptyDir": {}}, hostAliases=aliases, priorityClassName="hansard-node", **spec)
        self.apply(pod, policy | {"spec": egress})
        self.wait_for("condition=Ready", "pod/client")
        self.put("/data/ca.crt", pathlib.Path("public.crt").read_text())

    def put(self, path: str, content: str) -> None:
        self.kubectl(f"exec -i client -- tee {path}", content)

    def as_user(self, subject: str) -> str:
        """Returns the command prefix that runs a command in the client pod, as this user."""
        settings = f"HANSARD_ROUTER={self.url} HANSARD_CA=/data/ca.crt HANSARD_TOKEN={token(subject)}"
        return f"kubectl -n {self.name} exec -i client -- env {settings}"

    def hansard(self, arguments: str, subject: str = "admin") -> str:
        return run(f"{self.as_user(subject)} hansard {arguments}")

    def fetch_histories(self, pod: str) -> None:
        pack = shlex.quote("cd /tmp && tar -c --remove-files *.history")
        self.kubectl(f"exec {pod} -- sh -c {pack} | tar -x -C histories")
