"""Checks built manifests against project rules that a schema cannot express. Each finding says how to fix it."""

import json
import pathlib
import re
import sys

import yaml
from history import HISTORY_STORES, check_history
from manifests import BUCKET, node_sets, of_kind, reaches, selects

SETTINGS_TABLES = pathlib.Path(__file__).parents[2] / "cli/src/settings"
PORTS = {"node": {"rpc", "health"}, "router": {"grpc", "ws", "health"}, "scan": {"health"}, "digest": {"health"}, "push": {"health"}, "webhooks": {"health"}}
# Third-party containers, and workers without a gRPC health service.
WITHOUT_GRPC = {"clamd", "freshclam", "files", "search", "backup"}
# The DNS servers that pods must reach. Each has a destination (an address, or a namespace and pod labels) and a port.
DNS_SERVERS = {
    "the cluster's DNS": (("kube-system", {"k8s-app": "kube-dns"}), 53),
    "NodeLocal DNSCache in pods": (("kube-system", {"k8s-app": "node-local-dns"}), 53),
    "NodeLocal DNSCache": ("169.254.20.10", 53),
    "NodeLocal DNSCache at the address of the DNS Service": ("10.96.0.10", 53),
    "NodeLocal DNSCache at the address of GKE's DNS Service": ("34.118.224.10", 53),
    "GKE's Cloud DNS": ("169.254.169.254", 53),
    "AKS's LocalDNS": ("169.254.10.11", 53),
    "OpenShift's DNS": (("openshift-dns", {"dns.operator.openshift.io/daemonset-dns": "default"}), 5353),
}
# Further example destinations.
LDAP_SERVER = ("203.0.113.7", 636)
API_SERVER = ("10.0.0.1", 6443)
# Destinations that no pod may reach. The metadata service has cloud credentials, and public DNS can leak data.
METADATA = "the cloud's metadata service"
FORBIDDEN = {METADATA: ("169.254.169.254", 80), "a public DNS server": ("8.8.8.8", 53)}


def settings(role):
    """Returns the environment variables that a node, router or worker accepts. It refuses all others."""
    table = (SETTINGS_TABLES / f"{role}.rs").read_text(encoding="utf-8")
    if "monitored_worker_settings!" in table:
        # A worker's own settings are followed by the common ones, which are in the macros of worker.rs.
        macros = (SETTINGS_TABLES / "worker.rs").read_text(encoding="utf-8")
        common = re.findall(r"^ {8}( {8}\w+: [^\"\n]+, \".*\n)", macros, re.MULTILINE)
        table = table.replace("    log_target = ", "".join(common))
    elif role == "worker":
        # The plain worker table has the connection settings of the first macro, but serves no metrics.
        first_macro, _ = table.split("macro_rules! monitored_worker_settings")
        table += re.sub(r"^ {16}", " " * 8, first_macro, flags=re.MULTILINE)
    keys = re.findall(r'^        (\w+): [^"]+, "', table, re.MULTILINE)
    assert len(keys) > 5, f"{SETTINGS_TABLES}/{role}.rs no longer lists its settings in the expected format"
    keys += [f"{secret}_file" for secret in re.findall(r"^        (\w+): Hidden, ", table, re.MULTILINE)]
    # `rates` is a table, so only a settings file can set it.
    return {f"HANSARD_{key.upper()}" for key in keys} - {"HANSARD_RATES"}


def pods(documents):
    for document in documents:
        if document["kind"] in ("StatefulSet", "Deployment"):
            yield document, document["spec"]["template"]["spec"]


def chart_jobs(documents):
    """Yields the name and the pod template of each of the Helm chart's own Jobs."""
    for document in documents:
        if document["kind"] in ("CronJob", "Job", "Pod") and is_chart_job(document):
            spec = document["spec"]
            yield document["metadata"]["name"], spec.get("jobTemplate", {}).get("spec", spec).get("template", document)


def is_chart_job(document):
    return document["metadata"]["labels"]["app.kubernetes.io/component"] == "job"


def restore_objects(documents):
    """Yields the claim and the Job that the chart's Job `prepare` would create."""
    for _, template in chart_jobs(documents):
        for argument in template["spec"]["containers"][0]["args"]:
            if argument.startswith("--restore="):
                request = json.loads(argument.removeprefix("--restore="))
                yield from (request["claim"], request["job"])


def check_chart_jobs(documents):
    """Checks that the chart's Jobs can reach the API server, and that none can read or change every Secret."""
    policies, roles = of_kind(documents, "NetworkPolicy").values(), of_kind(documents, "Role")
    for name, template in chart_jobs(documents):
        labels, account = template["metadata"]["labels"], template["spec"].get("serviceAccountName")
        if reaches(policies, labels, *FORBIDDEN[METADATA]):
            yield f"{name}: a NetworkPolicy lets it reach {METADATA}"
        if account and not (account in roles and reaches(policies, labels, *API_SERVER)):
            yield f"{name}: needs a Role, and a NetworkPolicy that lets it reach the API server"
    for name, role in roles.items():
        for rule in role["rules"]:
            if "secrets" in rule["resources"] and rule["verbs"] != ["create"] and not rule.get("resourceNames"):
                yield f"Role {name}: must name the Secrets that it covers"


def check_parts(documents):
    """Checks that each pod of a worker's StatefulSet runs a different part, and that no part is left out."""
    for name, owner in of_kind(documents, "StatefulSet").items():
        if name in node_sets(documents):
            continue
        container = owner["spec"]["template"]["spec"]["containers"][0]
        sources = {variable["name"]: variable.get("valueFrom", {}).get("fieldRef", {}).get("fieldPath") for variable in container["env"]}
        if f"--part=$(ORDINAL)/{owner['spec']['replicas']}" not in container["args"]:
            yield f"StatefulSet {name}: needs the argument --part=$(ORDINAL)/N, where N is its number of replicas"
        if sources.get("ORDINAL") != "metadata.labels['apps.kubernetes.io/pod-index']":
            yield f"StatefulSet {name}: ORDINAL must be the pod's index"
        if owner["spec"].get("volumeClaimTemplates") and set(owner["spec"].get("persistentVolumeClaimRetentionPolicy", {}).values()) != {"Delete"}:
            yield f"StatefulSet {name}: must delete the volumes of removed parts, because erasures no longer reach them"


def check_images(documents):
    """Checks that every image has a tag. An untagged image would be whichever was pushed last."""
    for document in documents:
        spec = document.get("spec") or {}
        template = spec.get("jobTemplate", {}).get("spec", spec).get("template", {})
        for container in template.get("spec", {}).get("containers", []):
            if ":" not in container["image"]:
                yield f"{document['kind']} {document['metadata']['name']}: the image {container['image']} has no tag"


def check_pod(owner, spec, configs, accounts):
    """Checks the pod spec of a StatefulSet or Deployment."""
    name = f"{owner['kind']} {owner['metadata']['name']}"
    if spec.get("enableServiceLinks") is not False:
        yield f"{name}: set enableServiceLinks to false, else Services look like HANSARD_ settings"
    if spec.get("automountServiceAccountToken") is not False:
        yield f"{name}: set automountServiceAccountToken to false"
    if spec["serviceAccountName"] not in accounts:
        yield f"{name}: there is no ServiceAccount {spec['serviceAccountName']}"
    # Workers need no priority class, because they can wait for a machine with free capacity.
    is_worker = owner["metadata"]["labels"]["app.kubernetes.io/component"] == "worker"
    if not is_worker and spec.get("priorityClassName") != spec["serviceAccountName"]:
        yield f"{name}: set its priority class, or it may be evicted first"
    if spec["terminationGracePeriodSeconds"] < 120:
        yield f"{name}: the termination grace period must allow 120 s"
    if not spec["securityContext"].get("runAsNonRoot"):
        yield f"{name}: must not run as root"
    for container in spec["containers"]:
        yield from check_container(name, container, configs)


def check_container(name, container, configs):
    """Checks a container's privileges, probes and settings."""
    security = container.get("securityContext", {})
    if security.get("allowPrivilegeEscalation") is not False or security.get("readOnlyRootFilesystem") is not True:
        yield f"{name}: the container must disable privilege escalation and use a read-only root filesystem"
    if security.get("capabilities", {}).get("drop") != ["ALL"]:
        yield f"{name}: drop all capabilities"
    if container["name"] == "files":
        for source in container.get("envFrom", []):
            imported = configs.get(source["configMapRef"]["name"], {}).get("data", {})
            for variable in sorted(set(imported) - settings("worker") - {"HANSARD_FILES", "HANSARD_SITE_FILES"}):
                yield f"{name}: hansard worker files has no setting {variable}"
    if container["name"] in WITHOUT_GRPC:
        return
    for probe in ("startupProbe", "livenessProbe", "readinessProbe"):
        if "grpc" not in container.get(probe, {}):
            yield f"{name}: {probe} must use the gRPC health service"
    ports = {port["name"] for port in container["ports"]}
    if ports != PORTS[container["name"]]:
        yield f"{name}: has unexpected ports {sorted(ports)}"
    for source in container.get("envFrom", []):
        config = source["configMapRef"]["name"]
        if config not in configs:
            yield f"{name}: there is no ConfigMap {config}"
            continue
        yield from check_settings(name, container, configs[config]["data"])


def check_settings(name, container, config):
    """Checks that every setting exists and is set only once."""
    pod_variables = [variable["name"] for variable in container["env"] if variable["name"].startswith("HANSARD_")]
    for variable in sorted(set(pod_variables) | set(config)):
        if variable not in settings(container["name"]):
            yield f"{name}: hansard {container['name']} has no setting {variable}"
    for variable in sorted(set(pod_variables) & set(config)):
        yield f"{name}: {variable} is set in the pod and in the ConfigMap"
    defined = set(config)
    for variable in container["env"]:
        for used in set(re.findall(r"\$\((\w+)\)", variable.get("value", ""))) - defined:
            yield f"{name}: {variable['name']} refers to {used}, which is not defined before it"
        defined.add(variable["name"])
    paths = [path for variable in container["env"] for path in variable.get("value", "").split(",") if path.startswith("/")]
    mounts = [mount["mountPath"] + "/" for mount in container["volumeMounts"]]
    for path in paths:
        if not any(f"{path}/".startswith(mount) for mount in mounts):
            yield f"{name}: {path} is not mounted"


def node_addresses(documents):
    """Yields the advertised address of every node."""
    for name, owner in node_sets(documents).items():
        env = owner["spec"]["template"]["spec"]["containers"][0]["env"]
        advertised = next((variable["value"] for variable in env if variable["name"] == "HANSARD_ADVERTISE"), "")
        for ordinal in range(owner["spec"]["replicas"]):
            yield advertised.replace("$(HANSARD_NAME)", f"{name}-{ordinal}")


def are_in_other_offices(documents, addresses):
    """Returns whether all addresses are of nodes in other offices: they share the external domain of this office's
    nodes.
    """
    external_domains = {host.split(".", 1)[1] for host in node_addresses(documents) if "." in host} - {"hansard-node:7400"}
    return all(address.split(".", 1)[-1] in external_domains for address in addresses)


def check_bootstrap(documents):
    """Checks that all seeds exist, and that their number equals `bootstrap_expect`."""
    configs = of_kind(documents, "ConfigMap").values()
    settings = next(config["data"] for config in configs if "HANSARD_SEEDS" in config["data"])
    hosts = set(node_addresses(documents))
    seeds = settings["HANSARD_SEEDS"].split(",")
    if not hosts & set(seeds) or not are_in_other_offices(documents, set(seeds) - hosts):
        yield f"some of the seeds {seeds} are not pods of these StatefulSets"
    if int(settings["HANSARD_BOOTSTRAP_EXPECT"]) != len(seeds):
        yield "HANSARD_BOOTSTRAP_EXPECT must be the number of seeds"


def check_node_addresses(documents):
    """Checks that the node addresses given to routers and workers exist."""
    hosts = {*node_addresses(documents), *(f"{name}:7400" for name in of_kind(documents, "Service"))}
    for name, config in of_kind(documents, "ConfigMap").items():
        configured = config["data"].get("HANSARD_NODES") or config["data"].get("NODES", "")
        unknown = set(filter(None, configured.split(","))) - hosts
        if not are_in_other_offices(documents, unknown):
            yield f"ConfigMap {name}: {unknown} are neither pods of these StatefulSets nor Services"


def check_office(documents):
    """With several offices, checks that other offices can reach each node, that local traffic goes directly to it,
    that nodes drain one at a time, and that every pod knows its site.
    """
    addresses = {address.split(".")[0]: address for address in node_addresses(documents)}
    if all(".hansard-node:" in address for address in addresses.values()):
        return
    configs = [config["data"] for config in of_kind(documents, "ConfigMap").values()]
    exposed = {service["spec"]["selector"].get("statefulset.kubernetes.io/pod-name") for service in of_kind(documents, "Service").values()}
    for pod, address in addresses.items():
        if pod not in exposed:
            yield f"{pod}: no Service exposes it to other offices"
        for config in configs:
            is_server = "HANSARD_SEEDS" in config or "HANSARD_AUDIENCE" in config
            if is_server and f"{address}={pod}.hansard-node:7400" not in config.get("HANSARD_REACH", "").split(","):
                yield f"{pod}: HANSARD_REACH of nodes and routers needs an entry for it"
    nodes = next(config for config in configs if "HANSARD_SEEDS" in config)
    wait = 60 * int(nodes.get("HANSARD_SHUTDOWN_WAIT", "0m").removesuffix("m")) or int(nodes.get("HANSARD_DRAIN_WAIT_S", 0))
    for owner, spec in pods(documents):
        name = owner["metadata"]["name"]
        if name in node_sets(documents) and not 0 < wait <= spec["terminationGracePeriodSeconds"] - 30:
            yield f"{name}: HANSARD_SHUTDOWN_WAIT or HANSARD_DRAIN_WAIT_S must be set, and leave 30 s of the grace period"
        if not any(variable["name"] == "HANSARD_SITE" for variable in spec["containers"][0]["env"]):
            yield f"{name}: without HANSARD_SITE it can't use a certificate of its office"
    for name, job in of_kind(documents, "CronJob").items():
        container = job["spec"]["jobTemplate"]["spec"]["template"]["spec"]["containers"][0]
        has_flag = any(argument.startswith("--site=") for argument in container["args"])
        if not (is_chart_job(job) or has_flag or any(variable["name"] == "HANSARD_SITE" for variable in container["env"])):
            yield f"CronJob {name}: set HANSARD_SITE, or it fails once a shard is confined"


def check_network(documents):
    """Checks that NetworkPolicies allow DNS in every kind of cluster, and block the forbidden destinations."""
    policies = of_kind(documents, "NetworkPolicy").values()
    for owner, _ in pods(documents):
        labels, name = owner["spec"]["template"]["metadata"]["labels"], owner["metadata"]["name"]
        for description, (destination, port) in DNS_SERVERS.items():
            if not reaches(policies, labels, destination, port):
                yield f"{name}: no NetworkPolicy lets it query {description}"
        for description, (destination, port) in FORBIDDEN.items():
            if reaches(policies, labels, destination, port):
                yield f"{name}: a NetworkPolicy lets it reach {description}"


def check_service(documents):
    """Checks that the router Service matches the routers' use of TLS. Proxies infer TLS from `appProtocol`, and from
    the ports 443 and 8443.
    """
    routers = [spec["containers"][0] for _, spec in pods(documents) if spec["containers"][0]["name"] == "router"]
    tls = {any(variable["name"] == "HANSARD_CLIENT_TLS_CERT" for variable in router["env"]) for router in routers}
    for port in of_kind(documents, "Service")["hansard-router"]["spec"]["ports"]:
        plain = port["appProtocol"] in ("kubernetes.io/h2c", "kubernetes.io/ws")
        if tls != {not plain} or (port["port"] in (443, 8443)) == plain:
            yield f"Service hansard-router: port {port['port']} ({port['appProtocol']}) does not match the routers' protocol"


def check_routes(documents):
    """Checks that every HTTPRoute and Ingress leads to a port of the router Service."""
    ports = of_kind(documents, "Service")["hansard-router"]["spec"]["ports"]
    known_ports = {port["port"] for port in ports} | {port["name"] for port in ports}
    backends = [backend for route in of_kind(documents, "HTTPRoute").values() for rule in route["spec"]["rules"] for backend in rule["backendRefs"]]
    for ingress in of_kind(documents, "Ingress").values():
        services = [path["backend"]["service"] for rule in ingress["spec"]["rules"] for path in rule["http"]["paths"]]
        backends += [{"name": service["name"], "port": service["port"]["name"]} for service in services]
    for backend in backends:
        if backend["name"] != "hansard-router" or backend["port"] not in known_ports:
            yield f"{backend['name']} has no port {backend['port']}, which a route refers to"


def check_router_dependencies(documents):
    """Checks that routers can reach the services in their settings, and require no Secret that a company may lack."""
    policies, configs = of_kind(documents, "NetworkPolicy").values(), of_kind(documents, "ConfigMap")
    for owner, spec in pods(documents):
        container = spec["containers"][0]
        if container["name"] != "router":
            continue
        env = dict(configs[container["envFrom"][0]["configMapRef"]["name"]]["data"])
        env |= {variable["name"]: variable.get("value", "s3:") for variable in container["env"]}
        labels, name = owner["spec"]["template"]["metadata"]["labels"], owner["metadata"]["name"]
        https = env.get("HANSARD_OIDC_CLIENT_ID") or env.get("HANSARD_JWKS", "").startswith("https:") or env.get("HANSARD_FILES", "").startswith("s3:")
        if https and not reaches(policies, labels, *BUCKET):
            yield f"{name}: no NetworkPolicy lets it reach its identity provider or its bucket"
        if env.get("HANSARD_LDAP_URLS") and not reaches(policies, labels, *LDAP_SERVER):
            yield f"{name}: no NetworkPolicy lets it reach the LDAP server"
        required_secrets = {volume["secret"]["secretName"] for volume in spec["volumes"] if not volume.get("secret", {"optional": True}).get("optional")}
        if ("hansard-jwks" in required_secrets) != env.get("HANSARD_JWKS", "").startswith("/etc/hansard/jwks/"):
            yield f"{name}: mount the Secret hansard-jwks if and only if HANSARD_JWKS points to it"


def check_certificates(documents):
    """Checks that a CA keeps its key on renewal, because the certificates that it signed are renewed at other times."""
    for name, certificate in of_kind(documents, "Certificate").items():
        spec = certificate["spec"]
        if spec.get("isCA") and spec["privateKey"].get("rotationPolicy") != "Never":
            yield f"Certificate {name}: a CA needs rotationPolicy Never, or its renewal disconnects nodes and routers"
        roles = [dns for dns in spec.get("dnsNames", []) if not dns.endswith(".office.hansard.internal")]
        if not spec.get("isCA") and roles != [f"{name.split('-')[1]}.hansard.internal"]:
            yield f"Certificate {name}: has unexpected DNS names {spec['dnsNames']}"


def check_restore(documents):
    """Checks the Jobs that create a cluster's first node (restore.yaml, recover.yaml). Each must leave a volume that
    its StatefulSet can start from, and must be able to reach its input.
    """
    policies, sets = of_kind(documents, "NetworkPolicy").values(), of_kind(documents, "StatefulSet").items()
    for name, job in of_kind(documents, "Job").items():
        if is_chart_job(job):
            continue
        template = job["spec"]["template"]
        spec, (container,) = template["spec"], template["spec"]["containers"]
        job_env = {variable["name"]: variable.get("value") for variable in container["env"]}
        node = job_env["HANSARD_NAME"]
        claims = {volume["name"]: volume.get("persistentVolumeClaim", {}).get("claimName") for volume in spec["volumes"]}
        # The operator provides the claims of history stores.
        for volume, claim in claims.items():
            if claim and not volume.startswith("history-") and claim not in of_kind(documents, "PersistentVolumeClaim"):
                yield f"Job {name}: no manifest defines its claim {claim}"
        owners = [owner for set_name, owner in sets if re.fullmatch(rf"{set_name}-\d+", node)]
        if not owners or claims["data"] != f"data-{node}":
            yield f"Job {name}: {node} with the claim {claims['data']} is not a pod of these StatefulSets"
            continue
        node_spec = owners[0]["spec"]["template"]["spec"]
        settings = {variable["name"]: variable.get("value") for variable in node_spec["containers"][0]["env"]}
        for variable in job_env.keys() - {"HANSARD_NAME", HISTORY_STORES}:
            if job_env[variable] not in (settings.get(variable), str(settings.get(variable)).replace("$(HANSARD_NAME)", node)):
                yield f"Job {name}: {variable} differs from that of {node}"
        configs = of_kind(documents, "ConfigMap").values()
        seeds = next(config["data"]["HANSARD_SEEDS"] for config in configs if "HANSARD_SEEDS" in config["data"])
        if job_env["HANSARD_ADVERTISE"].replace("$(HANSARD_NAME)", node) not in seeds.split(","):
            yield f"Job {name}: {node} is not a seed, so the others would bootstrap an empty cluster without it"
        if {"name": "data", "mountPath": "/var/lib/hansard"} not in container["volumeMounts"]:
            yield f"Job {name}: the data mount differs from that of {node}"
        if spec["securityContext"] != node_spec["securityContext"] or container["securityContext"] != node_spec["containers"][0]["securityContext"]:
            yield f"Job {name}: its user or privileges differ from those of {node}"
        labels = template["metadata"]["labels"]
        if not reaches(policies, labels, *BUCKET):
            yield f"Job {name}: no NetworkPolicy lets it reach a bucket"
        if reaches(policies, labels, *FORBIDDEN[METADATA]):
            yield f"Job {name}: a NetworkPolicy lets it reach {METADATA}"


def check_monitors(documents):
    """Checks that each PodMonitor selects the pods, and scrapes a port that exists."""
    for name, monitor in of_kind(documents, "PodMonitor").items():
        for owner, spec in pods(documents):
            if not selects(monitor["spec"]["selector"], owner["spec"]["template"]["metadata"]["labels"]):
                yield f"PodMonitor {name}: does not select the pods of {owner['metadata']['name']}"
            offered = {port["name"] for port in spec["containers"][0].get("ports", [])}
            if offered and not {endpoint["port"] for endpoint in monitor["spec"]["podMetricsEndpoints"]} <= offered:
                yield f"PodMonitor {name}: scrapes a port that {owner['metadata']['name']} does not have"


def check(documents):
    """Yields the findings of all rules for one built overlay."""
    yield from check_images(documents)
    yield from check_monitors(documents)
    yield from check_network(documents)
    yield from check_service(documents)
    yield from check_routes(documents)
    yield from check_router_dependencies(documents)
    yield from check_certificates(documents)
    configs, accounts = of_kind(documents, "ConfigMap"), of_kind(documents, "ServiceAccount")
    for owner, spec in pods(documents):
        yield from check_pod(owner, spec, configs, accounts)
    yield from check_bootstrap(documents)
    yield from check_node_addresses(documents)
    yield from check_office(documents)
    yield from check_restore([*documents, *restore_objects(documents)])
    yield from check_history([*documents, *restore_objects(documents)])
    yield from check_chart_jobs(documents)
    yield from check_parts(documents)
    rolling = [s for s in node_sets(documents).values() if s["spec"]["updateStrategy"]["type"] != "OnDelete"]
    if len(node_sets(documents)) > 1 and rolling:
        yield "several StatefulSets must use OnDelete, or they would all update at once"
    policies = of_kind(documents, "NetworkPolicy")
    if policies.get("default-deny", {}).get("spec", {}).get("podSelector") != {}:
        yield "there must be a NetworkPolicy default-deny for all pods"
    for name in ("hansard-node", "hansard-router"):
        if of_kind(documents, "PodDisruptionBudget").get(name, {}).get("spec", {}).get("maxUnavailable") != 1:
            yield f"the PodDisruptionBudget {name} must allow one at a time"
    # Otherwise a drain evicts unready nodes regardless of the budget, and their votes are lost.
    budget = of_kind(documents, "PodDisruptionBudget").get("hansard-node", {}).get("spec", {})
    if budget.get("unhealthyPodEvictionPolicy") != "IfHealthyBudget":
        yield "the PodDisruptionBudget hansard-node must cover nodes that are not ready, because they still vote"


def main(paths):
    findings = []
    for path in paths:
        with open(path, encoding="utf-8") as file:
            documents = [document for document in yaml.load_all(file, yaml.CSafeLoader) if document]
        findings += [f"{path}: {finding}" for finding in check(documents)]
    print("\n".join(findings), end="\n" if findings else "", file=sys.stderr)
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
